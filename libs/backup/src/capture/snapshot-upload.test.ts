import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { Compression, decodeSnapshotManifest, encodeSnapshotManifest } from '@kvstore/lsm';
import { eventually } from '@kvstore/testing';
import { readAhead } from '../objects/read-ahead.ts';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import { CLUSTER } from '../repository/records.test-support.ts';
import { Repository } from '../repository/repository.ts';
import { cleanUp, type TestBackup, TestHistory } from '../scratch/history.test-support.ts';
import { SnapshotUpload } from './snapshot-upload.ts';

afterAll(cleanUp);

/** Returns the revision in the backup's record, without uploading the files. */
async function revisionIn({ manifest }: TestBackup): Promise<number | undefined> {
  const upload = new SnapshotUpload(new Repository(new MemoryTarget(), CLUSTER, []), 0);
  const snapshot = await upload.receive(manifest);
  await snapshot.install();
  return upload.uploaded?.revision;
}

test('no upload stays in flight when a backup is aborted in the middle of a file', async () => {
  const history = await TestHistory.begin(6);
  await history.write(60);
  const { manifest } = await history.backup();
  const target = new MemoryTarget();
  let running = 0;
  const put = target.put.bind(target);
  target.put = async (path, parts) => {
    running += 1;
    await put(path, parts).finally(() => (running -= 1));
  };
  const upload = new SnapshotUpload(new Repository(target, CLUSTER, []), 0);
  const snapshot = await upload.receive(manifest);
  const stored = [...target.objects.keys()].filter((path) => path.includes('/files/'));
  await snapshot.write(0, 0, new Uint8Array(10));
  await eventually('the upload has begun', () => running === 1);
  await upload.abandon();
  expect(running).toBe(0);
  expect([...target.objects.keys()]).toEqual(stored);
  await history.close();
});

test('a large file is compressed unless its blocks are, and is reassembled from many pieces', async () => {
  const history = await TestHistory.begin(6);
  const state = decodeSnapshotManifest((await history.backup()).manifest);
  await history.close();
  const content = Buffer.alloc(3_500_000, 'a pattern');
  const sha256 = createHash('sha256').update(content).digest('hex');
  for (const compression of [Compression.none, Compression.zstd]) {
    const segment = { ...state.segments[0]!, compression, sha256, bytes: content.length };
    const target = new MemoryTarget();
    const repository = new Repository(target, CLUSTER, []);
    const manifest = encodeSnapshotManifest({ ...state, segments: [segment] });
    const snapshot = await new SnapshotUpload(repository, 0).receive(manifest);
    for (let at = 0; at < content.length; at += 10_000) {
      await snapshot.write(0, at, content.subarray(at, at + 10_000));
    }
    expect(await snapshot.finish(0)).toBe(true);
    const { length } = target.objects.get(`${CLUSTER}/files/${sha256}`)!;
    expect(length < content.length).toBe(compression === Compression.none);
    const hash = createHash('sha256');
    for await (const part of readAhead(repository.files.getSegment(sha256, 0))) {
      // The next frame is read meanwhile.
      await setImmediate();
      hash.update(part);
    }
    expect(hash.digest('hex')).toBe(sha256);
  }
});

test('a backup has the revision of its state, also when its last change is dropped', async () => {
  const history = await TestHistory.begin(5);
  await history.write(60);
  const before = await history.backup();
  expect(await revisionIn(before)).toBe(before.revision);
  await history.forget();
  let backup = before;
  await eventually('the last change is dropped', async () => {
    await history.touch();
    backup = await history.backup();
    const { segments } = decodeSnapshotManifest(backup.manifest);
    return segments.every(({ newestRevision }) => newestRevision < history.revision);
  });
  expect(backup.revision).toBe(history.revision);
  expect(await revisionIn(backup)).toBe(history.revision);
  await history.close();
});
