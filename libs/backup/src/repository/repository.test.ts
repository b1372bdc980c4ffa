import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { logIndex } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { BackupKey } from '../objects/backup-key.ts';
import { partsOf } from '../objects/parts.test-support.ts';
import { sealObject } from '../objects/seal.ts';
import { type CoveringPiece, pieceName } from './log-archive.ts';
import { CLUSTER, recordOf, sha256Of, store } from './records.test-support.ts';
import { historyIdsIn, Repository } from './repository.ts';

const key = new BackupKey(new Uint8Array(32).fill(1));
const newKey = new BackupKey(new Uint8Array(32).fill(2));
const refused = (code: string, message: string): Error =>
  expect.objectContaining({
    code,
    message: expect.stringContaining(message) as unknown,
  }) as Error;

let target: MemoryTarget;
let repository: Repository;
beforeEach(() => {
  target = new MemoryTarget();
  repository = new Repository(target, CLUSTER, [key]);
});

describe('files', () => {
  test('a file that two backups need is sent once', async () => {
    const contents = ['manifest', 'one', 'two'];
    const first = recordOf('2026-12-22T02:00:00Z', 10, contents);
    expect(await store(repository, first, contents)).toEqual(contents);
    const later = ['manifest 2', 'two', 'three'];
    const second = recordOf('2026-12-23T02:00:00Z', 20, later);
    expect(await store(repository, second, later)).toEqual(['manifest 2', 'three']);
    const content = await buffer(repository.files.get(sha256Of('two')));
    expect(content.toString()).toBe('two');
    const rest = await buffer(repository.files.getSegment(sha256Of('manifest 2'), 4));
    expect(rest.toString()).toBe('fest 2');
  });

  test('content that does not match its SHA-256 is neither stored nor returned as good', async () => {
    const sha256 = sha256Of('one');
    const wrong = partsOf(Buffer.from('two'));
    await expect(repository.files.put(sha256, wrong)).rejects.toThrow('SHA-256');
    expect(target.objects.size).toBe(0);

    // Both objects are well-formed and unencrypted, so anyone who can write to the target could
    // create them.
    const plain = new Repository(target, CLUSTER, []);
    await plain.files.put(sha256Of('two'), partsOf(Buffer.from('two')));
    const other = `${CLUSTER}/files/${sha256Of('two')}`;
    target.objects.set(`${CLUSTER}/files/${sha256}`, target.objects.get(other) as Uint8Array);
    await expect(buffer(plain.files.get(sha256))).rejects.toThrow(
      refused('DAMAGED', 'holds another object'),
    );
    const path = `${CLUSTER}/files/${sha256}`;
    const forged = sealObject(partsOf(Buffer.from('two')), { path, key: undefined });
    target.objects.set(path, await buffer(forged));
    await expect(buffer(plain.files.get(sha256))).rejects.toThrow(
      refused('DAMAGED', 'does not match the SHA-256 in its name'),
    );
  });

  test('after a key rotation, the next backup needs only the new key', async () => {
    await store(repository, recordOf('2026-12-22T02:00:00Z', 10));
    const changed = new Repository(target, CLUSTER, [newKey, key]);
    expect(await store(changed, recordOf('2026-12-23T02:00:00Z', 20))).toEqual(['manifest']);
    const withNewKey = new Repository(target, CLUSTER, [newKey]);
    expect((await buffer(withNewKey.files.get(sha256Of('manifest')))).toString()).toBe('manifest');
    await expect(buffer(repository.files.get(sha256Of('manifest')))).rejects.toThrow(
      refused('WRONG_KEY', newKey.id),
    );
  });
});

describe('backups', () => {
  test('a record comes back whole, and the newest is listed first', async () => {
    const old = recordOf('2026-12-22T02:00:00Z', 9);
    // The newer backup has an earlier time, as if its clock was wrong.
    const newer = recordOf('2026-12-21T02:00:00Z', 10);
    await store(repository, old);
    await store(repository, newer);
    const { backups, unreadable } = await repository.backups.list();
    expect(backups.map(({ id }) => id)).toEqual([newer.id, old.id]);
    expect(unreadable).toEqual([]);
    expect(backups[0]).toEqual({ ...newer, keyId: key.id, format: 1 });
    expect(newer.id).toBe('20261221T020000Z-10');
  });

  test('a verification is noted in the record, which keeps its key', async () => {
    const record = recordOf('2026-12-22T02:00:00Z', 9);
    const plain = new Repository(target, CLUSTER, []);
    await store(plain, record);
    const verified = { time: '2026-12-22T03:00:00.000Z', how: 'read' };
    await repository.backups.recordVerified(record.id, verified);
    expect(await repository.backups.read(record.id)).toEqual({ ...record, verified, format: 1 });

    await store(repository, record);
    await expect(plain.backups.recordVerified(record.id, verified)).rejects.toThrow(
      refused('WRONG_KEY', key.id),
    );
  });

  test('backups can be listed without a key', async () => {
    await store(repository, recordOf('2026-12-22T02:00:00Z', 9));
    const { backups } = await new Repository(target, CLUSTER, []).backups.list();
    expect(backups).toHaveLength(1);
  });

  test('a backup does not exist before its record is written, or if a file is missing', async () => {
    const contents = ['manifest', 'one'];
    const record = recordOf('2026-12-22T02:00:00Z', 9, contents);
    await repository.backups.writeInProgressMarker(record.id, contents.map(sha256Of), 0);
    await repository.files.put(sha256Of('manifest'), partsOf(Buffer.from('manifest')));
    await expect(repository.backups.finish(record)).rejects.toThrow(
      refused('NOT_FOUND', '1 file of'),
    );
    expect((await repository.backups.list()).backups).toEqual([]);
    await expect(repository.backups.read(record.id)).rejects.toThrow(refused('NOT_FOUND', ''));
    await expect(repository.backups.read('../about')).rejects.toThrow(refused('NOT_FOUND', ''));
  });

  test('a damaged, forged or newer record is named, and the others are listed', async () => {
    const [good, damaged, forged, newer] = [1, 2, 3, 4].map((day) =>
      recordOf(`2026-12-0${day}T02:00:00Z`, day),
    ) as [ReturnType<typeof recordOf>, ...ReturnType<typeof recordOf>[]];
    const pathOf = (record = good): string => `${CLUSTER}/backups/${record.id}.json`;
    const change = (path: string, from: string, to: string): void => {
      const text = Buffer.from(target.objects.get(path) as Uint8Array).toString();
      expect(text).toContain(from);
      target.objects.set(path, Buffer.from(text.replace(from, to)));
    };
    for (const record of [good, damaged, newer]) await store(repository, record as typeof good);
    await store(new Repository(target, CLUSTER, []), forged as typeof good);
    change(pathOf(damaged), '"shop"', '"shap"');
    change(pathOf(newer), '"format": 1', '"format": 2');
    target.objects.set(`${CLUSTER}/backups/notes.txt`, Buffer.from('by hand'));

    const { backups, unreadable } = await repository.backups.list();
    // An unencrypted backup is listed without a key id, because it may predate the key.
    expect(backups.map(({ id, keyId }) => [id, keyId])).toEqual([
      [forged?.id, undefined],
      [good.id, key.id],
    ]);
    expect(unreadable.map(({ message }) => message).sort()).toEqual([
      `${pathOf(damaged)} fails its checksum`,
      `${pathOf(newer)} has the format 2, which this version of kvstore does not support`,
    ]);
  });

  test('a failing target gives an error, not an empty list', async () => {
    await store(repository, recordOf('2026-12-22T02:00:00Z', 9));
    const error = new BackupError('TARGET_UNREACHABLE', 'no answer', 'Wait.');
    target.get = () => {
      throw error;
    };
    await expect(repository.backups.list()).rejects.toBe(error);
  });
});

describe('the log', () => {
  const read = async (first: number, last?: number): Promise<readonly CoveringPiece[]> => {
    const steps: CoveringPiece[] = [];
    const end = last === undefined ? undefined : logIndex(last);
    for await (const step of repository.log.coveringPieces(logIndex(first), end)) steps.push(step);
    return steps;
  };
  const put = (first: number, last: number): Promise<void> =>
    repository.log.put(
      { first: logIndex(first), last: logIndex(last) },
      partsOf(Buffer.from(`${first} to ${last}`)),
    );

  test('pieces are read in order from a given entry, also across indexes 10 and 100', async () => {
    for (const [first, last] of [
      [100, 1000],
      [1, 9],
      [10, 99],
    ] as const) {
      await put(first, last);
    }
    expect(await read(12, 100)).toEqual([
      { first: 10, last: 99, firstNeeded: 12 },
      { first: 100, last: 1000, firstNeeded: 100 },
    ]);
    expect(await read(12, 99)).toHaveLength(1);
    expect(await read(1001)).toEqual([]);
    const piece = { first: logIndex(10), last: logIndex(99) };
    expect((await buffer(repository.log.read(piece, true))).toString()).toBe('10 to 99');
  });

  test('a gap is noticed, in the middle and at either end', async () => {
    await put(5, 9);
    await put(12, 20);
    await expect(read(5)).rejects.toThrow(refused('OUT_OF_RANGE', 'entries 10 to 11'));
    await expect(read(1, 9)).rejects.toThrow(refused('OUT_OF_RANGE', 'entries 1 to 4'));
    await expect(read(12, 22)).rejects.toThrow(refused('OUT_OF_RANGE', 'entries 21 to 22'));
    await expect(read(30, 31)).rejects.toThrow(refused('OUT_OF_RANGE', 'entries 30 to 31'));
    expect(await read(6, 9)).toHaveLength(1);
  });

  test('any set of pieces yields every entry once, or reports the first missing one', async () => {
    const piece = fc.tuple(fc.integer({ min: 1, max: 30 }), fc.nat(8));
    const some = fc.record({
      pieces: fc.array(piece, { maxLength: 14 }),
      first: fc.integer({ min: 1, max: 20 }),
      length: fc.integer({ min: 1, max: 20 }),
    });
    await fc.assert(
      fc.property(some, async ({ pieces, first, length }) => {
        target.objects.clear();
        const last = first + length - 1;
        const there = new Set<number>();
        for (const [from, more] of pieces) {
          const name = pieceName({ first: logIndex(from), last: logIndex(from + more) });
          target.objects.set(`${CLUSTER}/${name}`, Buffer.alloc(0));
          for (let index = from; index <= from + more; index++) there.add(index);
        }
        const entries: number[] = [];
        let isWhole = true;
        try {
          for await (const step of repository.log.coveringPieces(logIndex(first), logIndex(last))) {
            expect(step.first).toBeLessThanOrEqual(step.firstNeeded);
            for (let index = step.firstNeeded; index <= step.last; index++) entries.push(index);
          }
        } catch (error) {
          expect(error).toMatchObject({ code: 'OUT_OF_RANGE' });
          isWhole = false;
        }
        const wanted = Array.from({ length }, (_, i) => first + i);
        const missing = wanted.find((index) => !there.has(index));
        expect(isWhole).toBe(missing === undefined);
        expect(entries).toEqual(entries.map((_, i) => first + i));
        expect(entries.length).toBeGreaterThanOrEqual((missing ?? last + 1) - first);
        if (missing !== undefined) expect(entries).toHaveLength(missing - first);
      }),
      { numRuns: 500 },
    );
  });
});

test('a target lists its clusters', async () => {
  await repository.writeAbout({ name: 'shop', version: '0.1.0' });
  target.objects.set('lost+found', Buffer.alloc(0));
  expect(await historyIdsIn(target)).toEqual([CLUSTER]);
  expect(await repository.readAbout()).toMatchObject({ name: 'shop' });
});
