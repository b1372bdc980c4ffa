import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { mountTmpfs } from '../../../../test/support/host/tmpfs.ts';
import type { BackupTarget } from './backup-target.ts';
import { anHourLater } from './hour-later.test-support.ts';
import { killedWhileItPuts } from './killed-upload.test-support.ts';
import { openTarget } from './open-target.ts';
import { listed, partsOf, targetConformance } from './target-conformance.test-support.ts';

const shared = temporaryDirectory();
afterAll(() => shared.remove());
targetConformance('FolderTarget', () => openTarget({ folder: shared.path }));

describe('a folder', () => {
  let folder: ReturnType<typeof temporaryDirectory>;
  let target: BackupTarget;
  beforeEach(async () => {
    folder = temporaryDirectory();
    target = await openTarget({ folder: folder.path });
  });
  afterEach(() => folder.remove());

  const everyUse: readonly (() => Promise<unknown>)[] = [
    () => target.put('c/a', partsOf('a')),
    () => buffer(target.get('c/a')),
    () => listed(target, 'c/'),
    () => target.remove('c/a'),
  ];

  test('the bare mount point of a folder is refused, also after a restart, until it is mounted again', async () => {
    const place = join(folder.path, 'place');
    const clusterId = 'c'.repeat(32);
    const open = () =>
      openTarget({ folder: place }, { stateFilePath: join(folder.path, 'note'), clusterId });
    const bare = { code: 'TARGET_INVALID', message: expect.stringContaining('is not mounted') };
    const useMounted = async (): Promise<void> => {
      const { unmount } = mountTmpfs(place, 'size=1m');
      await target.put(`${clusterId}/a`, partsOf('a')).finally(unmount);
    };
    mkdirSync(place);
    target = await open();
    await useMounted();
    for (const use of everyUse) await expect(use()).rejects.toMatchObject(bare);
    target = await open();
    for (const use of everyUse) await expect(use()).rejects.toMatchObject(bare);
    expect(readdirSync(place)).toEqual([]);
    await useMounted();
    // Follow the remedy in the error message.
    mkdirSync(join(place, clusterId));
    await target.put('c/a', partsOf('a'));
  });

  test('an empty folder that replaces the one in use is refused, unless the old one was seen to be missing', async () => {
    const place = join(folder.path, 'place');
    const mount = { stateFilePath: join(folder.path, 'note'), clusterId: 'c'.repeat(32) };
    mkdirSync(place);
    target = await openTarget({ folder: place }, mount);
    await target.put('c/a', partsOf('a'));
    renameSync(place, `${place}-away`);
    mkdirSync(place);
    await expect(target.put('c/b', partsOf('b'))).rejects.toThrow('it was replaced');
    rmSync(place, { recursive: true });
    await expect(target.put('c/b', partsOf('b'))).rejects.toThrow('ENOENT');
    mkdirSync(place);
    await target.put('c/b', partsOf('b'));
  });

  test('unfinished files are not listed, and are deleted an hour after they are found to be a day old', async () => {
    const unfinished = join(folder.path, '.unfinished');
    mkdirSync(unfinished);
    for (const name of ['.gitignore', 'old', 'young']) writeFileSync(join(unfinished, name), 'cut');
    const before = Date.now() / 1000 - 25 * 60 * 60;
    for (const name of ['.gitignore', 'old']) utimesSync(join(unfinished, name), before, before);
    expect(await listed(target, '')).toEqual([]);
    await target.put('c/a', partsOf('a'));
    expect(readdirSync(unfinished)).toEqual(['.gitignore', 'old', 'young']);
    await anHourLater(() => target.put('c/a', partsOf('a')));
    expect(readdirSync(unfinished)).toEqual(['.gitignore', 'young']);
    expect(await listed(target, '')).toEqual([{ path: 'c/a', bytes: 1 }]);
  });

  test('a process that is killed in the middle of a put leaves no object', async () => {
    await killedWhileItPuts({ folder: folder.path }, () => {
      const unfinished = join(folder.path, '.unfinished');
      return (
        existsSync(unfinished) && readdirSync(unfinished).some((name) => name !== '.gitignore')
      );
    });
    expect(await listed(target, '')).toEqual([]);
    await expect(buffer(target.get('killed/a'))).rejects.toMatchObject({ code: 'NOT_FOUND' });
    await target.put('killed/a', partsOf('a'));
    expect((await buffer(target.get('killed/a'))).toString()).toBe('a');
  });

  test('an earlier history gets a .gitignore too, which is no object and leaves it empty', async () => {
    const history = 'e'.repeat(32);
    mkdirSync(join(folder.path, history));
    await target.put('c/a', partsOf('a'));
    expect(readdirSync(join(folder.path, history))).toEqual(['.gitignore']);
    expect(await listed(target, '')).toEqual([{ path: 'c/a', bytes: 1 }]);
    expect(await target.folderFacts?.(history)).toMatchObject({ hasEmptyChild: true });
  });

  test("only the user of the process can read the folder's contents", async () => {
    await target.put('c/files/a', partsOf('a'));
    const mode = (path: string): number => statSync(join(folder.path, path)).mode & 0o777;
    expect(['c', 'c/files', 'c/files/a'].map(mode)).toEqual([0o700, 0o700, 0o600]);
  });

  test('a missing folder is not created, and every call reports it', async () => {
    rmSync(folder.path, { recursive: true });
    for (const use of everyUse) {
      await expect(use()).rejects.toMatchObject({
        code: 'TARGET_INVALID',
        message: expect.stringContaining(folder.path),
        remedy: expect.stringContaining('mount'),
      });
    }
    writeFileSync(folder.path, 'a file');
    for (const use of everyUse) {
      await expect(use()).rejects.toMatchObject({
        code: 'TARGET_INVALID',
        message: `${folder.path} is not a folder`,
      });
    }
  });

  test('symbolic links in the folder are not followed', async () => {
    const outside = temporaryDirectory();
    writeFileSync(join(outside.path, 'a'), 'secret');
    symlinkSync(outside.path, join(folder.path, 'c'));
    for (const use of everyUse) {
      await expect(use()).rejects.toMatchObject({ code: 'TARGET_INVALID' });
    }
    expect(readdirSync(outside.path)).toEqual(['a']);
    mkdirSync(join(folder.path, 'd'));
    symlinkSync(join(outside.path, 'a'), join(folder.path, 'd', 'a'));
    await expect(buffer(target.get('d/a'))).rejects.toMatchObject({ code: 'TARGET_INVALID' });
    expect(await listed(target, '')).toEqual([]);
    outside.remove();
  });

  test('a full folder gives TARGET_FULL, and still accepts objects that fit', async () => {
    using _small = mountTmpfs(folder.path, 'size=1m');
    await target.put('c/old', partsOf('old'));
    const put = target.put('c/large', partsOf(new Uint8Array(2 * 1024 * 1024)));
    await expect(put).rejects.toMatchObject({ code: 'TARGET_FULL', retryable: true });
    await target.put('c/small', partsOf(new Uint8Array(512 * 1024)));
    expect((await listed(target, '')).map(({ path }) => path)).toEqual(['c/old', 'c/small']);
  });

  test('a read-only folder can be read, and writing gives TARGET_DENIED', async () => {
    using _writable = mountTmpfs(folder.path, 'size=1m');
    await target.put('c/a', partsOf('a'));
    expect(spawnSync('mount', ['-o', 'remount,ro', folder.path]).status).toBe(0);
    expect((await buffer(target.get('c/a'))).toString()).toBe('a');
    expect(await listed(target, '')).toEqual([{ path: 'c/a', bytes: 1 }]);
    for (const use of [() => target.put('c/b', partsOf('b')), () => target.remove('c/a')]) {
      await expect(use()).rejects.toMatchObject({ code: 'TARGET_DENIED', retryable: false });
    }
  });
});
