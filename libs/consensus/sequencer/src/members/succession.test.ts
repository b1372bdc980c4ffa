/** Tests the notices that say when a leader priority takes effect, or why it does not. */
import type { MemberEntry, MemberRequest } from '@kvstore/contract';
import { configurationOf, type MemberStatus, type RaftStatus } from '@kvstore/raft';
import { logIndex, type NodeId, term } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { Group, n1, n2, n3, nodes } from '../sequencer-group.test-support.ts';
import type { SequencerNotice } from '../sequencer-report.ts';
import { SuccessionMonitor } from '../monitors/succession-monitor.ts';
import { type Prospect, predictSuccession } from './succession.ts';

const TIME = { yieldTicks: 300, tickMs: 100 };
const GOES = { kind: 'leads', inMs: 30_000 } as const;

/** node-1 leads, without a priority. */
function statusOf(
  priorities: readonly number[],
  members: Readonly<Record<string, Partial<MemberStatus>>> = {},
): RaftStatus {
  const configuration = {
    ...configurationOf(nodes),
    priorities: nodes.map((node, i) => ({ node, priority: priorities[i] ?? 0 })),
  };
  const progress = nodes.map((node) => ({
    node,
    votes: true,
    matchIndex: logIndex(1),
    recentlyActive: true,
    isReluctant: false,
    keptUpTicks: node === n1 ? undefined : 0,
    ...members[node],
  }));
  return {
    term: term(1),
    leader: n1,
    progress,
    configuration: { index: logIndex(1), configuration },
  } as unknown as RaftStatus;
}

test.each<[string, RaftStatus, Readonly<Record<string, Prospect>>]>([
  ['no priority', statusOf([0, 0, 0]), {}],
  ['that of the leader is as high', statusOf([2, 2, 1]), {}],
  ['a new one', statusOf([0, 5, 0]), { [n2]: GOES }],
  [
    'it has kept up for a while',
    statusOf([0, 5, 0], { [n2]: { keptUpTicks: 200 } }),
    { [n2]: { kind: 'leads', inMs: 10_000 } },
  ],
  [
    'the higher one was away: the other one leads first',
    statusOf([0, 5, 3], { [n3]: { keptUpTicks: 200 } }),
    { [n3]: { kind: 'leads', inMs: 10_000 }, [n2]: { kind: 'leads', inMs: 40_000 } },
  ],
  ['both keep up as long: the higher one leads', statusOf([0, 3, 5]), { [n3]: GOES }],
  [
    'the higher one is silent',
    statusOf([0, 5, 3], { [n2]: { recentlyActive: false, keptUpTicks: undefined } }),
    { [n2]: { kind: 'held-back', by: 'silent' }, [n3]: GOES },
  ],
  [
    'it lags, or its disk is full',
    statusOf([0, 5, 3], {
      [n2]: { keptUpTicks: undefined },
      [n3]: { keptUpTicks: undefined, isReluctant: true },
    }),
    { [n2]: { kind: 'held-back', by: 'lags' }, [n3]: { kind: 'held-back', by: 'disk-full' } },
  ],
])('%s', (_, status, expected) => {
  expect(Object.fromEntries(predictSuccession(status, TIME))).toEqual(expected);
});

test('a member that keeps falling behind is reported less and less often', () => {
  const told: SequencerNotice[] = [];
  const watch = new SuccessionMonitor(TIME, (notice) => told.push(notice));
  const keepsUp = statusOf([0, 5, 0]);
  const lags = {
    ...keepsUp,
    progress: statusOf([0, 5, 0], { [n2]: { keptUpTicks: undefined } }).progress,
  };
  for (let ms = 0; ms < 3_600_000; ms += 100) {
    watch.tick(ms % 4_000 < 2_000 ? keepsUp : lags, ms);
    if (ms === 1_000) expect(told).toEqual([expect.objectContaining({ to: n2, inMs: 30_000 })]);
  }
  expect(told.length).toBeGreaterThan(5);
  expect(told.length).toBeLessThan(15);
});

describe('a group', () => {
  let group: Group;

  const ask = async (request: MemberRequest): Promise<readonly MemberEntry[]> => {
    const reply = await group.leader?.handleMemberRequest({ request, waitMs: 5_000 });
    if (reply?.kind !== 'members') throw new Error(JSON.stringify(reply));
    return reply.members;
  };
  const of = (node: NodeId, members: readonly MemberEntry[]) =>
    members.find((each) => each.node === node);
  const leads = (node: NodeId): boolean => group.of(node)?.sequencer === group.leader;
  const told = (kind: SequencerNotice['kind']) =>
    group.notices.filter((notice) => notice.kind === kind);

  beforeEach(async () => {
    group = new Group({ yieldTicks: 100 });
    await group.startAll();
    await group.commitTo(5);
  });
  afterEach(() => group.stopAll());

  test('reports when leadership goes to a member, also after it was given to another one', async () => {
    const [other, preferred] = [...nodes].sort((a, b) => Number(leads(b)) - Number(leads(a)));
    const answer = await ask({ kind: 'priority', node: preferred!, priority: 5 });
    expect(of(preferred!, answer)).toMatchObject({ leadsInMs: 1_000, priority: 5 });
    await eventually('it is told', () => told('leadership-goes').length === 1);
    expect(told('leadership-goes')[0]).toMatchObject({ to: preferred, priority: 5, own: 0 });
    await eventually('it leads', () => leads(preferred!));
    expect(of(preferred!, await ask({ kind: 'list' }))?.leadsInMs).toBeUndefined();

    await ask({ kind: 'transfer', node: other! });
    await eventually('the other one leads', () => leads(other!));
    expect(of(preferred!, await ask({ kind: 'list' }))?.leadsInMs).toBeGreaterThan(500);
    await eventually('it is told again', () => told('leadership-goes').length === 2);
    await eventually('it leads again', () => leads(preferred!));
  });

  test('reports why leadership does not move', async () => {
    const dead = nodes.find((node) => !leads(node)) as NodeId;
    await group.crash(dead);
    await ask({ kind: 'priority', node: dead, priority: 5 });
    await eventually('it is told', () => told('held-back').length === 1);
    expect(told('held-back')[0]).toMatchObject({ node: dead, by: 'silent' });
    expect(of(dead, await ask({ kind: 'list' }))).toMatchObject({ heldBack: 'silent' });
  });
});
