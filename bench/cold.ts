/**
 * Measures write latency while the leader reads from disk. The data is several times larger than
 * the block cache, and is read at random at full speed, and never from the page cache of the
 * kernel. Writes come at a fixed rate, so that memtables are flushed meanwhile.
 */
import { realClock, realTimers } from '@kvstore/testing';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { dropPageCache } from './engine/page-cache.ts';
import { restCaller, restSender } from './load/calls.ts';
import { fill } from './load/fill.ts';
import { runOpenLoop } from './load/open-loop.ts';
import { metricsOf } from './measure/metrics.ts';
import { round, tailOf } from './measure/statistics.ts';
import { layoutOption, parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress } from './report/table.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

const MIB = 1024 * 1024;
const VALUE_BYTES = 4_096;
/** The size of the data, as a multiple of the block cache. */
const EXCESS = 4;
const READERS = 32;
const DROP_MS = 2_000;

export async function benchCold(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    minutes: { type: 'string', default: '10' },
    mib: { type: 'string', default: '512' },
    rate: { type: 'string', default: '100' },
    layout: { type: 'string', default: 'nodes' },
  });
  const minutes = positiveInteger('minutes', given.minutes);
  const mib = positiveInteger('mib', given.mib);
  const rate = positiveInteger('rate', given.rate);
  const layout = layoutOption(given.layout);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const variables = {
      KVSTORE_BLOCK_CACHE_SIZE: String(Math.floor((mib * MIB) / EXCESS)),
      KVSTORE_MEMTABLE_SIZE: String(8 * MIB),
    };
    const system = await startKvstoreCluster(directory, teardown, { layout, variables });
    const values = Math.floor((mib * MIB) / VALUE_BYTES);
    progress(`${values} values of ${VALUE_BYTES} bytes`);
    await fill(system, values, VALUE_BYTES);
    const before = await termOf(system);
    const [reads, writes] = await Promise.all([
      readAll(system, values, minutes * 60),
      writesBeside(system, rate, minutes * 60),
      keepCold(join(directory, 'data'), minutes * 60),
    ]);
    const readsPerSecond = round(reads / (minutes * 60), 0);
    const elections = (await termOf(system)) - before;
    const report = { readsPerSecond, writes, elections };
    printTable(
      ['reads /s', 'writes', 'p50 ms', 'p99 ms', 'p99.9 ms', 'longest ms', 'failed', 'elections'],
      [[readsPerSecond, ...Object.values(writes), elections].map((each) => cell(each))],
    );
    const options = { layout, minutes, mib, rate, valueBytes: VALUE_BYTES };
    return { benchmark: 'cold', machine: machine(directory), ...options, ...report };
  } finally {
    await teardown.run();
  }
}

async function keepCold(directory: string, seconds: number): Promise<void> {
  const end = performance.now() + seconds * 1_000;
  while (performance.now() < end) await Promise.all([dropPageCache(directory), sleep(DROP_MS)]);
}

async function termOf(system: System): Promise<number> {
  const [url = ''] = system.metricsUrls();
  const page = await (await fetch(url)).text();
  return metricsOf(page, 'kvstore_raft_term')['kvstore_raft_term'] ?? NaN;
}

async function readAll(system: System, values: number, seconds: number): Promise<number> {
  const caller = await restCaller(system, READERS);
  const end = performance.now() + seconds * 1_000;
  let reads = 0;
  const reader = async (): Promise<void> => {
    while (performance.now() < end) {
      await caller.call('get', `filled/${Math.floor(Math.random() * values)}`);
      reads += 1;
    }
  };
  await Promise.all(Array.from({ length: READERS }, reader));
  caller.close();
  return reads;
}

async function writesBeside(system: System, rate: number, seconds: number) {
  const { send, close } = await restSender(system, READERS);
  let next = 0;
  const { latencyMs, failures } = await runOpenLoop({
    rate,
    seconds,
    clock: realClock,
    timers: realTimers,
    send: () => send(system.dialect.rest('put', `beside/${next++ % 1_000}`)),
  });
  close();
  const { p50, p99, p999 } = tailOf(latencyMs);
  const longest = latencyMs.reduce((most, each) => Math.max(most, each), 0);
  return {
    count: latencyMs.length,
    p50: round(p50),
    p99: round(p99),
    p999: round(p999),
    longest: round(longest),
    failed: failures.length,
  };
}
