/**
 * Raft messages that must be ignored: those from removed members, and those from an earlier start
 * of their sender.
 */
import { MemoryBus } from '@kvstore/bus';
import {
  ConsensusOperation,
  FrameCodec,
  FrameKind,
  sealBeacon,
  SenderRole,
} from '@kvstore/contract';
import type { Message } from '@kvstore/raft';
import { logIndex, type LogIndex, nodeId, term, type Term } from '@kvstore/std';
import { beaconWith, eventually, framesOf } from '@kvstore/testing';
import { encodeMessage } from './raft-codec.ts';
import {
  CLUSTER,
  CLUSTER_TAG,
  identity,
  makeSequencer,
  steadyTime,
  subjects,
} from '../sequencer.test-support.ts';

const self = nodeId('node-1');
const other = nodeId('node-2');

const bus = new MemoryBus();
const failures: unknown[] = [];
const sequencer = makeSequencer(bus, {
  node: self,
  voters: [self],
  onFatal: (error) => failures.push(error),
});

beforeAll(async () => {
  await sequencer.start(CLUSTER);
  await eventually('it leads', () => sequencer.status().role === 'leader');
});
afterAll(async () => {
  await sequencer.stop();
  await bus.close();
  expect(failures).toEqual([]);
});

/** A response from a node that is not a member: the sequencer passes it on, the core drops and counts it. */
async function tell(incarnation: number): Promise<void> {
  await send(incarnation, { kind: 'heartbeat-response', round: 1 });
}

type Told =
  | { readonly kind: 'heartbeat-response'; readonly round: number }
  | { readonly kind: 'pre-vote-request'; readonly lastIndex: LogIndex; readonly lastTerm: Term };

async function send(incarnation: number, told: Told): Promise<void> {
  const sender = { role: SenderRole.consensus, name: other, incarnation };
  const message: Message = {
    ...told,
    from: other,
    to: self,
    term: term(sequencer.status().term),
  };
  const body = encodeMessage(
    { clusterTag: CLUSTER_TAG, wallMs: steadyTime.wallMs(), restMs: 0 },
    message,
  );
  const frame = new FrameCodec({ ...identity, sender }).seal(FrameKind.raft, term(1), body);
  bus.publish(subjects.consensus(self, ConsensusOperation.vote), frame);
  await new Promise((resolve) => setImmediate(resolve));
}

/**
 * Sends the beacon of a storage with nothing due to expire. Otherwise the leader would have entries
 * to write.
 */
function beacon(): void {
  const { commitIndex } = sequencer.status();
  const state = beaconWith({
    clusterTag: CLUSTER_TAG,
    applied: logIndex(commitIndex),
    durable: logIndex(commitIndex),
    wallMs: steadyTime.wallMs(),
  });
  const frames = framesOf('storage', self);
  bus.publish(subjects.beacon, sealBeacon(frames, state));
}

const counts = () => ({
  former: sequencer.frames.refusalCounts.get('former') ?? 0,
  strangers: sequencer.droppedMessages.strangers,
  removed: sequencer.droppedMessages.removed,
});

test('messages from an earlier start of their sender are refused and counted', async () => {
  await tell(7);
  expect(counts()).toEqual({ former: 0, strangers: 1, removed: 0 });
  await tell(6);
  await tell(1);
  expect(counts()).toEqual({ former: 2, strangers: 1, removed: 0 });
  await tell(8);
  expect(counts()).toEqual({ former: 2, strangers: 2, removed: 0 });
});

test('messages from a removed member are dropped and counted, whatever its incarnation', async () => {
  const subject = subjects.control('consensus', other, 'hello');
  const sender = { role: SenderRole.consensus, name: other, incarnation: 8 };
  const frames = new FrameCodec({ ...identity, sender });
  const member = { disk: 'd2', clusterId: undefined, founders: undefined };
  const hello = { role: sender.role, name: other, process: 'p', running: true, member };
  bus.subscribe(subject, (message) => {
    const body = new TextEncoder().encode(JSON.stringify(hello));
    message.respond(frames.seal(FrameKind.controlReply, term(0), body));
  });
  for (const kind of ['add', 'remove'] as const) {
    const request = { kind, node: other };
    expect(await sequencer.handleMemberRequest({ request, waitMs: 2_000 })).toMatchObject({
      kind: 'members',
    });
  }
  const { removed, strangers } = counts();
  await tell(8);
  await tell(9);
  expect(counts()).toMatchObject({ removed: removed + 2, strangers });
});

/**
 * A removed member may not know the leader. It would then wake all the followers, and they would
 * elect another leader.
 */
test('a removed member that stands for election does not wake a resting group', async () => {
  beacon();
  await eventually('the leader rests', () => sequencer.isResting);
  await send(9, { kind: 'pre-vote-request', lastIndex: logIndex(1), lastTerm: term(1) });
  expect(sequencer.isResting).toBe(true);
});
