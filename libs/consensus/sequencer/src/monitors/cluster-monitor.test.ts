/** Each member reports each event in the group once: a new leader, a membership change, a lost majority. */
import { MemoryBus } from '@kvstore/bus';
import { eventually } from '@kvstore/testing';
import { Group, n1, n2, n3, nodes } from '../sequencer-group.test-support.ts';
import type { SequencerNotice } from '../sequencer-report.ts';
import { CLUSTER, makeSequencer } from '../sequencer.test-support.ts';

let group: Group;
const reported = <K extends SequencerNotice['kind']>(kind: K) =>
  group.notices.filter((each): each is Extract<SequencerNotice, { kind: K }> => each.kind === kind);

beforeEach(async () => {
  group = new Group();
  await group.startAll();
  await group.commitTo(5);
});
afterEach(async () => {
  await group.stopAll();
});

test('a new leader is reported by each member once', async () => {
  await eventually('all know the first', () => reported('leader-changed').length === 3);
  const old = nodes.find((node) => group.of(node).sequencer === group.leader) ?? n1;
  await group.crash(old);
  await eventually('both know the second', () => reported('leader-changed').length === 5);
  expect(reported('leader-changed').slice(3)).toEqual([
    expect.objectContaining({ before: old }),
    expect.objectContaining({ before: old }),
  ]);
  expect(reported('majority-lost')).toEqual([]);
});

test('a lost majority is reported once, and once when it is back', async () => {
  const left = await group.crash(n2);
  await group.crash(n3);
  const { sequencer } = group.of(n1);
  await eventually('it is noticed', () => sequencer.monitors.cluster.isMajorityLost);
  expect(reported('majority-lost')).toEqual([{ kind: 'majority-lost', silent: [n2, n3] }]);
  await group.start(n2, ...left);
  await eventually('it is over', () => !sequencer.monitors.cluster.isMajorityLost);
  expect(reported('majority-back')).toEqual([
    { kind: 'majority-back', back: [n2], leader: expect.any(String), lostMs: expect.any(Number) },
  ]);
  expect(reported('majority-lost')).toHaveLength(1);
});

test('changes of members are reported by each member once', async () => {
  const request = { kind: 'priority', node: n2, priority: 7 } as const;
  await group.leader?.handleMemberRequest({ request, waitMs: 5_000 });
  await eventually('all know', () => reported('members-changed').length === 3);
  expect(reported('members-changed')[0]).toEqual({
    kind: 'members-changed',
    voters: nodes,
    changes: [{ node: n2, change: { priority: 7 } }],
  });
});

test('a single node does not report that it leads', async () => {
  const notices: SequencerNotice[] = [];
  const bus = new MemoryBus();
  const alone = makeSequencer(bus, {
    node: n1,
    voters: [n1],
    onFatal: (error) => notices.push(error as never),
    onNotice: (notice) => notices.push(notice),
  });
  await alone.start(CLUSTER);
  await eventually('it leads', () => alone.archive.state !== undefined);
  expect(notices.map(({ kind }) => kind)).toEqual(['leads']);
  await alone.stop();
  await bus.close();
});
