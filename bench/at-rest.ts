/**
 * Reads data at rest: one node beside one etcd member, each with its default memory, and restarted
 * after it was filled. Their files are still in the kernel's page cache.
 */
import { join } from 'node:path';
import { anyFreePorts } from '../apps/supervisor/src/cluster/port-plan.ts';
import { Documents, FIRST_RANGE_KEYS, READS, type ReadName } from './at-rest/documents.ts';
import { checkReceived } from './load/calls.ts';
import type { Load } from './load/load.ts';
import { requireTools } from './load/tool.ts';
import { REST_CONNECTIONS } from './load/works.ts';
import { runWrk, wrkScriptOf } from './load/wrk.ts';
import { measure, type Measurement, untilRest } from './measure/measurement.ts';
import { proportionalMemory } from './measure/process-usage.ts';
import { median, sum } from './measure/statistics.ts';
import { totalOf } from './measure/threads.ts';
import { UsageError } from './options.ts';
import type { PairsOptions } from './pairs.ts';
import { type AtRestFigures, atRestTable } from './report/at-rest.ts';
import { ratioOf } from './report/pair-summary.ts';
import { progress } from './report/table.ts';
import { etcdDialect } from './systems/etcd-dialect.ts';
import { findEtcd, singleEtcdSystem } from './systems/etcd.ts';
import { kvstoreDialect } from './systems/kvstore-dialect.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

export interface AtRestOptions extends Pick<PairsOptions, 'seconds' | 'rounds' | 'warmUpSeconds'> {
  readonly megabytes: number;
  readonly cpuProfiles?: string | undefined;
}

interface Store extends System {
  /** Where it serves etcd's JSON API. */
  readonly etcdUrl: string;
  stop(): Promise<unknown>;
}

export async function measureAtRest(options: AtRestOptions): Promise<AtRestFigures> {
  requireTools(['wrk']);
  await using teardown = new Teardown();
  const directory = teardown.temporaryDirectory();
  const documents = new Documents(options.megabytes);
  const stores: Store[] = [];
  const firstRangeMs: number[] = [];
  for (const start of starters(documents, options, directory, teardown)) {
    const filled = await start();
    progress(`${filled.name}: putting ${documents.count} documents`);
    await documents.fill(filled);
    await untilRest(filled, 0);
    await filled.stop();
    const store = await start();
    firstRangeMs.push(await documents.timeFirstRange(store.etcdUrl));
    progress(
      `${store.name}: the first range of ${FIRST_RANGE_KEYS} took ${firstRangeMs.at(-1)} ms`,
    );
    stores.push(store);
  }
  const rows = [];
  for (const read of Object.keys(READS) as ReadName[]) {
    const loads = stores.map((store) => loadOf(read, store, documents, directory, teardown));
    for (const store of stores) await documents.checkSample(store, read);
    rows.push(rowOf(read, await runRounds(stores, loads, options)));
  }
  const memoryMB = stores.map((store) =>
    sum(proportionalMemory(store.processes()).map(({ megabytes }) => megabytes)),
  );
  const figures = { documents: documents.count, rows, firstRangeMs, memoryMB };
  process.stderr.write(`\n${atRestTable(figures)}\n\n`);
  return figures;
}

/** Ours, then etcd. Each function starts its store on the same directory every time. */
function starters(
  { values }: Documents,
  { cpuProfiles }: AtRestOptions,
  directory: string,
  teardown: Teardown,
): readonly (() => Promise<Store>)[] {
  const etcd = findEtcd();
  if (etcd === undefined) throw new UsageError('--at-rest compares with etcd: set ETCD_BIN');
  const startOurs = async (): Promise<Store> => {
    const [port] = await anyFreePorts(1);
    const settings = { KVSTORE_ETCD_PORT: String(port), KVSTORE_ETCD_NAMESPACE: 'default' };
    const node = await startKvstoreNode(
      join(directory, 'kvstore'),
      cpuProfiles,
      teardown,
      settings,
    );
    return { ...node, dialect: kvstoreDialect(values), etcdUrl: `http://127.0.0.1:${port}` };
  };
  const startPeer = async (): Promise<Store> => {
    const member = await singleEtcdSystem(etcd, directory, teardown);
    return { ...member, dialect: etcdDialect(values), etcdUrl: (await member.endpoints()).http };
  };
  return [startOurs, startPeer];
}

function loadOf(
  read: ReadName,
  store: Store,
  documents: Documents,
  directory: string,
  teardown: Teardown,
): Load {
  const script = wrkScriptOf(join(directory, `${store.name}-${read}`), [
    documents.requests(store.dialect, read),
  ]);
  const { operation, hasValues } = READS[read];
  return async (seconds) => {
    const { http: url } = await store.endpoints();
    const result = await runWrk({ script, url, connections: REST_CONNECTIONS, seconds }, teardown);
    return checkReceived([operation], hasValues ? documents.values.bytes : 0, result);
  };
}

/** Returns the rounds of each store. Their order alternates between rounds. */
async function runRounds(stores: readonly Store[], loads: readonly Load[], options: AtRestOptions) {
  const sides = stores.map((store, at) => ({
    store,
    load: loads[at] as Load,
    rounds: [] as Measurement[],
  }));
  const surroundings = { known: () => stores.flatMap((one) => one.processes()), idlePercent: 0 };
  for (const { load } of sides) await load(options.warmUpSeconds);
  for (let number = 0; number < options.rounds; number++) {
    for (const { store, load, rounds } of number % 2 === 0 ? sides : sides.toReversed()) {
      const measured = await measure(store, load, options.seconds, surroundings);
      progress(`${store.name}: ${Math.round(measured.perSecond)}/s, ${measured.errors} errors`);
      rounds.push(measured);
    }
  }
  return sides.map(({ rounds }) => rounds);
}

function rowOf(read: ReadName, sides: readonly Measurement[][]): AtRestFigures['rows'][number] {
  const [ours = [], peer = []] = sides.map((rounds) => rounds.map(({ perSecond }) => perSecond));
  return {
    work: read,
    perSecond: [median(ours), median(peer)],
    ratio: ratioOf(ours, peer),
    cpuMicros: sides.map((rounds) => median(rounds.map(({ cpuMicros }) => totalOf(cpuMicros)))),
    errors: sides.map((rounds) => sum(rounds.map(({ errors }) => errors))),
  };
}
