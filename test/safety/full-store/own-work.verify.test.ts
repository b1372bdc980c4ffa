/**
 * Backups, a reseal and the archive of the log, on a volume that is too small for them: reads go on,
 * a held lock stays held, and the store's own commands bring writes back.
 *
 * Most of the time is spent waiting for history to be two minutes old.
 */
import { mkdirSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { newKeyFile } from '../../support/stored/encrypted-data.ts';
import { FILLED_PREFIX, largeValues } from './fillings.ts';
import { onEachShape, SMALL_FILES, write } from './own-work.ts';
import { CASE_MS_MAX, MB, ONE_NODE, ONE_VOLUME, SmallStore, THREE_NODES } from './small-store.ts';
import { RecordingWriter } from './writers.ts';

onEachShape({ inCi: THREE_NODES })(
  'a trial restore is left out, and the status says so',
  async (shape) => {
    await using store = new SmallStore(shape, 200);
    mkdirSync(join(store.path, 'backups'));
    await store.start({ ...SMALL_FILES, KVSTORE_BACKUP_FOLDER: join(store.path, 'backups') });
    const expectUndisturbed = await store.startBystander();
    await write(store.kv, shape.isShared ? 98 : 85);
    await store.succeed('backup', 'now');
    await store.untilWarning(/the trial restore of the backup .* needs about .*no key is compared/);
    expect(await store.refusal()).toBe('');
    await store.succeed('backup', 'verify');
    await expectUndisturbed();
    store.cluster.expectNothingForbidden();
  },
);

test(
  'one node: a backup to the volume of the store is refused',
  async () => {
    await using store = new SmallStore(ONE_NODE, 200);
    const folder = join(store.dataDir, 'node-1', 'backups');
    mkdirSync(folder);
    await store.start({ ...SMALL_FILES, KVSTORE_BACKUP_FOLDER: folder });
    // The archived log takes as much again.
    await write(store.kv, 48);
    await eventually('a backup is refused', async () =>
      /the backup needs about/.test((await store.run('backup', 'now')).output),
    );
    expect(await store.refusal()).toBe('');
  },
  CASE_MS_MAX,
);

onEachShape({ inCi: ONE_NODE })('a reseal is refused until there is room', async (shape) => {
  await using store = new SmallStore(shape, 200);
  await store.start(SMALL_FILES);
  await write(store.kv, 85);
  await store.start({
    ...SMALL_FILES,
    KVSTORE_ENCRYPTION_KEY_FILE: newKeyFile(store.path, 'master.key'),
  });
  const expectUndisturbed = await store.startBystander();
  expect((await store.run('encryption', 'reseal')).output).toMatch(/the reseal needs about/);
  await store.succeed('encryption', 'reseal', '--cancel');
  await store.succeed('del', '--prefix', FILLED_PREFIX);
  await store.compactUntil(
    'it fits',
    async () => (await store.run('encryption', 'reseal')).code === 0,
  );
  expect(await store.refusal()).toBe('');
  await expectUndisturbed();
});

test(
  'one volume: the archive in NATS gives way, and each node counts the merges of the others',
  async () => {
    await using store = new SmallStore(ONE_VOLUME, 267);
    await store.start();
    const expectUndisturbed = await store.startBystander();
    const writer = new RecordingWriter(store.cluster);
    await eventually(
      () => `the keys fill the volume: ${writer.lastError}`,
      async () => (await writer.fill(largeValues)) === 'full' && writer.bytes > 120 * MB,
      CASE_MS_MAX / 3,
    );
    expect(
      await store.untilWarning(/the disk is full.*The archived log in NATS takes/),
    ).not.toMatch(/other files/i);
    const { bavail, bsize } = statfsSync(store.dataDir);
    expect(bavail * bsize).toBeGreaterThan(100 * MB);
    await store.succeed('del', '--prefix', FILLED_PREFIX);
    await store.compactUntilWritable();
    await expectUndisturbed();
  },
  CASE_MS_MAX,
);
