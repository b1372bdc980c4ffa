import {
  clusterTagOf,
  ConsensusOperation,
  TERM_QUERY,
  TERM_REPLY,
  type TermQuery,
} from '@kvstore/contract';
import { nodeId, term } from '@kvstore/std';
import { eventually, framesOf, MemoryHardState, MemoryLogStore } from '@kvstore/testing';
import { Group, n1 } from '../sequencer-group.test-support.ts';
import { subjects } from '../sequencer.test-support.ts';

const frames = framesOf('gateway', 'gateway-1');

async function ask({ bus }: Group, node: string) {
  const subject = subjects.consensus(nodeId(node), ConsensusOperation.readIndex);
  const query = frames.wrap<TermQuery>(TERM_QUERY, term(0), { to: 'voter' });
  return frames.unwrap(await bus.request(subject, query, 60_000), TERM_REPLY)!.body;
}

test('every member names its term, and the leader also its index and its voters', async () => {
  const group = new Group();
  await group.startAll();
  try {
    await group.commitTo(2);
    const leader = group.leader!;
    const { node: leaderId, commitIndex, clusterId, term: leaderTerm } = leader.status();
    const { voters } = leader.configuration;
    const common = { clusterTag: clusterTagOf(clusterId!), term: leaderTerm };
    const claim = await ask(group, leaderId);
    expect(claim).toMatchObject({ ...common, unconfirmed: { voters, outgoing: [] } });
    expect(claim.unconfirmed?.index).toBeGreaterThanOrEqual(commitIndex);
    const follower = voters.find((each) => each !== leaderId)!;
    expect(await ask(group, follower)).toEqual({ ...common, unconfirmed: undefined });
  } finally {
    await group.stopAll();
  }
});

test('a term query does not end the rest of the leader', async () => {
  const group = new Group({ tickMs: 100 }, { voters: [n1] });
  await group.start(n1, new MemoryLogStore(), new MemoryHardState());
  try {
    await group.commitTo(2);
    const { sequencer } = group.of(n1);
    await eventually('the leader rests', () => {
      group.tell(n1, sequencer.status().commitIndex);
      return sequencer.isResting;
    });
    expect((await ask(group, n1)).unconfirmed).toBeDefined();
    expect(sequencer.isResting).toBe(true);
  } finally {
    await group.stopAll();
  }
});
