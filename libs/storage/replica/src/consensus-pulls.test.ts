import { MemoryBus } from '@kvstore/bus';
import { BusError, encodePullReply, FrameKind } from '@kvstore/contract';
import { logIndex, nodeId, term } from '@kvstore/std';
import { framesOf, testSubjects } from '@kvstore/testing';
import { ConsensusPulls } from './consensus-pulls.ts';

test('pulls succeed although every reply takes a second, and then use the short timeout again', async () => {
  const node = nodeId('node-1');
  const first = logIndex(1);
  const codecOf = (role: 'consensus' | 'storage') => framesOf(role, node);
  const bus = new MemoryBus();
  let waitedMs = 0;
  bus.request = async (_subject, _frame, timeoutMs) => {
    waitedMs += timeoutMs;
    if (timeoutMs < 1_000) throw new BusError('TIMEOUT', 'no reply');
    const reply = { clusterTag: 1, commitIndex: first, firstIndex: first, entries: [] };
    return codecOf('consensus').seal(FrameKind.pullReply, term(1), encodePullReply(reply));
  };
  const frames = codecOf('storage');
  const subjects = testSubjects;
  const pulls = new ConsensusPulls({ nodes: [node], bus, frames, subjects, clusterTag: () => 1 });

  while ((await pulls.pull(node, first, 1)) === undefined) expect(waitedMs).toBeLessThan(10_000);
  expect(await pulls.pull(node, first, 1)).toBeUndefined();
});
