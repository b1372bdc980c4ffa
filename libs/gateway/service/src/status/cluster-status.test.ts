import { faultLineOf, memberFaults } from '@kvstore/contract';
import type { NodeStatus } from '@kvstore/cluster-client';
import { clusterStatus, type GatewayIdentity } from './cluster-status.ts';

const identity: GatewayIdentity = {
  cluster: 'dev',
  group: 'g0',
  gateway: 'gateway-1',
  version: '0.1.0',
  nats: () => null,
};

const READY = { notReadyReason: undefined, upgradePending: [] };

type Consensus = NonNullable<NodeStatus['consensus']>;

const consensus = (more: Partial<Consensus>): Consensus => ({
  node: 'node-1',
  clusterId: 'c1',
  term: 3,
  role: 'follower',
  leader: 'node-1',
  commitIndex: 40,
  lastIndex: 42,
  durableIndex: 42,
  logBytes: 1_000,
  logFirstIndex: 1,
  spaceError: undefined,
  progress: [],
  ...more,
});
const history = { oldest: 12, oldestAt: 1_700_000_000_000, ageMs: 600_000, revisions: 0 };
const storage: NonNullable<NodeStatus['storage']> = {
  node: 'node-1',
  appliedIndex: 40,
  chain: 77,
  durableIndex: 30,
  revision: 17,
  keys: 5,
  bytes: 50,
  segments: 1,
  segmentBytes: 100,
  memtableBytes: 10,
  healthy: true,
  flushError: undefined,
};

test('the status of a single leader shows the figures that it reports', () => {
  const status = clusterStatus(
    identity,
    [{ node: 'node-1', consensus: consensus({ role: 'leader' }), storage }],
    READY,
  );
  expect(status).toEqual({
    cluster_id: 'c1',
    capacity: [],
    cluster: 'dev',
    revision: 17,
    groups: [
      {
        group: 'g0',
        term: 3,
        leader: 'node-1',
        commit_index: 40,
        members: [
          {
            node: 'node-1',
            role: 'voter',
            raft_state: 'leader',
            address: null,
            host: null,
            fault: null,
            match_index: 42,
            healthy: true,
            log: { first_index: 1, last_index: 42, bytes: 1_000 },
            storage: {
              applied_index: 40,
              chain: 77,
              durable_index: 30,
              healthy: true,
              fault: null,
              host: null,
              keys: 5,
              bytes: 50,
            },
          },
        ],
      },
    ],
    gateways: [{ name: 'gateway-1', healthy: true }],
    nats: null,
    features_off: ['nats'],
    version: '0.1.0',
    feature_level: 1,
    upgrade_pending: [],
    history: null,
  });
});

test('the role, match index and health of a follower come from the leader', () => {
  const leader = consensus({
    role: 'leader',
    progress: [{ node: 'node-2', votes: false, matchIndex: 39, healthy: false }],
  });
  const nodes = [
    { node: 'node-1', consensus: leader, storage },
    { node: 'node-2', consensus: consensus({ commitIndex: 38 }), storage: undefined },
  ];
  const [, follower] = clusterStatus(identity, nodes, READY).groups[0]?.members ?? [];
  expect(follower).toMatchObject({
    role: 'learner',
    raft_state: 'follower',
    match_index: 39,
    healthy: false,
    storage: null,
  });
});

test('a member without a majority reports no leader', () => {
  const silent = { consensus: undefined, storage: undefined };
  const nodes = [
    { node: 'node-1', ...silent },
    { node: 'node-2', consensus: consensus({ leader: 'node-1' }), storage },
    { node: 'node-3', ...silent },
  ];
  expect(clusterStatus(identity, nodes, READY).groups[0]?.leader).toBeNull();
});

test('the leader is the one of the highest term', () => {
  const nodes = [
    {
      node: 'node-1',
      consensus: consensus({ term: 2, role: 'leader', leader: 'node-1' }),
      storage,
    },
    { node: 'node-2', consensus: consensus({ term: 4, leader: undefined }), storage },
  ];
  expect(clusterStatus(identity, nodes, READY).groups[0]).toMatchObject({
    term: 4,
    leader: null,
  });
});

test('a node that does not answer is shown as unknown and unhealthy', () => {
  const status = clusterStatus(
    identity,
    [{ node: 'node-1', consensus: undefined, storage: undefined }],
    { notReadyReason: 'no leader', upgradePending: [] },
  );
  expect(status).toMatchObject({ revision: null, gateways: [{ healthy: false }] });
  expect(status.groups[0]).toMatchObject({ term: null, leader: null, commit_index: null });
  expect(status.groups[0]?.members).toEqual([
    {
      node: 'node-1',
      role: 'voter',
      address: null,
      host: null,
      fault: null,
      raft_state: null,
      match_index: null,
      healthy: false,
      log: null,
      storage: null,
    },
  ]);
});

test('a log that lacks disk space is not healthy', () => {
  const full = consensus({ role: 'leader', spaceError: 'no space left' });
  const status = clusterStatus(identity, [{ node: 'node-1', consensus: full, storage }], READY);
  expect(status.groups[0]?.members[0]?.healthy).toBe(false);
});

test('the status shows the highest feature level, and the processes that need an upgrade', () => {
  const levelOf = (featureLevels: readonly (number | undefined)[]): unknown => {
    const nodes = featureLevels.map((featureLevel) => ({
      node: 'node-1',
      consensus: undefined,
      storage: featureLevel === undefined ? storage : { ...storage, featureLevel },
    }));
    const upgradePending = ['storage node-1'];
    const status = clusterStatus(identity, nodes, { notReadyReason: undefined, upgradePending });
    expect(status.upgrade_pending).toEqual(upgradePending);
    return status.feature_level;
  };
  expect(levelOf([undefined, undefined])).toBe(1);
  expect(levelOf([undefined, 1, 2])).toBe(2);
  expect(levelOf([])).toBeNull();
});

test('the history comes from the storage with the highest applied index', () => {
  const nodes = [
    { node: 'node-1', consensus: undefined, storage: { ...storage, appliedIndex: 41, history } },
    {
      node: 'node-2',
      consensus: undefined,
      storage: { ...storage, history: { ...history, oldest: 11 } },
    },
  ];
  expect(clusterStatus(identity, nodes, READY).history).toEqual({
    oldest: 12,
    oldest_at: 1_700_000_000_000,
    age_seconds: 600,
    revisions: 0,
  });
});

test('a member that is slow to apply an entry is not shown as silent', () => {
  const nodes = [{ node: 'node-1', consensus: consensus({ slowEntry: 40 }), storage: undefined }];
  const [member] = clusterStatus(identity, nodes, READY).groups[0]!.members;
  expect(member).toMatchObject({ healthy: false, fault: 'slow' });
  expect(faultLineOf(memberFaults(member!))).toBe(
    'storage is slow: it is still applying one log entry',
  );
});
