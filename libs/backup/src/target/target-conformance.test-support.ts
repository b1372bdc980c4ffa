/** Tests for every `BackupTarget`. */
import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import type { BackupTarget, StoredObject } from './backup-target.ts';

const MIB = 1024 * 1024;

export async function* partsOf(
  ...parts: readonly (Uint8Array | string)[]
): AsyncGenerator<Uint8Array> {
  for (const part of parts) yield typeof part === 'string' ? Buffer.from(part) : part;
}

export async function listed(
  target: BackupTarget,
  prefix: string,
  after?: string,
): Promise<StoredObject[]> {
  return Array.fromAsync(target.list(prefix, after));
}

/** `open` returns a target for the same location each time. Each test uses a folder of its own in it. */
export function targetConformance(name: string, open: () => Promise<BackupTarget>): void {
  describe(`${name} as a BackupTarget`, () => {
    let target: BackupTarget;
    let folder = '';
    let tests = 0;

    beforeEach(async () => {
      target = await open();
      folder = `cluster-${tests++}`;
    });
    afterEach(() => target.close());

    const paths = async (prefix: string): Promise<string[]> =>
      (await listed(target, prefix)).map(({ path }) => path);

    test('a listing can begin after a path, which need not exist', async () => {
      const all = ['a/1', 'b/1', 'b/2', 'c'].map((name) => `${folder}/${name}`);
      for (const path of all) await target.put(path, partsOf('x'));
      const after = async (name: string): Promise<string[]> =>
        (await listed(target, `${folder}/`, `${folder}/${name}`)).map(({ path }) => path);
      expect(await after('b/1')).toEqual(all.slice(2));
      expect(await after('b/0')).toEqual(all.slice(1));
    });

    test('what was put is read back, as a whole and from any offset, also by another process', async () => {
      const path = `${folder}/files/a`;
      await target.put(path, partsOf('hello ', '', 'world'));
      expect((await buffer(target.get(path))).toString()).toBe('hello world');
      expect((await buffer(target.get(path, 6))).toString()).toBe('world');
      expect((await buffer(target.get(path, 11))).length).toBe(0);
      expect((await buffer(target.get(path, 12))).length).toBe(0);
      const other = await open();
      expect((await buffer(other.get(path))).toString()).toBe('hello world');
      await other.close();
    });

    test('an object can be empty', async () => {
      await target.put(`${folder}/nothing`, partsOf());
      expect(await buffer(target.get(`${folder}/nothing`))).toEqual(Buffer.alloc(0));
      expect(await listed(target, folder)).toEqual([{ path: `${folder}/nothing`, bytes: 0 }]);
    });

    test('another put replaces the object', async () => {
      await target.put(`${folder}/a`, partsOf('a long first one'));
      await target.put(`${folder}/a`, partsOf('second'));
      expect((await buffer(target.get(`${folder}/a`))).toString()).toBe('second');
    });

    test('a large object written in odd-sized parts is read back unchanged', async () => {
      const sizes = [1, 5 * MIB, 3, 8 * MIB, 7 * MIB - 1, 12_345];
      const parts = sizes.map((size) => randomBytes(size));
      const whole = Buffer.concat(parts);
      await target.put(`${folder}/large`, partsOf(...parts), whole.length);
      expect((await buffer(target.get(`${folder}/large`))).equals(whole)).toBe(true);
      const offset = 9 * MIB + 1;
      const rest = await buffer(target.get(`${folder}/large`, offset));
      expect(rest.equals(whole.subarray(offset))).toBe(true);
      expect(await listed(target, folder)).toEqual([
        { path: `${folder}/large`, bytes: whole.length },
      ]);
    });

    test('a put whose source fails throws its error and keeps the existing object', async () => {
      const failure = new Error('the source has failed');
      async function* failing(parts: number): AsyncGenerator<Uint8Array> {
        for (let part = 0; part < parts; part++) yield randomBytes(MIB);
        throw failure;
      }
      await target.put(`${folder}/old`, partsOf('old'));
      for (const parts of [0, 1, 20]) {
        await expect(target.put(`${folder}/old`, failing(parts))).rejects.toBe(failure);
        await expect(target.put(`${folder}/new`, failing(parts))).rejects.toBe(failure);
      }
      expect((await buffer(target.get(`${folder}/old`))).toString()).toBe('old');
      expect(await paths(folder)).toEqual([`${folder}/old`]);
    });

    test('a listing is sorted by path, regardless of folder boundaries', async () => {
      const names = ['a', 'a-b', 'a.b', 'a0', 'a_', 'b/a-/c', 'b/a/c', 'b-', 'B', 'c/d/e/f'];
      for (const name of names) await target.put(`${folder}/x/${name}`, partsOf(name));
      await target.put(`${folder}/y`, partsOf('y'));
      const sorted = names.map((name) => `${folder}/x/${name}`).sort();
      expect(await paths(`${folder}/x/`)).toEqual(sorted);
      expect(await paths(`${folder}/x/a`)).toEqual(sorted.filter((path) => path.includes('/x/a')));
      expect(await paths(folder)).toEqual([...sorted, `${folder}/y`]);
      expect(await paths(`${folder}/x/b/a/c`)).toEqual([`${folder}/x/b/a/c`]);
      expect(await paths(`${folder}/z`)).toEqual([]);
      expect(await paths(`${folder}/z/`)).toEqual([]);
      expect(await paths('')).toEqual(expect.arrayContaining(sorted));
    });

    test('a removed object is gone, and removing it again succeeds', async () => {
      await target.put(`${folder}/files/a`, partsOf('a'));
      await target.put(`${folder}/files/b`, partsOf('b'));
      await target.remove(`${folder}/files/a`);
      await target.remove(`${folder}/files/a`);
      await target.remove(`${folder}/nowhere/a`);
      expect(await paths(folder)).toEqual([`${folder}/files/b`]);
      for (const path of [`${folder}/files/a`, `${folder}/nowhere/a`]) {
        await expect(buffer(target.get(path))).rejects.toMatchObject({ code: 'NOT_FOUND' });
      }
    });

    test('a stream that is abandoned early keeps nothing open', async () => {
      await target.put(`${folder}/a`, partsOf(randomBytes(3 * MIB)));
      for (let time = 0; time < 60; time++) {
        for await (const part of target.get(`${folder}/a`)) if (part.length > 0) break;
      }
      expect(await paths(folder)).toEqual([`${folder}/a`]);
    });

    test('concurrent puts to the same path leave one complete object', async () => {
      const other = await open();
      const contents = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(100_000));
      await Promise.all(
        contents.map((content, index) =>
          (index % 2 ? target : other).put(`${folder}/new/a`, partsOf(content)),
        ),
      );
      expect(contents).toContain((await buffer(target.get(`${folder}/new/a`))).toString());
      await other.close();
    });

    test('a path that could leave the target is refused', async () => {
      for (const path of [
        '',
        '/etc/passwd',
        '../a',
        'a/../../b',
        'a//b',
        'a/',
        './a',
        'a\0',
        'a\\b',
        '.a',
        'ä',
      ]) {
        const refused = {
          code: 'TARGET_INVALID',
          message: `${JSON.stringify(path)} is not a valid object path`,
        };
        await expect(target.put(path, partsOf('a'))).rejects.toMatchObject(refused);
        await expect(buffer(target.get(path))).rejects.toMatchObject(refused);
        await expect(target.remove(path)).rejects.toMatchObject(refused);
        if (path !== '' && path !== 'a/') {
          await expect(listed(target, path)).rejects.toMatchObject(refused);
        }
      }
    });
  });
}
