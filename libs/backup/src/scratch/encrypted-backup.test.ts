/** A backup of an encrypted store needs the master key when it is made, and only the backup key afterwards. */
import { decodeWrappedKey, type Keyring } from '@kvstore/encryption';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { decodeSnapshotManifest } from '@kvstore/lsm';
import { filesMatching, MemoryKeyring, realClock, realTimers } from '@kvstore/testing';
import { SnapshotUpload, type UploadedSnapshot } from '../capture/snapshot-upload.ts';
import { BackupKey } from '../objects/backup-key.ts';
import { wholeOf } from '../objects/parts.ts';
import { CLUSTER } from '../repository/records.test-support.ts';
import { Repository } from '../repository/repository.ts';
import { MemoryTarget } from '../target/memory-target.test-support.ts';
import {
  cleanUp,
  linesOf,
  revisionOf,
  temporaryFolder,
  type TestBackup,
  TestHistory,
  thread,
} from './history.test-support.ts';
import { LiveKeys } from './live-keys.ts';
import { replay } from './replay.ts';
import { installBackup, withRestored } from './restored-backup.ts';
import { ScratchStore } from './scratch-store.ts';

const master = new MemoryKeyring('master');
const [key, newKey] = [1, 2].map((byte) => new BackupKey(new Uint8Array(32).fill(byte))) as [
  BackupKey,
  BackupKey,
];
const scratchOptions = () => ({
  features: APPLY_FEATURES,
  folder: temporaryFolder(),
  timers: realTimers,
  clock: realClock,
  thread,
});

let history: TestHistory;
let snapshot: TestBackup;

beforeAll(async () => {
  history = await TestHistory.begin(3, master);
  await history.write(40);
  await history.backup();
  master.rotate();
  await history.write(20);
  snapshot = await history.backup();
  await history.write(20);
});
afterAll(async () => {
  await history.close();
  await cleanUp();
});

async function upload(repository: Repository, keyring?: Keyring): Promise<UploadedSnapshot> {
  const uploading = new SnapshotUpload(repository, 0, keyring);
  const incoming = await uploading.receive(snapshot.manifest);
  for (const [file, content] of [...snapshot.files.values()].entries()) {
    await incoming.write(file, 0, content);
    expect(await incoming.finish(file)).toBe(true);
  }
  await incoming.install();
  return uploading.uploaded!;
}

const keysIn = (scratch: ScratchStore): Promise<string[]> =>
  linesOf(new LiveKeys(scratch, revisionOf(scratch.machine.revision), {}));

test('its data keys are wrapped by the backup key, which alone restores it', async () => {
  const repository = new Repository(new MemoryTarget(), CLUSTER, [key]);
  const backup = await upload(repository, master);
  const { segments } = decodeSnapshotManifest(await wholeOf(repository.files.get(backup.manifest)));
  const names = segments.map(({ dataKey }) => decodeWrappedKey(dataKey!).masterKey);
  expect(new Set(names)).toEqual(new Set([`backup:${key.id}`]));
  const restored = await withRestored({ ...scratchOptions(), repository, backup }, keysIn);
  expect(restored).toEqual(history.at(snapshot.revision));
});

test.each([
  ['a backup key', [], master, 'there is no backup_key'],
  ['a master key', [key], undefined, 'master key master'],
  ['the right master key', [key], new MemoryKeyring('other'), 'master key master'],
])('without %s nothing is written', async (_, keys, keyring, message) => {
  const target = new MemoryTarget();
  await expect(upload(new Repository(target, CLUSTER, keys), keyring)).rejects.toMatchObject({
    code: 'WRONG_KEY',
    message: expect.stringContaining(message),
  });
  expect(target.objects.size).toBe(0);
});

test('an interrupted restore leaves no plain text, and resumes after a change of the backup key', async () => {
  const repository = new Repository(new MemoryTarget(), CLUSTER, [key]);
  const backup = await upload(repository, master);
  const restore = async (options: ReturnType<typeof scratchOptions>, backupKeys: BackupKey[]) => {
    const scratch = await ScratchStore.open({ ...options, backupKeys });
    try {
      const { files } = repository;
      await installBackup(scratch, files, backup, (sha256, from) => files.getSegment(sha256, from));
      await replay(scratch, history.log(snapshot.index), { kind: 'end' });
      return await keysIn(scratch);
    } finally {
      await scratch.close();
    }
  };
  const options = scratchOptions();
  const restored = await restore(options, [key]);
  expect(restored).toEqual(history.at(history.revision));
  const marker = /alice|text\/plain/;
  const replayed = history.entries.slice(snapshot.index).map(({ body }) => body);
  expect(Buffer.concat(replayed).toString('latin1')).toMatch(marker);
  expect(filesMatching(options.folder, marker)).toEqual([]);
  await expect(restore(options, [newKey])).rejects.toMatchObject({ code: 'WRONG_KEY' });
  expect(await restore(options, [newKey, key])).toEqual(restored);
});
