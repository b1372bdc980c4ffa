/**
 * The capacity of 3, 5 and 7 nodes for linearizable reads, with REST clients at every node. The
 * nodes share the cores of one machine, so their rate cannot grow. Capacity can grow, because it is
 * measured as requests per CPU second of the busiest thread.
 */
import { join } from 'node:path';
import { prefill } from './load/prefill.ts';
import { requireTools } from './load/tool.ts';
import { REST_CONNECTIONS } from './load/works.ts';
import { runWrk, wrkScript } from './load/wrk.ts';
import { growth, threadsOf } from './measure/threads.ts';
import { parseOptions, positiveInteger, UsageError } from './options.ts';
import { type Capacity, capacityOf, capacityTable, medianCapacity } from './report/capacity.ts';
import { machine } from './report/machine.ts';
import { progress } from './report/table.ts';
import { builtCheckout, THIS_CHECKOUT } from './systems/checkout.ts';
import { type KvstoreCluster, startKvstoreCluster } from './systems/kvstore-cluster.ts';
import { Teardown } from './teardown.ts';

const SIZES = ['3', '5', '7'];

interface Plan {
  readonly seconds: number;
  readonly rounds: number;
  /**
   * Warm-up time per node, so that each node gets the same number of warm-up requests in a cluster
   * of any size.
   */
  readonly warmUpSeconds: number;
  /** Connections per node. */
  readonly connections: number;
}

export async function benchReadCapacity(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    checkout: { type: 'string', default: THIS_CHECKOUT },
    nodes: { type: 'string', default: SIZES.join(',') },
    connections: { type: 'string', default: String(REST_CONNECTIONS) },
    seconds: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '5' },
    'warm-up': { type: 'string', default: '4' },
  });
  const sizes = given.nodes.split(',').map(clusterSize);
  const plan: Plan = {
    seconds: positiveInteger('seconds', given.seconds),
    rounds: positiveInteger('rounds', given.rounds),
    warmUpSeconds: positiveInteger('warm-up', given['warm-up']),
    connections: positiveInteger('connections', given.connections),
  };
  requireTools(['wrk']);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const checkout = builtCheckout(given.checkout, join(directory, 'checkout'));
    const results: Capacity[] = [];
    for (const nodes of new Set(sizes)) {
      const options = { checkout, nodes, layout: 'nodes' } as const;
      const cluster = await startKvstoreCluster(join(directory, `${nodes}`), teardown, options);
      results.push(await measureCluster(cluster, plan, directory, teardown));
      await cluster.stop();
    }
    const table = capacityTable(results);
    const on = machine(directory);
    process.stderr.write(`\n${table}\n\n`);
    return { benchmark: 'read-capacity', machine: on, ...plan, results };
  } finally {
    await teardown.run();
  }
}

function clusterSize(text: string): number {
  if (SIZES.includes(text)) return Number(text);
  throw new UsageError(`--nodes takes some of ${SIZES.join(',')}, not "${text}"`);
}

async function measureCluster(
  cluster: KvstoreCluster,
  plan: Plan,
  directory: string,
  teardown: Teardown,
): Promise<Capacity> {
  const { connections } = plan;
  const urls = cluster.gateways().map(({ http }) => http);
  const script = wrkScript(directory, cluster.name, cluster.dialect, ['get']);
  const load = (seconds: number) =>
    Promise.all(urls.map((url) => runWrk({ script, url, connections, seconds }, teardown)));

  progress(`${urls.length} nodes: putting the keys, warming up`);
  await prefill(cluster, ['get']);
  await load(plan.warmUpSeconds * urls.length);
  const rounds: Capacity[] = [];
  while (rounds.length < plan.rounds) {
    const before = threadsOf(cluster);
    const loads = await load(plan.seconds);
    const threads = threadsOf(cluster);
    const measured = capacityOf(loads, threads, growth(before, threads, 'cpuMicros'));
    progress(`${urls.length} nodes: capacity ${Math.round(measured.capacity)}/s`);
    rounds.push(measured);
  }
  return medianCapacity(rounds);
}
