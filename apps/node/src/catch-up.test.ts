import type { NodeStatus } from '@kvstore/cluster-client';
import { nodeId } from '@kvstore/std';
import { CatchUp } from './catch-up.ts';

const OWN = nodeId('node-2');

function member(node: string, index: number, consensus = {}, storage = {}): NodeStatus {
  const indexes = { commitIndex: index, durableIndex: index, lastIndex: index };
  return {
    node,
    consensus: { role: 'follower', term: 3, ...indexes, ...consensus },
    storage: { healthy: true, appliedIndex: index, ...storage },
  } as NodeStatus;
}
const leader = (index: number, more = {}): NodeStatus =>
  member('node-1', index, { role: 'leader', ...more });

function prober(): (atMs: number, ...members: NodeStatus[]) => Promise<string | undefined> {
  let now = { atMs: 0, members: [] as NodeStatus[] };
  const members = { status: async () => now.members };
  const catchUp = new CatchUp(OWN, members, { monotonicMs: () => now.atMs });
  return (atMs, ...present) => {
    now = { atMs, members: present };
    return catchUp.whyNotCaughtUp();
  };
}

test.each<[string, NodeStatus[], RegExp]>([
  ['its storage lags', [leader(90), member(OWN, 90, {}, { appliedIndex: 7 })], /7 of .* 90/],
  ['its log lags', [leader(90), member(OWN, 90, { durableIndex: 7 })], /7 of .* 90/],
  ['its log is of an old term', [leader(90), member(OWN, 90, { commitIndex: 7 })], /7 of .* 90/],
  ['it is rebuilt', [leader(90), member(OWN, 90, {}, { healthy: false })], /does not serve/],
  ['the leader is new', [leader(90, { commitIndex: 0 }), member(OWN, 7)], /7 of .* 90/],
  ['the leader is deposed', [leader(7, { term: 2 }), member(OWN, 7)], /no leader/],
  ['it is not added', [leader(90)], /not a member/],
])('a node has not caught up while %s', async (_name, members, why) => {
  expect(await prober()(0, ...members)).toMatch(why);
});

test('under load, a node has caught up once it reaches what an earlier probe saw, and stays caught up', async () => {
  const probe = prober();
  expect(await probe(0, leader(100), member(OWN, 98))).toBeDefined();
  expect(await probe(2_000, leader(200), member(OWN, 198))).toBeUndefined();
  expect(await probe(60_000, leader(9_000), member(OWN, 200))).toBeUndefined();
});

test('reaching an outdated position of the leader does not count as caught up', async () => {
  const probe = prober();
  await probe(0, leader(100), member(OWN, 1));
  expect(await probe(60_000, leader(9_000), member(OWN, 200))).toMatch(/200 of .* 9000/);
});
