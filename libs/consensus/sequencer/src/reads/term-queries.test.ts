import {
  clusterTagOf,
  ConsensusOperation,
  FrameCodec,
  SenderRole,
  TERM_QUERY,
  TERM_REPLY,
  type TermQuery,
} from '@kvstore/contract';
import { nodeId, term } from '@kvstore/std';
import { Group } from '../sequencer-group.test-support.ts';
import { identity, subjects } from '../sequencer.test-support.ts';

test('every member names its term, and the leader also its index and its voters', async () => {
  const group = new Group();
  await group.startAll();
  try {
    await group.commitTo(2);
    const leader = group.leader!;
    const { node: leaderId, commitIndex, clusterId, term: leaderTerm } = leader.status();
    const { voters } = leader.configuration;
    const sender = { role: SenderRole.gateway, name: 'gateway-1', incarnation: 1 };
    const frames = new FrameCodec({ ...identity, sender });
    const ask = async (node: string) => {
      const subject = subjects.consensus(nodeId(node), ConsensusOperation.readIndex);
      const query = frames.wrap<TermQuery>(TERM_QUERY, term(0), { to: 'voter' });
      return frames.unwrap(await group.bus.request(subject, query, 60_000), TERM_REPLY)!.body;
    };
    const common = { clusterTag: clusterTagOf(clusterId!), term: leaderTerm };
    const claim = await ask(leaderId);
    expect(claim).toMatchObject({ ...common, unconfirmed: { voters, outgoing: [] } });
    expect(claim.unconfirmed?.index).toBeGreaterThanOrEqual(commitIndex);
    const follower = voters.find((each) => each !== leaderId)!;
    expect(await ask(follower)).toEqual({ ...common, unconfirmed: undefined });
  } finally {
    await group.stopAll();
  }
});
