/**
 * The writes that clusters of eight-core nodes would serve, projected from the CPU that a request costs
 * each thread of three nodes. Pure. docs/internals/benchmarks.md states the assumptions.
 */
import type { Breakdown, Share } from '../measure/threads.ts';
import { sum } from '../measure/statistics.ts';
import type { Row } from './pair-summary.ts';
import { markdownTable } from './table.ts';

const PROJECTED_NODES = [3, 5, 7];

const MEASURED_NODES = 3;
const CORES = 8;
/** In the layout `services`. */
const GATEWAYS_PER_NODE = 4;

export interface Projected {
  readonly perSecond: number;
  /** What is fully busy at that rate. */
  readonly limit: string;
}

/** `cpuMicros`: of a put under load, with the clients at the leader. */
export function project(cpuMicros: Breakdown, nodes: number): Projected {
  const shares = cpuMicros.filter(({ role }) => role !== 'supervisor');
  const demands = [...Map.groupBy(shares, jobOf)].map(([job, same]) => ({
    job,
    micros: busiestMicros(job, same, nodes),
  }));
  const limits = [
    ...demands
      .filter(({ job }) => /(^| )main$|^consensus$/.test(job))
      .map(({ job, micros }) => ({
        limit: `${job.replace(' main', '')} thread${job === 'gateway main' ? 's' : ''}`,
        micros: job === 'gateway main' ? micros / GATEWAYS_PER_NODE : micros,
      })),
    { limit: `all ${CORES} cores`, micros: sum(demands.map(({ micros }) => micros)) / CORES },
  ];
  const { limit, micros } = limits.reduce((one, other) =>
    other.micros > one.micros ? other : one,
  );
  return { perSecond: 1e6 / micros, limit };
}

/** `main` and `consensus` in the layout `nodes`; `storage main`, `gateway main` in `services`. */
function jobOf({ role, thread }: Share): string {
  return `${role.replace(/^(leader|follower)/, '')} ${thread}`.trim();
}

/** What one request to the cluster costs this job on the leader's node, with clients at all nodes. */
function busiestMicros(job: string, shares: readonly Share[], nodes: number): number {
  if (job.startsWith('consensus')) {
    const leader = shares.find(({ role }) => role.startsWith('leader'))?.perRequest ?? 0;
    return (leader * (nodes - 1)) / (MEASURED_NODES - 1);
  }
  const isReplicated = shares.some(({ role }) => role.startsWith('leader'));
  const onEveryNode = isReplicated ? Math.min(...shares.map(({ perRequest }) => perRequest)) : 0;
  const total = sum(shares.map(({ processes, perRequest }) => processes * perRequest));
  return onEveryNode + (total - MEASURED_NODES * onEveryNode) / nodes;
}

/** undefined: the run lacks a put under load, over one of the protocols. */
export function projectionTable(rows: readonly Row[]): string | undefined {
  const costs = ['grpc', 'rest'].flatMap((protocol) => {
    const row = rows.find(({ work }) => work.name === `${protocol}-put`);
    return [...(row?.sides.values() ?? [])].slice(0, 1);
  });
  if (costs.length < 2) return undefined;
  const lines = PROJECTED_NODES.map((nodes) => [
    `writes, ${nodes} nodes`,
    ...costs.flatMap(({ byThread }) => {
      const { perSecond, limit } = project(byThread.cpuMicros, nodes);
      return [roughly(perSecond), limit];
    }),
  ]);
  const protocols = ['gRPC', 'REST'].flatMap((name) => [`${name}, projected`, 'limited by']);
  return markdownTable(['requests a second', ...protocols], lines);
}

function roughly(perSecond: number): string {
  return perSecond.toLocaleString('en-US', { maximumSignificantDigits: 2 });
}
