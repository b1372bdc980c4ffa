/**
 * The throughput of 3, 5 and 7 nodes over gRPC, with clients at every node: linearizable reads, and
 * writes. The nodes share the cores of one machine, so their rate cannot grow. Capacity can grow,
 * because it is measured as requests per CPU second of the busiest thread.
 */
import { join } from 'node:path';
import { type KeyCalls, keyCalls, scatteredCalls } from './load/checked-calls.ts';
import { type CheckedCall, runGrpcStreams } from './load/grpc-streams.ts';
import { untilRest } from './measure/measurement.ts';
import { sum } from './measure/statistics.ts';
import { growth, threadsOf } from './measure/threads.ts';
import { parseOptions, positiveInteger, UsageError } from './options.ts';
import { type Capacity, capacityOf, capacityTable, medianCapacity } from './report/capacity.ts';
import { machine } from './report/machine.ts';
import { describeCommit, replaceBlocks } from './report/pages.ts';
import { progress } from './report/table.ts';
import { builtCheckout, THIS_CHECKOUT } from './systems/checkout.ts';
import { type KvstoreCluster, startKvstoreCluster } from './systems/kvstore-cluster.ts';
import { Teardown } from './teardown.ts';

const SIZES = ['3', '5', '7'];
const CONNECTIONS = 4;

interface Plan {
  readonly seconds: number;
  readonly rounds: number;
  /**
   * Warm-up time per node, so that each node gets the same number of warm-up requests in a cluster
   * of any size.
   */
  readonly warmUpSeconds: number;
  /** The calls in flight on each connection. */
  readonly streams: number;
}

export async function benchThroughput(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    checkout: { type: 'string', default: THIS_CHECKOUT },
    nodes: { type: 'string', default: SIZES.join(',') },
    streams: { type: 'string', default: '100' },
    seconds: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '5' },
    'warm-up': { type: 'string', default: '2' },
    publish: { type: 'boolean', default: false },
  });
  const sizes = given.nodes.split(',').map(clusterSize);
  const plan: Plan = {
    seconds: positiveInteger('seconds', given.seconds),
    rounds: positiveInteger('rounds', given.rounds),
    warmUpSeconds: positiveInteger('warm-up', given['warm-up']),
    streams: positiveInteger('streams', given.streams),
  };
  const commit = describeCommit();
  await using teardown = new Teardown();
  const directory = teardown.temporaryDirectory();
  const checkout = builtCheckout(given.checkout, join(directory, 'checkout'));
  const results = { reads: [] as Capacity[], writes: [] as Capacity[] };
  for (const nodes of new Set(sizes)) {
    const options = { checkout, nodes, layout: 'nodes' } as const;
    const cluster = await startKvstoreCluster(join(directory, `${nodes}`), teardown, options);
    const { reads, writes } = await measureCluster(cluster, plan);
    results.reads.push(reads);
    results.writes.push(writes);
    await cluster.stop();
  }
  const table = capacityTable(results);
  const on = machine(directory);
  process.stderr.write(`\n${table}\n\n`);
  if (given.publish) {
    const block = `Commit \`${commit}\`, on ${on.cpus} cores of ${on.model}.\n\n${table}`;
    replaceBlocks('throughput', { 'docs/internals/benchmarks.md': block });
  }
  return { benchmark: 'throughput', machine: on, ...plan, results };
}

function clusterSize(text: string): number {
  if (SIZES.includes(text)) return Number(text);
  throw new UsageError(`--nodes takes some of ${SIZES.join(',')}, not "${text}"`);
}

/** The writes replace every value, which a last pass of reads confirms. */
async function measureCluster(cluster: KvstoreCluster, plan: Plan) {
  const [first, second] = [keyCalls(0), keyCalls(1)];
  await sendEachOnce(cluster, first.puts, plan);
  const reads = await measureCalls(cluster, first.gets, plan);
  const writes = await measureCalls(cluster, second.puts, plan);
  await sendEachOnce(cluster, second.gets, plan);
  return { reads, writes };
}

async function sendEachOnce(cluster: KvstoreCluster, { path, calls }: KeyCalls, plan: Plan) {
  const unsent = [...calls];
  const loads = await loadEveryNode(cluster, path, () => unsent.pop(), plan);
  const errors = sum(loads.map((load) => load.errors));
  if (errors > 0) throw new Error(`${errors} calls of ${path} failed, or had a wrong answer`);
}

async function measureCalls(
  cluster: KvstoreCluster,
  { path, calls }: KeyCalls,
  plan: Plan,
): Promise<Capacity> {
  const nodes = cluster.gateways().length;
  const load = (seconds: number) =>
    loadEveryNode(cluster, path, scatteredCalls(calls, seconds), plan);
  progress(`${nodes} nodes: warming up ${path}`);
  await load(plan.warmUpSeconds * nodes);
  await untilRest(cluster, 0);
  const rounds: Capacity[] = [];
  while (rounds.length < plan.rounds) {
    const before = threadsOf(cluster);
    const loads = await load(plan.seconds);
    const threads = threadsOf(cluster);
    const cpuMicros = growth(before, threads, 'cpuMicros');
    const measured = capacityOf(loads, threads, cpuMicros, await cluster.roles?.());
    progress(`${nodes} nodes: capacity ${Math.round(measured.capacity)}/s, ${measured.limit}`);
    rounds.push(measured);
  }
  return medianCapacity(rounds);
}

function loadEveryNode(
  cluster: KvstoreCluster,
  path: string,
  nextCall: () => CheckedCall | undefined,
  { streams }: Plan,
) {
  const load = { path, nextCall, streams, connections: CONNECTIONS };
  return Promise.all(
    cluster.gateways().map(({ grpc }) => runGrpcStreams({ ...load, address: grpc })),
  );
}
