import { MemoryBus } from '@kvstore/bus';
import {
  ConsensusOperation,
  encodePull,
  FrameCodec,
  FrameKind,
  SenderRole,
} from '@kvstore/contract';
import { chain, logIndex, nodeId, term } from '@kvstore/std';
import { eventually, VirtualTime } from '@kvstore/testing';
import { CLUSTER, identity, subjects } from '../sequencer.test-support.ts';
import { Wire, type WireListener } from './wire.ts';

test('held entries leave when a storage reports readers, and before a mark names them', async () => {
  const [bus, time, node] = [new MemoryBus(), new VirtualTime(), nodeId('node-1')];
  let sent = 0;
  const far = { publish: () => ++sent > 0 };
  const wire = new Wire(
    {
      ...identity,
      node,
      incarnation: 1,
      clock: time,
      timers: time,
      lanes: { data: bus, control: bus },
      storageLanes: { near: bus, far, gateway: 'gateway-1' },
    },
    () => term(1),
  );
  wire.start(CLUSTER, { pull: () => undefined, mark: () => undefined } as unknown as WireListener);
  const live = (index: number): void => {
    const body = new Uint8Array(0);
    wire.live({ index: logIndex(index), term: term(1), kind: 1, chain: chain(0), body }, []);
  };
  live(1);
  live(2);
  expect(sent).toBe(1);
  const sender = { role: SenderRole.storage, name: 'node-2', incarnation: 1 };
  const report = encodePull({ from: logIndex(0), maxBytes: 0 });
  const frame = new FrameCodec({ ...identity, sender }).seal(FrameKind.pull, term(0), report);
  bus.publish(subjects.consensus(node, ConsensusOperation.pull), frame);
  await eventually('the second entry is sent', () => sent === 2);
  live(3);
  expect(sent).toBe(2);
  const none = logIndex(0);
  wire.mark({
    commitIndex: logIndex(3),
    chain: chain(0),
    cutPoint: none,
    flushTo: none,
    epoch: 0,
    archiveFrom: none,
    restMs: 0,
    members: [node],
  });
  expect(sent).toBe(3);
  await bus.close();
});
