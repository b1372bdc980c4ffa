import { type ClusterStatus, LEVEL_FLOOR } from '@kvstore/contract';
import type { ProcessEntry } from '../files/cluster-file.ts';
import { upgradeCluster } from './upgrade-command.ts';

const NODES = ['node-1', 'node-2', 'node-3'];
const SERVICES = [
  { name: 'gateway-1', app: 'gateway', node: null },
  ...['consensus', 'storage'].flatMap((app) =>
    NODES.map((node) => ({ name: node.replace('node', app), app, node })),
  ),
] as ProcessEntry[];

interface Faults {
  /** A process that does not come back. */
  readonly broken?: string;
  /** Processes that are down until the upgrade restarts them. */
  readonly down?: readonly string[];
  readonly last?: readonly string[];
  /** A node that may not be stopped. */
  readonly needed?: string;
  /** A node that does not store new entries. */
  readonly stalled?: string;
  readonly voters?: number;
  readonly level?: number;
  readonly limitInForce?: number;
}

function clusterOf(older: readonly ProcessEntry[], faults: Faults = {}) {
  const { broken, last = [], voters = 3, level = LEVEL_FLOOR } = faults;
  const down = new Set(faults.down);
  const [steps, told]: [string[], string[]] = [[], []];
  let leader = 'node-1';
  const members = NODES.map((node, i) => ({
    node,
    role: i < voters ? 'voter' : 'learner',
    raft_state: 'follower',
    healthy: true,
    match_index: node === faults.stalled ? 7 : 8,
    storage: { healthy: true, applied_index: 8 },
  }));
  const run = (levelLimit?: string) =>
    upgradeCluster({
      levelLimit,
      processes: SERVICES,
      timeoutMs: 1,
      adoptBuild: async () => ({ older: older.map(({ name }) => name), last }),
      untilReady: async ({ names }) =>
        names.flatMap((name) => (down.has(name) ? `${name} does not run` : [])),
      status: async () =>
        ({
          groups: [{ leader, members, commit_index: 7 }],
          feature_level: level,
          upgrade_pending: [],
          feature_level_limit: faults.limitInForce,
        }) as unknown as ClusterStatus,
      async canStop(node) {
        const isNeeded = voters < 3 || node === faults.needed;
        return { can_stop: !isNeeded, reasons: isNeeded ? ['node-1: lags.'] : [], warnings: [] };
      },
      transfer: async (node) => steps.push(`lead ${(leader = node)}`),
      async renew(names) {
        steps.push(names.join(' '));
        for (const name of names) down[name === broken ? 'add' : 'delete'](name);
      },
      printProgress: (line) => told.push(line),
    });
  return { steps, told, run };
}

const stepsOf = (n: number) => [`storage-${n} consensus-${n}`];

test('followers come first, the leader hands over, and gateways come last', async () => {
  const { steps, run } = clusterOf(SERVICES);
  await run();
  expect(steps).toEqual([...stepsOf(2), ...stepsOf(3), 'lead node-2', ...stepsOf(1), 'gateway-1']);
});

test('the upgrade stops before a node that has not stored the entry of the check', async () => {
  const { steps, run } = clusterOf(SERVICES, { stalled: 'node-3' });
  await expect(run()).rejects.toThrow('stops before node-3: node-3: lags, at entry 7 of 8.');
  expect(steps).toEqual(stepsOf(2));
});

test('a level limit that only the command has is refused before any process is replaced', async () => {
  const unheld = clusterOf(SERVICES);
  await expect(unheld.run('30')).rejects.toThrow('put feature_level_limit: 30 into');
  expect(unheld.steps).toEqual([]);
  const held = clusterOf(SERVICES, { limitInForce: 30 });
  await held.run('30');
  expect(held.steps).toContain('gateway-1');
});

test('a node that the cluster cannot spare is not stopped, although all processes are ready', async () => {
  const { steps, run } = clusterOf(SERVICES, { needed: 'node-3' });
  await expect(run()).rejects.toThrow('the upgrade stops before node-3: node-1: lags.');
  expect(steps).toEqual(stepsOf(2));
});

test('a process that does not come back aborts the upgrade before a second node is touched', async () => {
  const { steps, run } = clusterOf(SERVICES, { broken: 'storage-2' });
  await expect(run()).rejects.toThrow(
    'stops after storage-2 and consensus-2: storage-2 does not run',
  );
  expect(steps).toEqual(stepsOf(2));
});

test('a process that an earlier upgrade left down is restarted first, without any ready process', async () => {
  const last = ['storage-3', 'consensus-3'];
  const { steps, run } = clusterOf(SERVICES, { last, down: ['storage-3'] });
  await run();
  expect(steps.slice(0, 3)).toEqual(['storage-3', ...stepsOf(2), 'consensus-3']);

  const other = clusterOf(SERVICES, { last, down: ['consensus-1'] });
  await expect(other.run()).rejects.toThrow('nothing was changed: consensus-1 does not run');
  expect(other.steps).toEqual([]);
});

test.each([2, 3])('with %i voters, the output says whether requests will wait', async (voters) => {
  const { told, run } = clusterOf(SERVICES, { voters });
  await run();
  expect(told[0]?.includes('requests wait')).toBe(voters === 2);
});

test('processes that are already upgraded are left alone', async () => {
  const { steps, run } = clusterOf(SERVICES.filter(({ node }) => node === 'node-3'));
  await run();
  expect(steps).toEqual(stepsOf(3));
});

test('a store below the floor is refused before any process is replaced', async () => {
  const { steps, run } = clusterOf(SERVICES, { level: LEVEL_FLOOR - 1 });
  await expect(run()).rejects.toThrow(/nothing was changed.*Stop the whole store/);
  expect(steps).toEqual([]);
});
