/**
 * Backups of a cluster that is written to: what was acknowledged up to a revision can be restored, and
 * nothing after it.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  BackupMaker,
  ClusterFeed,
  entriesSince,
  LiveKeys,
  LogArchiver,
  LogTail,
  openTarget,
  replay,
  Repository,
  ScratchStore,
} from '@kvstore/backup';
import type { ClusterClient } from '@kvstore/cluster-client';
import { FrameCodec, Subjects } from '@kvstore/contract';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { SegmentThread } from '@kvstore/sqlite';
import { decodeUtf8, logIndex, type LogIndex, revision, SeededRandom } from '@kvstore/std';
import { amount, eventually, LocalCluster, realClock, realTimers } from '@kvstore/testing';
import { del, put } from '../../support/requests.ts';
import { openFileStore } from '../../support/stored/file-store.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { keysAt, type Write } from '../../support/workloads/writers.ts';

const CLUSTER_ID = '7e57c1a5-0000-4000-8000-000000000000';
const KEYS = 200;
const WRITERS = 8;
/** Writes per writer in each round. */
const WRITES = 50;

let directory: ReturnType<typeof temporaryDirectory>;
let cluster: LocalCluster;
let client: ClusterClient;

beforeEach(async () => {
  directory = temporaryDirectory();
  cluster = new LocalCluster({
    members: 3,
    openStores: async (node, failed) => {
      const root = join(directory.path, node);
      mkdirSync(root);
      const store = await openFileStore({
        root,
        directory: 'storage',
        label: `test/g0/${node}`,
        config: { memtableBytes: 256 * 1024, levelZeroSegments: 3 },
        setsAside: true,
        onFatal: failed,
      });
      return { store };
    },
  });
  await cluster.startAll();
  client = cluster.client();
  await eventually('the cluster serves', () => client.notReadyReason === undefined);
  expect(await client.untilHighestLevel(10_000)).toBeUndefined();
});
afterEach(async () => {
  await cluster.end();
  directory.remove();
});

/** Writes `WRITES` times with each writer, and returns what was acknowledged. */
async function write(round: number): Promise<Write[]> {
  const acknowledged: Write[] = [];
  const writer = async (seed: number): Promise<void> => {
    const random = new SeededRandom(seed);
    for (let n = 0; n < WRITES; n++) {
      const key = `k${String(random.below(KEYS)).padStart(3, '0')}`;
      const value = `${seed} ${n} `.repeat(1 + random.below(300));
      const isDelete = random.below(10) === 0;
      const done = await client.write(isDelete ? del(key) : put(key, value), 60_000);
      if (done.kind !== 'decided') throw new Error(`not written: ${JSON.stringify(done)}`);
      const { outcome } = done as unknown as { outcome: { kind: string; revision: number } };
      if (outcome.kind === 'deleted' || outcome.kind === 'put') {
        acknowledged.push({ revision: outcome.revision, key, value: isDelete ? undefined : value });
      }
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, n) => writer(round * WRITERS + n)));
  return acknowledged.sort((a, b) => a.revision - b.revision);
}

test('random revisions since the first backup are restored as they were acknowledged', async () => {
  const folder = join(directory.path, 'backups');
  mkdirSync(folder);
  const target = await openTarget({ folder });
  const repository = new Repository(target, CLUSTER_ID, []);
  const sender = { role: 'backup', name: 'backup-1', incarnation: 1 } as const;
  const frames = new FrameCodec({ ...cluster.identity, sender });
  const subjects = new Subjects('test', 'g0');
  const { lanes } = cluster;
  const shared = { bus: lanes.data, frames, subjects, clock: realClock, timers: realTimers };
  const feed = new ClusterFeed({ ...shared, lanes, nodes: cluster.nodes });
  await eventually('the storages are heard', () => {
    return feed.storages.snapshotSources(logIndex(1), realClock.monotonicMs()).length === 3;
  });
  const { pulls, storages, clusterTag = 0 } = feed;
  const announced = (): typeof feed.announcement => feed.announcement;

  const maker = new BackupMaker({
    ...shared,
    pulls,
    storages,
    latestAnnouncement: announced,
    clusterTag,
    version: 'test',
    fetchCommitIndex: async () => 0,
    cluster: { id: CLUSTER_ID, name: 'test' },
  });
  const [before, first] = await Promise.all([write(1), maker.make(repository)]);
  const tail = new LogTail(first.record.position, {
    pulls,
    latestAnnouncement: announced,
    timers: realTimers,
    archive: undefined,
  });
  let archived: LogIndex = first.record.position.index;
  const archiving = new LogArchiver({
    repository,
    tail,
    timers: realTimers,
    onArchived: (last) => (archived = last),
  }).run();
  const between = await write(2);
  const [after, second] = await Promise.all([write(3), maker.make(repository)]);
  const acknowledged = [...before, ...between, ...after, ...(await write(4))];
  const end = feed.announcement?.commitIndex ?? 0;
  await eventually('all of it is archived', () => archived >= end);
  tail.stop();
  await archiving;
  feed.close();
  expect(second.record.files.length).toBeGreaterThan(1);

  const random = new SeededRandom(5);
  const last = acknowledged.at(-1)!.revision;
  const thread = new SegmentThread();
  for (let n = 0; n < amount(4, 20); n++) {
    const backup = [first, second][n % 2]!.record;
    const at = backup.revision + random.below(last - backup.revision + 1);
    const scratch = await ScratchStore.open({
      features: APPLY_FEATURES,
      folder: join(directory.path, `scratch-${n}`),
      timers: realTimers,
      clock: realClock,
      thread,
    });
    const { files } = repository;
    const parts = await Array.fromAsync(files.get(backup.manifest));
    const manifest = Buffer.concat(parts);
    await scratch.installSnapshot(manifest, (sha256, from) => files.getSegment(sha256, from));
    const entries = entriesSince(repository, backup);
    const restored = await replay(scratch, entries, { kind: 'revision', revision: revision(at) });
    const found = new Map<string, string>();
    for await (const { key, value } of new LiveKeys(scratch, restored.revision)) {
      found.set(decodeUtf8(key), decodeUtf8(value as Uint8Array));
    }
    const expected = Object.entries(keysAt(acknowledged, at));
    expect([...found]).toEqual(expected.toSorted(([a], [b]) => (a < b ? -1 : 1)));
    await scratch.close();
  }
  await thread.close();
  await target.close();
});
