import {
  ConsensusOperation,
  decodeReadIndexReply,
  encodeReadIndexRequest,
  FrameCodec,
  FrameKind,
  SenderRole,
  READ_BARRIER_MS,
} from '@kvstore/contract';
import { nodeId, term } from '@kvstore/std';
import { Group } from '../sequencer-group.test-support.ts';
import { identity, steadyTime, subjects } from '../sequencer.test-support.ts';

test.each([true, false])(
  'a leader holds the third gateway only if all are busy: %s',
  async (isBusy) => {
    const group = new Group();
    await group.startAll();
    try {
      await group.commitTo(2);
      const { node, commitIndex } = group.leader!.status();
      const subject = subjects.consensus(nodeId(node), ConsensusOperation.readIndex);
      const startMs = steadyTime.monotonicMs();
      const isHeld = async (name: string): Promise<boolean> => {
        const sender = { role: SenderRole.gateway, name, incarnation: 1 };
        const frames = new FrameCodec({ ...identity, sender });
        const request = frames.seal(
          FrameKind.readIndex,
          term(0),
          encodeReadIndexRequest({ isBusy }),
        );
        const answer = await group.bus.request(subject, request, 60_000);
        const reply = frames.receive(answer, FrameKind.readIndexReply, decodeReadIndexReply);
        // The leader may commit an entry of its own while it holds a request.
        const index = reply?.body.kind === 'granted' ? reply.body.index : undefined;
        expect(index).toBeGreaterThanOrEqual(commitIndex);
        return steadyTime.monotonicMs() - startMs >= READ_BARRIER_MS;
      };
      expect(await Promise.all(['a', 'b', 'c'].map(isHeld))).toEqual([false, false, isBusy]);
    } finally {
      await group.stopAll();
    }
  },
);
