import { problemLine, problemsIn } from '@kvstore/contract';
import { type StatusFacts, statusProblems } from './status-problems.ts';

const MEMBER = { node: 'node-1', raft_state: 'leader', healthy: true, storage: { healthy: true } };
const groupOf = (member: object, leader = 'node-1') => ({
  groups: [{ leader, members: [{ ...MEMBER, ...member }] }],
});
const CLUSTER = { ...groupOf({}), capacity: [], upgrade_pending: [], feature_level: 35 };
const HEALTHY = {
  identity: { gateway: 'gateway-1' },
  nodes: [],
  hold: { limit: null, waiting: [] },
  openGateways: [],
  features: {},
};

function summariesOf({ cluster, ...facts }: Readonly<Record<string, object>>): readonly string[] {
  const all = { ...HEALTHY, ...facts, cluster: { ...CLUSTER, ...cluster } };
  return statusProblems(all as unknown as StatusFacts).map(
    (each) => `${each.level} ${each.code} ${problemLine(each)}`,
  );
}

const logTime = (role: string, aheadMs: number) => ({
  nodes: [{ consensus: { role, time: { aheadMs }, progress: [] } }],
});
const disk = (level: string, days: number | null) => ({
  cluster: { capacity: [{ node: 'node-1', resource: 'storage', level, warning_in_days: days }] },
});
const sink = (state: string, detail?: string) => ({
  features: { sinks: [{ name: 'billing', state, detail }] },
});
const plainNats = {
  nodes: [{ node: 'node-1', consensus: { plainTraffic: ['NATS'], progress: [] } }],
};
const stalled = { healthy: false, fault: 'disk-stalled' };

test.each([
  [{}, []],
  [{ cluster: groupOf({ storage: null }) }, ['member-silent node-1: storage does not answer. St']],
  [{ cluster: groupOf({ ...stalled, storage: stalled }) }, ['node-1: has a stalled disk. Check']],
  [{ cluster: groupOf({ healthy: false, fault: 'of-a-later-version' }) }, ['member-unhealthy']],
  [logTime('leader', 60_001), ['warning log-time-ahead']],
  [logTime('leader', 60_000), []],
  [logTime('follower', 60_001), []],
  [disk('ok', 30), ['warning disk-capacity node-1: will reach']],
  [disk('ok', 31), []],
  [{ ...disk('warning', 0), openGateways: ['gateway-2'] }, ['critical open-gateway', 'warning']],
  [plainNats, ['plain-traffic node-1: does not encrypt NATS. To encrypt it, set nats_tls']],
  [{ ...plainNats, identity: { isIsolated: true } }, []],
  [{ identity: { plainTraffic: [{ what: 'REST', remedy: 'set tls' }] } }, ['REST. To encrypt it']],
  [{ identity: { plainTraffic: [{ what: 'metrics' }] } }, []],
  [{ ...sink('waiting', 'Not claimed.'), cluster: groupOf({}, '') }, ['no-leader']],
  [sink('denied', 'Its owner may not.'), ['sink Sink billing is denied: Its owner may not. The']],
  [sink('paused'), []],
  [sink('running', 'No reader has asked.'), []],
  [{ hold: { limit: 35, waiting: [] } }, ['level-not-held gateway-1: has no feature_level_limit']],
  [{ hold: { limit: 35, waiting: ['a'] }, identity: { levelLimit: 35 } }, ['level-held']],
  [{ hold: { limit: 34, waiting: [] }, identity: { levelLimit: 34 } }, ['has level 35 already']],
])('the facts %j give the problems %j', (facts, expected) => {
  expect(summariesOf(facts)).toEqual(
    expected.map((text) => expect.stringContaining(text) as unknown),
  );
});

test('the status of a gateway that sends no list never reads as free of problems', () => {
  expect(problemsIn({ ...groupOf({ storage: null }), warnings: ['the disk is full'] })).toEqual([
    expect.objectContaining({ code: 'member-silent', services: ['storage'] }),
    expect.objectContaining({ text: expect.stringMatching(/incomplete.*the disk is full/) }),
  ]);
  expect(problemsIn(groupOf({}))).toMatchObject([{ code: 'upgrade-pending' }]);
  expect(problemsIn({ ...groupOf({}), problems: [] })).toEqual([]);
});
