import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { logIndex } from '@kvstore/std';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { partsOf } from '../objects/parts.test-support.ts';
import { type BackupRecord, fileHashesOf } from '../repository/backup-record.ts';
import { CLUSTER, recordOf, sha256Of, store } from '../repository/records.test-support.ts';
import { Repository } from '../repository/repository.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import { FolderTarget } from '../target/folder-target.ts';
import { prune } from './prune.ts';

const rule = { daily: 2, weekly: 0, monthly: 0, timeZone: 'UTC' };
const now = Date.parse('2026-12-24T00:00:00Z');
const nowMs = (): number => now;

let target: MemoryTarget;
let repository: Repository;

/** A backup a day, each with a file of its own and one that it shares with the next; a piece of log for each entry. */
async function fill(days: number, other?: BackupTarget): Promise<void> {
  target = new MemoryTarget();
  repository = new Repository(other ?? target, CLUSTER, []);
  for (let day = 1; day <= days; day++) {
    const contents = [`manifest ${day}`, `file ${day}`, `file ${day + 1}`];
    await store(repository, recordOf(`2026-12-0${day}T02:00:00Z`, day * 10, contents), contents);
  }
  for (let index = 1; index <= days * 10 + 5; index += 5) {
    const piece = { first: logIndex(index), last: logIndex(index + 4) };
    await repository.log.put(piece, partsOf(Buffer.from('entries')));
  }
}

/**
 * Asserts that every backup has its files, and that the log is continuous from the oldest backup to
 * `end`.
 */
async function checkWhole(end: number): Promise<readonly BackupRecord[]> {
  const { backups } = await repository.backups.list();
  for (const each of backups)
    expect(await repository.files.findMissing(fileHashesOf(each))).toEqual([]);
  const first = logIndex((backups.at(-1)?.position.index ?? 0) + 1);
  let last = 0;
  for await (const step of repository.log.coveringPieces(first, logIndex(end))) last = step.last;
  expect(last).toBe(end);
  return backups;
}

test('pruning removes exactly the objects that no kept backup needs', async () => {
  await fill(4);
  target.objects.set(`${CLUSTER}/files/notes.txt`, Buffer.from('by hand'));
  const pruned = await prune(repository, rule, nowMs);
  expect(pruned.backups).toEqual(['20261202T020000Z-20', '20261201T020000Z-10']);
  // Manifests 1 and 2, files 1 and 2, and the log up to 30.
  expect(pruned.objects).toBe(4 + 6);
  expect(await checkWhole(45)).toHaveLength(2);
  expect(target.objects.has(`${CLUSTER}/files/notes.txt`)).toBe(true);
  expect(await prune(repository, rule, nowMs)).toEqual({ backups: [], objects: 0, unreadable: [] });
});

test('pruning works in a folder on disk', async () => {
  const path = await mkdtemp(join(tmpdir(), 'kvstore-backups-'));
  try {
    await fill(4, new FolderTarget(path));
    expect(await prune(repository, rule, nowMs)).toMatchObject({ objects: 10, unreadable: [] });
    expect(await checkWhole(45)).toHaveLength(2);
  } finally {
    await rm(path, { recursive: true });
  }
});

test('a crash at any change leaves whole backups, and the next run removes the rest', async () => {
  await fill(4);
  await prune(repository, rule, nowMs);
  const expected = [...target.objects.keys()].sort();
  await fc.assert(
    fc.property(fc.nat(14), async (changes) => {
      await fill(4);
      let left = changes;
      target.onChange = () => {
        if (left-- <= 0) throw new Error('killed');
      };
      await prune(repository, rule, nowMs).catch(() => {});
      target.onChange = () => {};
      await checkWhole(45);
      await prune(repository, rule, nowMs);
      expect([...target.objects.keys()].sort()).toEqual(expected);
    }),
    { numRuns: 15 },
  );
});

test('files of a backup that is being written stay, until it has been abandoned for days', async () => {
  await fill(3);
  const contents = ['manifest 9', 'file 1'];
  const record = recordOf('2026-12-09T02:00:00Z', 35, contents);
  await repository.backups.writeInProgressMarker(record.id, contents.map(sha256Of), now);
  await repository.files.put(sha256Of('manifest 9'), partsOf(Buffer.from('manifest 9')));
  await prune(repository, rule, nowMs);
  expect(await repository.files.findMissing(contents.map(sha256Of))).toEqual([]);

  await prune(repository, rule, () => now + 49 * 3_600_000);
  expect(await repository.files.findMissing(contents.map(sha256Of))).toHaveLength(2);
});

test('while a record cannot be read, nothing is removed that it may need', async () => {
  await fill(4);
  target.objects.set(`${CLUSTER}/backups/20261201T020000Z-10.json`, Buffer.from('{"format": 2}'));
  const { backups, objects, unreadable } = await prune(repository, rule, nowMs);
  expect([backups, objects]).toEqual([['20261202T020000Z-20'], 0]);
  expect(unreadable).toMatchObject([{ code: 'NEWER_FORMAT' }]);
});

test('without a backup the log stays', async () => {
  await fill(0);
  await prune(repository, rule, nowMs);
  expect(target.objects.size).toBe(1);
});

test.each([
  ['stays while the rule keeps the backup before it', 3, [11, 16, 21, 26, 31]],
  ['goes up to the next backup once only the fork keeps that one', 2, [11, 21, 26, 31]],
])('the log after a fork %s', async (_, daily, firsts) => {
  await fill(3);
  await prune(repository, { ...rule, daily }, nowMs, 12);
  expect((await repository.log.list(0)).map(({ first }) => first)).toEqual(firsts);
});
