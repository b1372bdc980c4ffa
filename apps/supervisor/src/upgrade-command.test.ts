import type { ClusterStatus } from '@kvstore/contract';
import type { ProcessEntry } from './cluster-file.ts';
import { upgradeCluster } from './upgrade-command.ts';

const NODES = ['node-1', 'node-2', 'node-3'];
const SERVICES = [
  { name: 'gateway-1', app: 'gateway', node: null },
  ...['consensus', 'storage'].flatMap((app) =>
    NODES.map((node) => ({ name: node.replace('node', app), app, node })),
  ),
] as ProcessEntry[];

/** `broken`: a process that does not come back. */
function clusterOf(older: readonly ProcessEntry[], { broken = '', staysReleased = false } = {}) {
  const steps: string[] = [];
  let leader = 'node-1';
  const members = NODES.map((node) => ({ node, role: 'voter' }));
  const run = () =>
    upgradeCluster({
      takeBuild: async () => older,
      untilReady: async () => (steps.includes(`start ${broken}`) ? [`${broken} does not run`] : []),
      status: async () =>
        ({
          groups: [{ leader, members }],
          feature_level: staysReleased ? undefined : 7,
        }) as unknown as ClusterStatus,
      transfer: async (node) => steps.push(`lead ${(leader = node)}`),
      stop: async (name) => steps.push(`stop ${name}`),
      start: async (name) => steps.push(`start ${name}`),
      progress: () => undefined,
    });
  return { steps, run };
}

const stepsOf = (n: number) => [
  `stop storage-${n}`,
  `stop consensus-${n}`,
  `start consensus-${n}`,
  `start storage-${n}`,
];

test('followers come first, the leader hands over, and gateways come last', async () => {
  const { steps, run } = clusterOf(SERVICES);
  await run();
  expect(steps).toEqual([
    ...stepsOf(2),
    ...stepsOf(3),
    'lead node-2',
    ...stepsOf(1),
    'stop gateway-1',
    'start gateway-1',
  ]);
});

test('a process that does not come back ends it, before a second node is touched', async () => {
  const { steps, run } = clusterOf(SERVICES, { broken: 'storage-2' });
  await expect(run()).rejects.toThrow(
    'stops after storage-2 and consensus-2: storage-2 does not run',
  );
  expect(steps).toEqual(stepsOf(2));
});

test('what is upgraded already is left alone', async () => {
  const { steps, run } = clusterOf(SERVICES.filter(({ node }) => node === 'node-3'));
  await run();
  expect(steps).toEqual(stepsOf(3));
});

test('it is told if the release was started again', async () => {
  await expect(clusterOf(SERVICES, { staysReleased: true }).run()).rejects.toThrow(
    'another checkout',
  );
});
