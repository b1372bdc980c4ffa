/**
 * Runs three sequencers on one virtual clock, and checks which entries reach each storage, and by
 * which route.
 */
import { MemoryBus } from '@kvstore/bus';
import {
  type Bus,
  ConsensusOperation,
  decodeLive,
  FrameKind,
  sealReport,
  SenderRole,
} from '@kvstore/contract';
import { logIndex, type NodeId, nodeId, term } from '@kvstore/std';
import { framesOf, rethrow, VirtualTime } from '@kvstore/testing';
import type { Sequencer } from '../sequencer.ts';
import { CLUSTER, makeSequencer, subjects } from '../sequencer.test-support.ts';

const nodes = [nodeId('node-1'), nodeId('node-2'), nodeId('node-3')];
const gateway = framesOf(SenderRole.gateway, 'elsewhere');

let bus: MemoryBus;
let time: VirtualTime;
let sequencers: Sequencer[];
let leader: Sequencer;
/** The indexes that each consensus has passed to its own storage, and those that were published to all. */
let near: number[][];
let far: number[];

function into(indexes: number[]): Pick<Bus, 'publish'> {
  return {
    publish: (_, payload) =>
      indexes.push(gateway.receive(payload, FrameKind.live, decodeLive)!.body.entry.index) > 0,
  };
}

async function pass(ms: number): Promise<void> {
  time.goTo(time.nowMs + ms);
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
}

async function startNode(node: NodeId, hasStorage: boolean, tailBytesMax: number): Promise<void> {
  const own: number[] = [];
  const sequencer = makeSequencer(bus, {
    node,
    incarnation: near.push(own),
    voters: nodes,
    clock: time,
    timers: time,
    config: { tickMs: 100, tailBytesMax },
    ...(hasStorage && { storageLanes: { local: into(own), remote: into(far), gateway: node } }),
    onFatal: rethrow,
  });
  sequencers.push(sequencer);
  await sequencer.start(CLUSTER);
}

/** The third node starts after the election, so it follows. */
async function start({ thirdHasStorage = true, tailBytesMax = 1 << 20 } = {}): Promise<void> {
  [bus, time, sequencers, near, far] = [new MemoryBus(), new VirtualTime(1_000), [], [], []];
  for (const node of nodes.slice(0, 2)) await startNode(node, true, tailBytesMax);
  for (let tick = 0; tick < 20; tick++) await pass(100);
  leader = sequencers.find(({ archive }) => archive.state !== undefined)!;
  await startNode(nodes[2]!, thirdHasStorage, tailBytesMax);
  for (let tick = 0; tick < 3; tick++) await pass(100);
  await pass(30);
  for (const indexes of [...near, far]) indexes.length = 0;
}

/** No time passes. The first entry goes out with the second, and the third is held back. */
async function commitThree(): Promise<number[]> {
  const indexes: number[] = [];
  while (indexes.length < 3) {
    leader.archive.beginEpoch();
    await pass(0);
    indexes.push(leader.status().commitIndex);
  }
  return indexes;
}

function leaderSubject(operation: ConsensusOperation): string {
  return subjects.consensus(nodeId(leader.status().node), operation);
}

afterEach(async () => {
  for (const sequencer of sequencers) await sequencer.stop();
  await bus.close();
});

test.each<[string, () => unknown]>([
  ['the pause ends', () => pass(25)],
  ['a mark names them', () => leader.flushStorages(logIndex(leader.status().commitIndex))],
  [
    'a gateway elsewhere reads',
    () => {
      const frame = gateway.seal(FrameKind.readIndex, term(0), new Uint8Array(0));
      bus.publish(leaderSubject(ConsensusOperation.readIndex), frame);
    },
  ],
  [
    'a storage reports readers',
    () => {
      const frame = sealReport(framesOf(SenderRole.storage, 'node-3'), { kind: 'readers' });
      bus.publish(leaderSubject(ConsensusOperation.pull), frame);
    },
  ],
])('every storage has the entries from its own consensus as soon as %s', async (_, act) => {
  await start();
  const indexes = await commitThree();
  expect(near[2]).toEqual(indexes.slice(0, 2));
  await act();
  await pass(0);
  expect(near).toEqual([indexes, indexes, indexes]);
  expect(far).toEqual([]);
});

test('entries that have left the memory of a follower come from its disk', async () => {
  await start({ tailBytesMax: 0 });
  const indexes = await commitThree();
  await pass(25);
  expect(near).toEqual([indexes, indexes, indexes]);
});

test('entries are published while a follower does not ask for notices', async () => {
  await start({ thirdHasStorage: false });
  const indexes = await commitThree();
  await pass(25);
  expect(far).toEqual(indexes);
});
