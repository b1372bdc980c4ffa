/**
 * Time and memory of requests that read many keys, on one node, at a tenth of `--keys` and at all of them,
 * and how long a GET takes meanwhile.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { memory } from './measure/process-usage.ts';
import { settle } from './measure/settle.ts';
import { median, round } from './measure/statistics.ts';
import { parseOptions, positiveInteger, profileDirectory } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress } from './report/table.ts';
import { startKvstoreNode } from './systems/kvstore-node.ts';
import { Teardown } from './teardown.ts';

const PROBE_EVERY_MS = 5;
const PROBED_KEY = 'probe';

export interface Workload {
  /** Grows the store from `before` keys to `keys` keys, ready for scans. */
  prepare(url: string, keys: number, before: number): Promise<void>;
  /** The smaller size can still be scanned in the full store, where it is no longer in the memtable. */
  readonly keepsSmall?: boolean;
  /** Each scan returns the number of keys that it has counted. */
  readonly scans: Readonly<Record<string, (kv: KvClient, keys: number) => Promise<number>>>;
}

export async function benchScans(
  benchmark: string,
  args: readonly string[],
  workload: Workload,
): Promise<unknown> {
  const given = parseOptions(args, {
    keys: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '3' },
    'cpu-prof': { type: 'string' },
  });
  const most = positiveInteger('keys', given.keys, 8);
  const rounds = positiveInteger('rounds', given.rounds);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const node = await startKvstoreNode(directory, profileDirectory(given['cpu-prof']), teardown);
    const { http: url } = await node.endpoints();
    const kv = new KvClient(url, { timeout: '60s' });
    const pid = node.processes()[0]?.pid as number;
    await kv.put(PROBED_KEY, 'value');
    const results = [];
    let filled = 0;
    const small = Math.ceil(most / 10);
    for (const keys of [small, most]) {
      progress(`putting ${keys} keys`);
      await workload.prepare(url, keys, filled);
      filled = keys;
      await settle(node);
      for (const [name, scan] of Object.entries(workload.scans)) {
        results.push({ name, keys, ...(await measure(kv, pid, scan, keys, rounds)) });
        if (keys === small || workload.keepsSmall !== true) continue;
        const again = await measure(kv, pid, scan, small, rounds);
        results.push({ name: `${name}, in the full store`, keys: small, ...again });
      }
    }
    await node.stop();
    printTable(
      ['scan', 'keys', 'median ms', 'µs a key', 'MB before', 'MB at most', 'slowest GET ms'],
      results.map(({ name, ...figures }) => [
        name,
        ...Object.values(figures).map((it) => cell(it)),
      ]),
    );
    return { benchmark, machine: machine(directory), results };
  } finally {
    await teardown.run();
  }
}

/** Memory is the resident size of the node, with its caches. Throws unless every key was counted. */
async function measure(
  kv: KvClient,
  pid: number,
  scan: Workload['scans'][string],
  keys: number,
  rounds: number,
) {
  const beforeMB = memory(pid).residentMB;
  let [mostMB, slowestGetMs] = [beforeMB, 0];
  const times: number[] = [];
  const probing = (async () => {
    for (; times.length < rounds; await sleep(PROBE_EVERY_MS)) {
      const start = performance.now();
      await kv.get(PROBED_KEY);
      slowestGetMs = Math.max(slowestGetMs, round(performance.now() - start, 1));
      mostMB = Math.max(mostMB, memory(pid).residentMB);
    }
  })();
  // If the scan fails, probing continues until the node stops, and then rejects.
  probing.catch(() => undefined);
  while (times.length < rounds) {
    const start = performance.now();
    const counted = await scan(kv, keys);
    if (counted !== keys) throw new Error(`${counted} of ${keys} keys were counted`);
    times.push(performance.now() - start);
  }
  await probing;
  const medianMs = round(median(times), 1);
  const microsPerKey = round((1_000 * medianMs) / keys, 2);
  return { medianMs, microsPerKey, beforeMB, mostMB, slowestGetMs };
}
