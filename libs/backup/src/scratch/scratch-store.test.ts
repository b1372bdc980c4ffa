import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SeededRandom } from '@kvstore/std';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { BACKUP_KEY_BYTES, BackupKey } from '../objects/backup-key.ts';
import { Repository } from '../repository/repository.ts';
import {
  cleanUp,
  linesOf,
  openScratch,
  read,
  revisionOf,
  take,
  temporaryFolder,
  type TestBackup,
  TestHistory,
} from './history.test-support.ts';
import { LiveKeys } from './live-keys.ts';
import { replay } from './replay.ts';
import type { ScratchStore } from './scratch-store.ts';

let history: TestHistory;
let backup: TestBackup;
let later: TestBackup;

beforeAll(async () => {
  history = await TestHistory.begin(21);
  await history.write(150);
  backup = await history.backup();
  await history.write(50);
  later = await history.backup();
});

afterAll(async () => {
  await history.close();
  await cleanUp();
});

async function expectBackup(scratch: ScratchStore, { revision, index }: TestBackup): Promise<void> {
  expect(scratch.appliedPosition.index).toBe(index);
  expect(scratch.origin.revision).toBe(revision);
  const lines = await linesOf(new LiveKeys(scratch, revisionOf(revision)));
  expect(lines).toEqual(history.at(revision));
}

test('an interrupted snapshot resumes with the missing parts', async () => {
  const folder = temporaryFolder();
  const random = new SeededRandom(5);
  const whole = [...backup.files.values()].reduce((sum, { length }) => sum + length, 0);
  let bytes = 0;
  for (let isDone = false; !isDone;) {
    const scratch = await openScratch(folder);
    let left = 3 + random.below(10);
    const attempt = scratch.installSnapshot(backup.manifest, async function* (sha256, from) {
      for await (const part of read(backup, sha256, from)) {
        if (left-- === 0) throw new Error('interrupted');
        bytes += part.length;
        yield part;
      }
    });
    isDone = await attempt.then(
      () => true,
      (error: Error) => {
        expect(error.message).toBe('interrupted');
        return false;
      },
    );
    if (isDone) await expectBackup(scratch, backup);
    await scratch.close();
  }
  expect(bytes).toBe(whole);
});

test('a store that has the snapshot reads no file again, and a different snapshot replaces it', async () => {
  const folder = temporaryFolder();
  const unread = (): never => {
    throw new Error('not wanted');
  };
  for (const each of [backup, later, backup]) {
    const scratch = await openScratch(folder);
    await take(scratch, each);
    await scratch.installSnapshot(each.manifest, unread);
    await expectBackup(scratch, each);
    await scratch.close();
    const again = await openScratch(folder);
    await again.installSnapshot(each.manifest, unread);
    await expectBackup(again, each);
    await again.close();
  }
});

test('a damaged, short or long file is named, and an intact one is accepted afterwards', async () => {
  const scratch = await openScratch();
  const wrong = [...backup.files.keys()].at(-1)!;
  const changes: ((content: Uint8Array) => Uint8Array)[] = [
    (content) => content.with(content.length >> 1, content[content.length >> 1]! ^ 1),
    (content) => content.slice(0, -1),
    (content) => Buffer.concat([content, Buffer.of(0)]),
  ];
  for (const change of changes) {
    const files = new Map(backup.files).set(wrong, change(backup.files.get(wrong)!));
    await expect(take(scratch, { ...backup, files })).rejects.toMatchObject({
      code: 'DAMAGED',
      message: expect.stringContaining(wrong),
    });
  }
  await take(scratch, backup);
  await expectBackup(scratch, backup);
  await scratch.close();
});

test('the files come from a repository as they are', async () => {
  const keys = [new BackupKey(new Uint8Array(BACKUP_KEY_BYTES).fill(7))];
  const { files } = new Repository(new MemoryTarget(), 'ab'.repeat(16), keys);
  for (const sha256 of backup.files.keys()) await files.put(sha256, read(backup, sha256));
  const scratch = await openScratch();
  let left = 2;
  const interrupted = async function* (sha256: string, from: number) {
    for await (const part of files.getSegment(sha256, from)) {
      yield part.subarray(0, 1_000);
      if (left-- === 0) throw new Error('interrupted');
      yield part.subarray(1_000);
    }
  };
  await expect(scratch.installSnapshot(backup.manifest, interrupted)).rejects.toThrow(
    'interrupted',
  );
  await scratch.installSnapshot(backup.manifest, (sha256, from) => files.getSegment(sha256, from));
  await expectBackup(scratch, backup);
  await scratch.close();
});

test('an unreadable file list is reported as a damaged backup', async () => {
  const scratch = await openScratch();
  const manifest = backup.manifest.slice(0, -1);
  await expect(take(scratch, { ...backup, manifest })).rejects.toMatchObject({ code: 'DAMAGED' });
  await scratch.close();
});

test('a folder that is in use or damaged is refused', async () => {
  const folder = temporaryFolder();
  const scratch = await openScratch(folder);
  await take(scratch, backup);
  await expect(openScratch(folder)).rejects.toMatchObject({
    code: 'SCRATCH_FAILED',
    message: `${folder} is in use`,
  });
  await scratch.close();
  const segments = join(folder, 'store', 'segments');
  for (const name of readdirSync(segments)) writeFileSync(join(segments, name), 'no segment');
  await expect(openScratch(folder)).rejects.toMatchObject({
    code: 'SCRATCH_FAILED',
    remedy: 'Remove the folder, and restore again.',
  });
});

test('a file that is damaged during a replay aborts the replay, and the store is not used again', async () => {
  const folder = temporaryFolder();
  const scratch = await openScratch(folder, { blockCacheBytes: 0, indexCacheBytes: 0 });
  await take(scratch, backup);
  const segments = join(folder, 'store', 'segments');
  for (const name of readdirSync(segments)) {
    const file = join(segments, name);
    writeFileSync(file, readFileSync(file).fill(0x55, 4096));
  }
  const failure = { code: 'SCRATCH_FAILED', remedy: 'Remove the folder, and restore again.' };
  const replayed = (): Promise<unknown> => replay(scratch, history.log(), { kind: 'end' });
  await expect(replayed()).rejects.toMatchObject(failure);
  const { index } = scratch.appliedPosition;
  await expect(replayed()).rejects.toMatchObject(failure);
  expect(scratch.appliedPosition.index).toBe(index);
  await scratch.close();
  await expect(openScratch(folder)).rejects.toMatchObject(failure);
});
