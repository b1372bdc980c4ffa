/**
 * Each kind of work that writes without a client, on a volume that is too small for it: reads go on,
 * a held lock stays held, and the store's own commands bring writes back.
 *
 * Most of the time is spent waiting for history to be two minutes old.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { eventually, freePort, IS_CI } from '@kvstore/testing';
import { killLeftovers, Member } from '../../support/member.ts';
import { newKeyFile } from '../../support/stored/encrypted-data.ts';
import { Loops } from '../../support/workloads/loops.ts';
import { FILLED_PREFIX, largeValues } from './fillings.ts';
import { CASE_MS_MAX, MB, type Shape, SHAPES, SmallStore } from './small-store.ts';
import { RecordingWriter } from './writers.ts';

/** Small files make the reserve for merges small, and so the room predictable. */
const SMALL_FILES = { KVSTORE_MEMTABLE_SIZE: '8MB' };

afterAll(killLeftovers);

let cases = 0;

/** In CI, the cases take the shapes in turn. */
function onEachShape(title: string, run: (shape: Shape) => Promise<void>): void {
  const turn = cases++ % SHAPES.length;
  test.each(SHAPES.filter((_, n) => !IS_CI || n === turn))(`$title: ${title}`, run, CASE_MS_MAX);
}

async function write(kv: KvClient, megabytes: number): Promise<void> {
  for (let n = 0; n < megabytes * 4; n++) {
    // The log may take a moment to give up its reserve.
    const put = () => kv.put(`${FILLED_PREFIX}${n}`, randomBytes(MB / 4));
    await eventually('the value is written', () => put().then(Boolean, () => false));
  }
}

const hex = (length: number): string => randomBytes(length / 2).toString('hex');

onEachShape(
  'the build of an index pauses, and its removal leaves room for deletes',
  async (shape) => {
    await using store = new SmallStore(shape, shape.isShared ? 160 : 128);
    await store.start();
    const expectUndisturbed = await store.startBystander();
    const { kv } = store;
    for (let n = 0; n < 600; n++)
      await kv.put(`doc/${hex(800)}`, { tags: Array.from({ length: 256 }, () => hex(16)) });
    await store.succeed('index', 'add', 'tags', '--field', 'each:/tags', '--no-wait');
    const namesBuild = /the build of the index tags.*kvstore index remove tags/;
    await store.untilWarning(namesBuild);
    let refusal = '';
    await eventually(
      () => `a refusal names the build, and counts its rows: ${refusal}`,
      async () => {
        refusal = await store.refusal();
        return namesBuild.test(refusal) && /Another [\d.]+ MB holds the rows of/.test(refusal);
      },
    );
    await store.succeed('index', 'remove', 'tags', '-n', 'default');
    // The files of a running merge may take the room for a moment. A compaction of history takes two minutes.
    const deleter = new KvClient(store.cluster.http, { timeout: '15s', retryWhenFull: true });
    const refusedDeletes: unknown[] = [];
    const deletes = new Loops(1, async () => {
      await deleter.delete('absent').catch((error: unknown) => refusedDeletes.push(error));
      await pause(250);
    });
    await store.compactUntilWritable().finally(() => deletes.stop());
    expect(refusedDeletes.at(-1)).toBeUndefined();
    await expectUndisturbed();
    expect(await kv.count('doc/')).toBe(600);
    await store.cluster.untilEqual();
  },
);

onEachShape('a trial restore is left out, and the status says so', async (shape) => {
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
});

test(
  'one node: a backup to the volume of the store is refused',
  async () => {
    await using store = new SmallStore(SHAPES[0] as Shape, 200);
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

onEachShape('a reseal is refused until there is room', async (shape) => {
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

onEachShape('the copy of a standby waits, and can be given up', async (shape) => {
  await using store = new SmallStore(shape, 160);
  const env = { KVSTORE_MIRROR_PEER: `http://127.0.0.1:${await freePort()}` };
  const source = await Member.start({ dataDir: join(store.path, 'source'), env });
  await write(new KvClient(source.rest), 170);
  await store.start({ KVSTORE_MIRROR_PEER: source.rest });
  const { output } = await store.run('mirror', 'follow', '--wait');
  expect(output).toContain('The disk of this store is full');
  await store.untilWarning(/the copy of this standby.*mirror promote --force --incomplete/);
  await store.succeed('mirror', 'promote', '--force', '--incomplete');
  await source.kill();
  const expectUndisturbed = await store.startBystander();
  await store.compactUntil(
    'the keys are deleted',
    async () => (await store.run('del', '--prefix', FILLED_PREFIX)).code === 0,
  );
  await store.compactUntilWritable();
  await expectUndisturbed();
});

onEachShape('the snapshot for a joining member waits, and shows as its fault', async (shape) => {
  await using store = new SmallStore(shape, shape.isShared ? 200 : 400);
  const joiner = `node-${shape.nodes + 1}`;
  if (!shape.isShared) store.mount(joiner, 100);
  await store.start({ KVSTORE_LOG_RESERVE: '0', ...SMALL_FILES });
  const expectUndisturbed = await store.startBystander();
  await write(store.kv, shape.isShared ? 85 : 150);
  const adding = store.cluster.command('add', joiner);
  await store.untilWarning(new RegExp(`the snapshot for ${joiner} needs about.*member remove`));
  expect(await store.succeed('status')).toMatch(new RegExp(`${joiner}.*has a full disk`));
  await store.succeed('member', 'remove', joiner);
  await adding;
  await store.compactUntilWritable();
  await expectUndisturbed();
});

test(
  'one volume: the archive in NATS gives way, and each node counts the merges of the others',
  async () => {
    await using store = new SmallStore(SHAPES[2] as Shape, 267);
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
