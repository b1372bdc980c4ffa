/**
 * Measures the gain and cost of `gateway_threads`: the capacity of one node and of three compared
 * with a single thread, listings compared with etcd, and the memory per thread. Each part
 * alternates between its two sides.
 */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { prefill } from './load/prefill.ts';
import { requireTools } from './load/tool.ts';
import { operationsOf, REST_CONNECTIONS, type Work, workLoad, works } from './load/works.ts';
import { untilRest } from './measure/measurement.ts';
import { proportionalMemory } from './measure/process-usage.ts';
import { median } from './measure/statistics.ts';
import { growth, threadsOf } from './measure/threads.ts';
import { parseOptions, positiveInteger, UsageError } from './options.ts';
import { runPairs } from './pairs.ts';
import { startPeer } from './peers.ts';
import { type Capacity, capacityOf, type CapacityPair, pairTable } from './report/capacity.ts';
import { machine } from './report/machine.ts';
import { summarize } from './report/pair-summary.ts';
import { cell, markdownTable, progress, ratioCell } from './report/table.ts';
import { builtCheckout, THIS_CHECKOUT } from './systems/checkout.ts';
import { type KvstoreCluster, startKvstoreCluster } from './systems/kvstore-cluster.ts';
import { type KvstoreNode, startKvstoreNode } from './systems/kvstore-node.ts';
import type { Endpoints, System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

/** etcd comes last, because it runs until the teardown. */
const PARTS = { node: oneNode, cluster: threeNodes, memory: idleMemory, etcd: besideEtcd };
const THREADS_BESIDE_ETCD = 2;

interface Plan {
  readonly threads: number;
  /** The commit or checkout that three nodes are compared with. */
  readonly base: string;
  readonly seconds: number;
  readonly rounds: number;
  /** Warm-up time per serving thread, because each thread compiles its own code. */
  readonly warmUpSeconds: number;
  readonly idleSeconds: number;
  readonly clientsFactor: number;
}

interface Run extends Plan {
  readonly teardown: Teardown;
  readonly newDirectory: () => string;
}

interface Result {
  readonly table: string;
  readonly figures: unknown;
}

interface Case {
  readonly work: Work;
  /** Multiplies the usual number of connections per node, on both sides. */
  readonly clientsFactor: number;
}

interface Side {
  readonly system: KvstoreNode | KvstoreCluster;
  readonly threads: number;
  /** Each gateway gets a load of its own. */
  readonly gateways: readonly Endpoints[];
}

export async function benchCores(args: readonly string[]): Promise<unknown> {
  const names = Object.keys(PARTS).join();
  const given = parseOptions(args, {
    only: { type: 'string', default: names },
    threads: { type: 'string', default: '4' },
    base: { type: 'string', default: THIS_CHECKOUT },
    seconds: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '5' },
    'warm-up': { type: 'string', default: '3' },
    idle: { type: 'string', default: '12' },
    clients: { type: 'string', default: '1' },
  });
  const parts = given.only.split(',').map((name) => {
    if (Object.hasOwn(PARTS, name)) return name;
    throw new UsageError(`--only takes some of ${names}, not "${name}"`);
  });
  const plan: Plan = {
    threads: positiveInteger('threads', given.threads, 2),
    base: given.base,
    seconds: positiveInteger('seconds', given.seconds),
    rounds: positiveInteger('rounds', given.rounds),
    warmUpSeconds: positiveInteger('warm-up', given['warm-up']),
    idleSeconds: positiveInteger('idle', given.idle),
    clientsFactor: positiveInteger('clients', given.clients, 2),
  };
  if (plan.threads < 2) throw new UsageError('--threads is compared with 1, so give at least 2');
  requireTools(parts.includes('etcd') ? ['wrk', 'h2load'] : ['wrk']);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const run = { ...plan, teardown, newDirectory: () => mkdtempSync(join(directory, 'run-')) };
    const results: Record<string, unknown> = {};
    for (const [name, measure] of Object.entries(PARTS)) {
      if (!parts.includes(name)) continue;
      const { table, figures } = await measure(run);
      process.stderr.write(`\n${table}\n\n`);
      results[name] = figures;
    }
    return { benchmark: 'cores', machine: machine(directory), ...plan, results };
  } finally {
    await teardown.run();
  }
}

async function oneNode(run: Run): Promise<Result> {
  const start = async (threads: number): Promise<Side> => {
    const system = await startNode(threads, run);
    return { system, threads, gateways: [await system.endpoints()] };
  };
  const sides = [await start(run.threads), await start(1)] as const;
  return compareCapacity(
    'one node',
    sides,
    worksNamed('rest-get', 'graphql-range', 'rest-put').map((work) => ({
      work,
      clientsFactor: run.clientsFactor,
    })),
    run,
  );
}

async function threeNodes(run: Run): Promise<Result> {
  const base = builtCheckout(run.base, join(run.newDirectory(), 'checkout'));
  const start = async (threads: number, checkout: string): Promise<Side> => {
    const options = { checkout, layout: 'nodes', variables: variablesFor(threads) } as const;
    const system = await startKvstoreCluster(run.newDirectory(), run.teardown, options);
    return { system, threads, gateways: system.gateways() };
  };
  const sides = [await start(run.threads, THIS_CHECKOUT), await start(1, base)] as const;
  // Consensus works per batch, so its capacity depends on the number of clients.
  const factors = [run.threads * run.clientsFactor, run.clientsFactor];
  const cases = worksNamed('rest-get', 'rest-put').flatMap((work) =>
    factors.map((clientsFactor) => ({ work, clientsFactor })),
  );
  return compareCapacity('three nodes', sides, cases, run);
}

async function compareCapacity(
  title: string,
  [several, single]: readonly [Side, Side],
  cases: readonly Case[],
  run: Run,
): Promise<Result> {
  const operations = cases.flatMap(({ work }) => operationsOf(work));
  await Promise.all([several, single].map(({ system }) => prefill(system, operations)));
  const pairs: CapacityPair[] = [];
  for (const [place, each] of cases.entries()) {
    const { work, clientsFactor } = each;
    progress(`${title}, ${work.name}: warming up`);
    const isWarm = cases[place - 1]?.work === work;
    const measure = {
      several: await warmUp(several, each, isWarm, run),
      single: await warmUp(single, each, isWarm, run),
    };
    const connections = clientsFactor * REST_CONNECTIONS;
    const pair: CapacityPair = { work: work.name, connections, several: [], single: [] };
    const order: (keyof typeof measure)[] = ['several', 'single'];
    for (let round = 1; round <= run.rounds; round++) {
      progress(`round ${round} of ${run.rounds}`);
      for (const side of order.reverse()) pair[side].push(await measure[side]());
    }
    pairs.push(pair);
  }
  const memoryMB = [several, single].map(({ system }) => largestProcessMB(system));
  await Promise.all([several.system.stop(), single.system.stop()]);
  const table = pairTable(`${title}: ${run.threads} threads / 1`, pairs);
  return {
    table: `${table}\n\nThe largest node after the load: ${memoryMB.join(' / ')} MB`,
    figures: { pairs, memoryMB },
  };
}

/** Returns the function that measures a round. */
async function warmUp(
  side: Side,
  { work, clientsFactor }: Case,
  isWarm: boolean,
  run: Run,
): Promise<() => Promise<Capacity>> {
  const { system, gateways } = side;
  const loads = gateways.map((gateway) => {
    const target = { ...system, endpoints: async () => gateway };
    return workLoad(work, clientsFactor, target, run.newDirectory(), run.teardown).load;
  });
  const loadAll = (seconds: number) => Promise.all(loads.map((load) => load(seconds)));
  await loadAll(run.warmUpSeconds * (isWarm ? 1 : side.threads * gateways.length));
  await untilRest(system, 0);
  return async () => {
    const before = threadsOf(system);
    const results = await loadAll(run.seconds);
    const threads = threadsOf(system);
    await untilRest(system, 0);
    return capacityOf(results, threads, growth(before, threads, 'cpuMicros'));
  };
}

async function besideEtcd(run: Run): Promise<Result> {
  const directory = run.newDirectory();
  const etcd = await startPeer(true, directory, run.teardown, undefined);
  if (typeof etcd === 'string') return { table: etcd, figures: { skipped: etcd } };
  const variables = variablesFor(THREADS_BESIDE_ETCD);
  const ours = await startKvstoreCluster(directory, run.teardown, { layout: 'nodes', variables });
  const chosen = worksNamed('graphql-range', 'grpc-range');
  // Both systems warm up at once, so each has half of the time.
  const warmUpSeconds = 2 * THREADS_BESIDE_ETCD * run.warmUpSeconds;
  const options = { ...run, warmUpSeconds, works: chosen, counts: false };
  const runs = await runPairs([ours, etcd], options, directory, run.teardown);
  const figures = chosen.map((work) => {
    const { sides, ratio } = summarize(work, runs);
    const both = [...sides.values()];
    const perSecond = both.map((side) => side.perSecond);
    return { work: work.name, perSecond, ratio, errors: both.map((side) => side.errors) };
  });
  const table = markdownTable(
    [
      `three nodes: ${THREADS_BESIDE_ETCD} threads / etcd`,
      'requests a second',
      'ratio (min–max)',
      'errors',
    ],
    figures.map(({ work, perSecond, ratio, errors }) => [
      `\`${work}\``,
      perSecond.join(' / '),
      ratioCell(ratio),
      errors.join(' / '),
    ]),
  );
  return { table, figures };
}

/** The nodes of all rounds idle together, and share the pages of their program evenly. */
async function idleMemory(run: Run): Promise<Result> {
  const nodes: (readonly [KvstoreNode, KvstoreNode])[] = [];
  while (nodes.length < run.rounds) {
    nodes.push([await startNode(run.threads, run), await startNode(1, run)]);
  }
  await sleep(run.idleSeconds * 1_000);
  const addedMB = nodes.map(
    ([several, single]) => largestProcessMB(several) - largestProcessMB(single),
  );
  await Promise.all(nodes.flat().map((node) => node.stop()));
  const added = median(addedMB);
  const table = markdownTable(
    ['idle node', 'MB'],
    [
      [`${run.threads} threads add`, cell(added)],
      [`each of these ${run.threads} beside the main thread`, cell(added / run.threads, 1)],
      ['each step of `gateway_threads` above 1', cell(added / (run.threads - 1), 1)],
    ],
  );
  return { table, figures: { addedMB } };
}

function startNode(threads: number, { newDirectory, teardown }: Run): Promise<KvstoreNode> {
  return startKvstoreNode(newDirectory(), undefined, teardown, variablesFor(threads));
}

/** An older base does not know the option. */
function variablesFor(threads: number): Record<string, string> {
  return threads === 1 ? {} : { KVSTORE_GATEWAY_THREADS: String(threads) };
}

function largestProcessMB(system: System): number {
  return Math.max(...proportionalMemory(system.processes()).map(({ megabytes }) => megabytes));
}

function worksNamed(...names: readonly string[]): readonly Work[] {
  return names.flatMap((name) => works.filter((work) => work.name === name));
}
