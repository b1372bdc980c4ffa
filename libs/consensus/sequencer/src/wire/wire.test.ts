import { MemoryBus } from '@kvstore/bus';
import {
  ConsensusOperation,
  type DiskState,
  FEATURE_LEVEL,
  FrameKind,
  sealBeacon,
  sealReport,
} from '@kvstore/contract';
import { nodeId, term } from '@kvstore/std';
import { beaconWith, eventually, framesOf } from '@kvstore/testing';
import { CLUSTER, CLUSTER_TAG, identity, steadyTime, subjects } from '../sequencer.test-support.ts';
import { decodeMessage } from './raft-codec.ts';
import { type ReceivedMessage, Wire, type WireListener } from './wire.ts';

const node = nodeId('node-1');
const storage = framesOf('storage', node);
storage.recordFeatureLevel(FEATURE_LEVEL);

let bus: MemoryBus;
/** Sends to itself. */
let wire: Wire;
let received: unknown[];

beforeEach(() => {
  [bus, received] = [new MemoryBus(), []];
  const lanes = { data: bus, control: bus };
  const storageLanes = { local: bus, remote: bus, gateway: node };
  const options = { ...identity, node, incarnation: 1, lanes, storageLanes, clock: steadyTime };
  wire = new Wire(options, () => term(1));
  const listener: Partial<WireListener> = {
    onBeacon: () => undefined,
    onReport: (sender, report) => received.push(sender, report),
    onRaftMessage: ({ restMs, disk, feedsStorage }: ReceivedMessage) =>
      received.push({ restMs, disk, feedsStorage }),
  };
  wire.start(CLUSTER, listener as WireListener);
});
afterEach(() => bus.close());

function publishBeacon(clusterTag: number): void {
  const beacon = beaconWith({ clusterTag, featureLevel: FEATURE_LEVEL });
  bus.publish(subjects.beacon, sealBeacon(storage, beacon));
}

test.each<[DiskState, number]>([
  ['ok', 2],
  ['disk-full', 1],
  ['disk-stalled', 3],
  ['disk-failing', 4],
  ['directory-missing', 5],
  ['directory-replaced', 6],
  ['space-low', 7],
  ['space-critical', 8],
])(
  'the disk state %s has the code of 0.7.0 until its own cluster names a higher level',
  async (disk, code) => {
    const sent: unknown[] = [];
    bus.subscribe(subjects.consensus(node, ConsensusOperation.vote), ({ payload }) => {
      const { frame, body } = storage.receive(payload, FrameKind.raft, decodeMessage)!;
      sent.push({ restMs: body.restMs, hasTail: frame.tail.length > 0 });
    });
    for (const [i, clusterTag] of [CLUSTER_TAG + 1, CLUSTER_TAG].entries()) {
      publishBeacon(clusterTag);
      await new Promise(setImmediate);
      wire.send(
        { kind: 'heartbeat-response', from: node, to: node, term: term(1), round: 1 },
        0,
        disk,
      );
      await eventually('the response arrives', () => received.length > i && sent.length > i);
    }
    expect(sent).toEqual([
      { restMs: code, hasTail: false },
      { restMs: 0, hasTail: true },
    ]);
    const state = { restMs: 0, disk, feedsStorage: disk === 'ok' };
    expect(received).toEqual([state, state]);
  },
);

test('a report arrives on the subject of pulls', async () => {
  const report = { kind: 'space', level: 2 } as const;
  bus.publish(subjects.consensus(node, ConsensusOperation.pull), sealReport(storage, report));
  await eventually('the report arrives', () => received.length > 0);
  expect(received).toEqual([node, report]);
});
