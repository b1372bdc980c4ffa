/** Tests a group in which one replica's disk fails, stalls or loses data. */
import { DiskError, logIndex, type NodeId } from '@kvstore/std';
import { eventually, MemoryLogStore } from '@kvstore/testing';
import { Group, n1, n2, n3, nodes } from '../sequencer-group.test-support.ts';
import { steadyTime } from '../sequencer.test-support.ts';

const ELECTION_MS_MAX = 60;

let group: Group;

beforeEach(async () => {
  group = new Group();
  await group.startAll();
});
afterEach(async () => {
  await group.stopAll();
});

test('a leader whose disk stalls steps down, and the others continue', async () => {
  await group.commitTo(5);
  const stalled = nodes.find((node) => group.of(node).sequencer === group.leader);
  const { sequencer, log } = group.of(stalled ?? n1);
  log.gate.close();
  sequencer.archive.beginEpoch();
  await eventually('another leader', () => {
    return group.leader !== undefined && group.leader !== sequencer;
  });
  expect(group.notices).toContainEqual({ kind: 'disk-stalled' });
  log.gate.open();
  await group.commitTo(12);
});

test('a replica whose sync fails reports a permanent failure, and the others continue', async () => {
  await group.commitTo(5);
  const failed = nodes.find((node) => group.of(node).sequencer !== group.leader) ?? n1;
  group.of(failed).log.failSync();
  group.leader?.archive.beginEpoch();
  await eventually('it is fatal', () => group.failures.length > 0);
  expect(group.failures[0]).toMatchObject({ code: 'FSYNC_FAILED' });
  await group.crash(failed);
  group.failures.length = 0;
  await group.commitTo(12);
});

test('a read that fails for lack of memory is retried and stops no node', async () => {
  await group.commitTo(5);
  const behind = nodes.find((node) => group.of(node).sequencer !== group.leader) ?? n1;
  const left = await group.crash(behind);
  await group.commitTo(30);
  let refusals = 3;
  for (const node of nodes.filter((each) => each !== behind)) {
    const { log } = group.of(node);
    const read = log.read.bind(log);
    log.read = (from, maxBytes) => {
      if (refusals === 0) return read(from, maxBytes);
      refusals -= 1;
      return Promise.reject(new DiskError('NO_RESOURCES', 'no memory'));
    };
  }
  await group.start(behind, ...left);
  await group.commitTo(32);
  expect(refusals).toBe(0);
  expect(group.failures).toEqual([]);
});

test('a replica whose log was damaged gets back what it lost, and votes only then', async () => {
  await group.commitTo(20);
  const [log, hardStates] = await group.crash(n3);
  const left = await log.crash().read(logIndex(1), 1e6);
  const { term: before } = hardStates.recovered;
  await hardStates.beginRepair();
  await group.start(n3, new MemoryLogStore(left.slice(0, 8)), hardStates);
  const { sequencer } = group.of(n3);
  expect(sequencer.isUnderRepair).toBe(true);
  await group.commitTo(30);
  expect(sequencer.isUnderRepair).toBe(false);
  expect(group.notices).toContainEqual({ kind: 'log-repaired' });
  expect(sequencer.status().term).toBeGreaterThan(before);

  // The repaired replica counts again, so two nodes still form a majority.
  await group.crash(n1);
  await eventually('two go on', () => group.leader !== undefined);
  await group.commitTo(40);
});

test('with two damaged logs of three no leader is elected: acknowledged entries may be gone', async () => {
  await group.commitTo(20);
  const terms: number[] = [];
  for (const node of [n2, n3]) {
    const [log, hardStates] = await group.crash(node);
    const left = await log.crash().read(logIndex(1), 1e6);
    await hardStates.beginRepair();
    terms.push(hardStates.recovered.term);
    await group.start(node, new MemoryLogStore(left.slice(0, 5)), hardStates);
  }
  await steadyTime.pass(10 * ELECTION_MS_MAX);
  expect(group.leader).toBeUndefined();
  expect(group.of(n3).sequencer.isUnderRepair).toBe(true);
  expect(group.of(n3).sequencer.status().term).toBe(Math.max(...terms));
});

describe('full disks', () => {
  const leading = () => nodes.find((node) => group.of(node).sequencer === group.leader) ?? n1;
  /** There is room in the present file, but the disk has none for the next. */
  const fill = (node: NodeId, isFull = true): void => {
    const value = isFull ? 'no space left' : undefined;
    Object.defineProperty(group.of(node).log, 'spaceError', { value, configurable: true });
  };

  test('the leader hands over to a member with room, also from one to the next', async () => {
    await group.commitTo(5);
    const first = leading();
    fill(first);
    await eventually('a second leader', () => group.leader !== undefined && leading() !== first);
    const second = leading();
    expect(group.notices).toContainEqual({ kind: 'disk-full-hands-over', to: second });
    fill(second);
    await eventually('the third leads', () => {
      return group.leader !== undefined && ![first, second].includes(leading());
    });
    await group.commitTo(12);
  });

  test('when all are full, leadership stays where it is, with writes that cannot be stored too', async () => {
    await group.commitTo(5);
    for (const node of nodes) fill(node);
    const isFull = () => group.leader?.status().progress.every((each) => each.isDiskFull);
    await eventually('the leader knows that all are full', () => isFull() === true);
    const before = group.leader?.status().term;
    for (const node of nodes) group.of(node).log.setCapacity(0);
    group.leader?.archive.beginEpoch();
    await steadyTime.pass(15 * ELECTION_MS_MAX);
    expect(nodes.map((node) => group.of(node).sequencer.status().term)).toEqual(
      nodes.map(() => before),
    );
    for (const node of nodes) group.of(node).log.setCapacity(Number.POSITIVE_INFINITY);
    await group.commitTo(12);
  });
});
