/**
 * Three sequencers over the memory bus, with beacons instead of real storages: where their logs are
 * cut, what holds them, and how a lagging replica installs the leader's base.
 */
import { SpaceLevel } from '@kvstore/contract';
import { logIndex, type NodeId } from '@kvstore/std';
import { eventually, type MemoryHardState, type MemoryLogStore } from '@kvstore/testing';
import { ENTRY_BYTES, Group, n1, n2, n3, nodes } from '../sequencer-group.test-support.ts';
import type { SequencerConfig } from '../sequencer-options.ts';
import { steadyTime } from '../sequencer.test-support.ts';

/** Measured in steady time, so that a busy machine does not shorten the wait. */
const MANY_CUT_PERIODS_MS = 200;

let group: Group;

async function started(config: Partial<SequencerConfig> = {}): Promise<void> {
  group = new Group(config);
  await group.startAll();
}

afterEach(async () => {
  await group.stopAll();
});

const overtaken = () => group.notices.filter((notice) => notice.kind === 'overtaken');

test('every replica cuts its log where no storage needs it, and keeps the reserve', async () => {
  await started();
  await group.commitTo(40);
  for (const node of nodes) group.tell(node, 40);
  await group.commitTo(41);
  await group.expectFirstIndex(36 + 1);
  expect(await group.of(n2).log.read(logIndex(36), 0)).toEqual([]);
  // Nothing more is cut while nothing more is durable in the storages.
  await group.commitTo(60);
  await group.expectFirstIndex(41);
});

test('a replica gives up its reserve on request, but nothing that a reader needs', async () => {
  await started({ logReserveBytes: 1e9 });
  await group.commitTo(20);
  group.tell(n1, 20);
  group.tell(n2, 20);
  group.tell(n3, 7);
  const { sequencer } = group.of(n2);
  sequencer.cutWithoutReserve(logIndex(15));
  await eventually('it is cut', () => sequencer.status().logFirstIndex === 8);
  expect(sequencer.cutWithoutReserve(logIndex(15))).toEqual({
    kind: 'storage',
    node: n3,
    needs: 8,
  });
  group.tell(n3, 20);
  await eventually('it is cut again', () => sequencer.status().logFirstIndex > 8);
  expect(group.firstIndexes()).toEqual([1, 16, 1]);
  expect(overtaken()).toEqual([]);
});

test('what the storage of a minority lacks stays, until too much is kept for it', async () => {
  await started({ logLagBytesMax: 30 * ENTRY_BYTES });
  await group.commitTo(20);
  group.tell(n1, 20);
  group.tell(n2, 20);
  group.tell(n3, 7);
  await group.expectFirstIndex(8);
  expect(overtaken()).toEqual([]);
  await group.commitTo(50);
  await group.expectFirstIndex(21);
  expect(overtaken()).toContainEqual({
    kind: 'overtaken',
    reader: 'storage',
    node: n3,
    needs: 8,
    beginsAt: expect.any(Number),
  });
  expect(overtaken().length).toBeLessThanOrEqual(nodes.length);
});

test('nothing is cut that a majority of storages lacks, however large the log is', async () => {
  await started({ logLagBytesMax: 0, logReserveBytes: 0 });
  await group.commitTo(30);
  group.tell(n1, 30);
  group.tell(n2, 4);
  group.tell(n3, 2);
  await group.expectFirstIndex(5);
  // Each of these commits gives the log cutters a chance to run.
  await group.commitTo(60);
  expect(group.firstIndexes()).toEqual([5, 5, 5]);
});

test('the log is held for a storage that receives a snapshot', async () => {
  await started({ logReserveBytes: 0 });
  group.tell(n3, 0, { healthy: false, needs: logIndex(9) });
  await group.commitTo(30);
  group.tell(n1, 30);
  group.tell(n2, 30);
  await group.commitTo(31);
  await group.expectFirstIndex(9);
  expect(overtaken()).toEqual([]);
  group.tell(n3, 0, { healthy: false });
  await group.commitTo(32);
  await group.expectFirstIndex(31);
});

test('a snapshot holds no more log than is kept for lagging readers, so a slow snapshot is overtaken', async () => {
  await started({ logLagBytesMax: 10 * ENTRY_BYTES, logReserveBytes: 0 });
  group.tell(n3, 0, { healthy: false, needs: logIndex(9) });
  await group.commitTo(30);
  group.tell(n1, 30);
  group.tell(n2, 30);
  await group.commitTo(31);
  await eventually('all logs are cut', () => group.firstIndexes().every((index) => index > 20));
  const notice = { kind: 'overtaken', reader: 'snapshot', node: n3, needs: 9 };
  expect(overtaken()).toContainEqual({ ...notice, beginsAt: expect.any(Number) });
});

test('what is not archived yet stays on every replica, and the archive can be overtaken', async () => {
  await started({ logLagBytesMax: 40 * ENTRY_BYTES, logReserveBytes: 0 });
  await group.commitTo(20);
  group.leader?.archive.retainFrom(logIndex(6));
  await group.commitTo(22);
  for (const node of nodes) group.tell(node, 20);
  await group.commitTo(30);
  await group.expectFirstIndex(6);
  for (const node of nodes) group.tell(node, 60);
  await group.commitTo(60);
  await eventually('the archive is overtaken', () =>
    overtaken().some(({ reader }) => reader === 'archive'),
  );
  expect(group.leader?.archive.state?.firstIndex).toBeGreaterThan(6);
});

test('what a backup service has not archived yet stays on every replica, within the limit', async () => {
  await started({ logLagBytesMax: 40 * ENTRY_BYTES, logReserveBytes: 0 });
  await group.commitTo(20);
  for (const node of nodes) await group.hold(node, 6);
  for (const node of nodes) group.tell(node, 20);
  await group.commitTo(30);
  await group.expectFirstIndex(6);
  expect(overtaken()).toEqual([]);
  for (const node of nodes) await group.hold(node, 15);
  await group.commitTo(31);
  await group.expectFirstIndex(15);
  for (const node of nodes) group.tell(node, 70);
  await group.commitTo(70);
  await eventually('the backup service is overtaken', () =>
    overtaken().some(({ reader }) => reader === 'backup'),
  );
});

test('short of space, a replica gives up its reserve, and unarchived log only on request', async () => {
  const space = { level: SpaceLevel.tight, sizeBytes: 1e9 };
  group = new Group({ logReserveBytes: 1e9 }, { space });
  await group.startAll();
  await group.commitTo(20);
  for (const node of nodes) await group.hold(node, 6);
  for (const node of nodes) group.tell(node, 20);
  await group.commitTo(30);
  await group.expectFirstIndex(6);
  expect(group.leader?.status().space?.isHeldForBackup).toBe(true);
  for (const node of nodes) group.of(node).sequencer.releaseBackupHold();
  await group.commitTo(31);
  await group.expectFirstIndex(21);
  expect(group.leader?.status().space?.isHeldForBackup).toBe(false);
});

test('while writes stay refused, the log for a lagging member shrinks to a quarter of the disk', async () => {
  let skippedMs = 0;
  const clock = {
    monotonicMs: () => steadyTime.monotonicMs() + skippedMs,
    wallMs: () => steadyTime.wallMs() + skippedMs,
  };
  const space = { level: SpaceLevel.tight as SpaceLevel, sizeBytes: 4 * 15 * ENTRY_BYTES };
  const expectLogKeptAfter = async (ms: number): Promise<void> => {
    skippedMs += ms;
    await steadyTime.pass(MANY_CUT_PERIODS_MS);
    expect(group.firstIndexes()).toEqual([8, 8, 8]);
    expect(overtaken()).toEqual([]);
  };
  group = new Group({}, { space, clock });
  await group.startAll();
  await group.commitTo(40);
  group.tell(n1, 40);
  group.tell(n2, 40);
  group.tell(n3, 7);
  await group.commitTo(41);
  await group.expectFirstIndex(8);
  await expectLogKeptAfter(60_000);

  space.level = SpaceLevel.low;
  await expectLogKeptAfter(0);
  await expectLogKeptAfter(20_000);
  skippedMs += 10_000;
  await eventually('every log is cut', () => group.firstIndexes().every((index) => index > 8));
  const { lastIndex, logFirstIndex } = group.of(n1).sequencer.status();
  expect(lastIndex - logFirstIndex + 1).toBeGreaterThanOrEqual(15);
  expect(overtaken()).toContainEqual(expect.objectContaining({ reader: 'storage', node: n3 }));
});

test('a replica that expects a backup service keeps its log until the service reports', async () => {
  await started({ expectsBackups: true, logReserveBytes: 0 });
  await group.commitTo(20);
  for (const node of nodes) group.tell(node, 20);
  await group.commitTo(30);
  const reader = group.of(n2).sequencer.cutWithoutReserve(logIndex(15));
  expect(reader).toMatchObject({ kind: 'backup', needs: 1 });
  for (const node of nodes) await group.hold(node, 6);
  await group.expectFirstIndex(6);
});

test('reports where the newest bytes of the log begin, or the start of the log if it is shorter', async () => {
  await started();
  await group.commitTo(40);
  const beginningOf = (entries: number) =>
    group.leader?.archive.startIndexOfLastBytes(entries * ENTRY_BYTES);
  expect(beginningOf(10)).toBe(31);
  expect(beginningOf(1_000)).toBe(1);
  for (const node of nodes) group.tell(node, 40);
  await group.commitTo(41);
  await group.expectFirstIndex(37);
  expect(beginningOf(2)).toBe(40);
  expect(beginningOf(1_000)).toBe(37);
});

test('a pull below the start of the log is answered with the first index', async () => {
  await started();
  await group.commitTo(40);
  for (const node of nodes) group.tell(node, 40);
  await group.commitTo(41);
  await group.expectFirstIndex(37);
  expect(await group.pull(n2, 10)).toMatchObject({ firstIndex: 37, entries: [] });
  const { firstIndex, entries } = await group.pull(n2, 37);
  expect(firstIndex).toBe(37);
  expect(entries.map(({ index }) => index)).toEqual([37, 38, 39, 40, 41]);
});

test('a replica whose log was cut starts again from its base, with its stamps and its epoch', async () => {
  await started();
  await group.commitTo(40);
  for (const node of nodes) group.tell(node, 40);
  await group.commitTo(41);
  await group.expectFirstIndex(37);
  const epoch = group.leader?.archive.state?.epoch ?? 0;
  expect(epoch).toBeGreaterThan(30);
  const left = new Map<NodeId, [MemoryLogStore, MemoryHardState]>();
  for (const node of nodes) left.set(node, await group.crash(node));
  for (const [node, [log, hardStates]] of left) await group.start(node, log, hardStates);
  await eventually('somebody leads', () => group.leader !== undefined);
  expect(group.leader?.archive.state?.epoch).toBe(epoch);
  await group.commitTo(50);
  expect(group.leader?.archive.state?.epoch).toBeGreaterThan(epoch);
});

test('a follower behind the base replaces its log with the base, and continues from there', async () => {
  await started({ logLagBytesMax: 12 * ENTRY_BYTES });
  await group.commitTo(10);
  const [log, hardStates] = await group.crash(n3);
  await eventually('somebody leads', () => group.leader !== undefined);
  await group.commitTo(40);
  // The follower's storage is ahead of its log, because the other nodes have served it.
  for (const node of nodes) group.tell(node, 40);
  await group.commitTo(45);
  await eventually('the others have cut', () => group.firstIndexes().every((at) => at > 30));
  expect(overtaken()).toContainEqual(expect.objectContaining({ reader: 'consensus', node: n3 }));
  await group.start(n3, log, hardStates);
  await group.commitTo(50);
  const { sequencer } = group.of(n3);
  expect(sequencer.counters.basesInstalled).toBe(1);
  expect(group.notices).toContainEqual({ kind: 'base-installed', index: expect.any(Number) });
  expect(sequencer.status().logFirstIndex).toBeGreaterThan(30);

  // The installed base is durable, and is enough for the node to lead.
  const image = await group.crash(n3);
  expect(image[0].recovered.base?.position.index).toBeGreaterThanOrEqual(30);
  await group.start(n3, ...image);
  await eventually('somebody leads', () => group.leader !== undefined);
  await group.commitTo(60);
});
