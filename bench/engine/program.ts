/**
 * `node program.ts PLAN`: measures one store once, in a process of its own. PLAN is JSON; so are the figures, which are
 * the last line of its output.
 *
 * First all keys are put in random order. Then each is put again in another order, until the files
 * stop growing; so the reads run against a store in its steady state, and not one that was written
 * once.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createHistogram } from 'node:perf_hooks';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { diskTraffic, filesBelow } from '../measure/disk-use.ts';
import { memory } from '../measure/process-usage.ts';
import { sum } from '../measure/statistics.ts';
import { DataSet, type DataSetOptions, type Pair } from './data-set.ts';
import { type EngineFigures, hasSettled } from './figures.ts';
import { dropPageCache, syncFiles } from './page-cache.ts';
import { type Store, type StoreName, STORES } from './stores.ts';

export interface Plan {
  readonly system: StoreName;
  readonly directory: string;
  readonly data: DataSetOptions;
  readonly passes: number;
}

const BATCH = 100;
const HOT_KEYS = 1_000;
const READS_MAX = 100_000;
const SCANS = 1_000;
const SCAN_ENTRIES = 100;
const COLD_ROUNDS = 4;
const COLD_READS = 250;

const { system, directory, data: dataOptions, passes } = JSON.parse(process.argv[2] ?? '') as Plan;
const data = new DataSet(dataOptions);
/** Timer delays during writes, in µs. */
const lateMicros = createHistogram();
/** The current version of every key. */
let version = 0;

interface Put {
  /** Time per entry. Excludes generating the data, but includes the store's work between batches. */
  readonly micros: number;
  /** The total size of all keys and values. */
  readonly bytes: number;
}

async function putAll(store: Store, order: (at: number) => number): Promise<Put> {
  const begin = performance.now();
  let wokenAt = begin;
  const timer = setInterval(() => {
    const now = performance.now();
    lateMicros.record(Math.max(1, Math.round((now - wokenAt - 1) * 1_000)));
    wokenAt = now;
  }, 1);
  let makingMs = 0;
  let bytes = 0;
  for (let first = 0; first < data.keys; first += BATCH) {
    const makes = performance.now();
    const batch: Pair[] = [];
    for (let at = first; at < Math.min(first + BATCH, data.keys); at++) {
      const number = order(at);
      const pair = { key: data.key(number), value: data.value(number, version) };
      bytes += pair.key.length + pair.value.length;
      batch.push(pair);
    }
    makingMs += performance.now() - makes;
    await store.write(batch);
    await nextTurn();
  }
  clearInterval(timer);
  return { micros: ((performance.now() - begin - makingMs) * 1_000) / data.keys, bytes };
}

/** Returns µs per read. Checks every result, and compares one in a thousand byte by byte. */
async function getAll(
  store: Store,
  count: number,
  key: (number: number) => Buffer,
  pick: (at: number) => number,
  isThere = true,
): Promise<number> {
  let ms = 0;
  for (let first = 0; first < count; first += 1_000) {
    const numbers = Array.from({ length: Math.min(1_000, count - first) }, (_, i) =>
      pick(first + i),
    );
    const keys = numbers.map(key);
    const begin = performance.now();
    let found = 0;
    for (const each of keys) if (store.get(each) !== undefined) found += 1;
    ms += performance.now() - begin;
    if (found !== (isThere ? keys.length : 0)) throw new Error(`${system} found ${found} keys`);
    const [sample = 0] = numbers;
    const value = store.get(data.key(sample));
    if (value === undefined || !data.value(sample, version).equals(value)) {
      throw new Error(`${system} has another value of key ${sample}`);
    }
    await nextTurn();
  }
  return (ms * 1_000) / count;
}

const present = (number: number): Buffer => data.key(number);
const missing = (number: number): Buffer => data.missingKey(number);

/** Returns µs per entry. */
async function scanSome(store: Store): Promise<number> {
  const starts = Array.from({ length: SCANS }, (_, at) =>
    data.key(data.shuffled(at % data.keys, 3) % Math.max(1, data.keys - SCAN_ENTRIES)),
  );
  let entries = 0;
  const begin = performance.now();
  for (const start of starts) entries += await store.scan(start, SCAN_ENTRIES);
  return ((performance.now() - begin) * 1_000) / entries;
}

async function scanWhole(store: Store): Promise<number> {
  const begin = performance.now();
  const entries = await store.scan(data.key(0), Infinity);
  if (entries !== data.keys) throw new Error(`${system} has ${entries} entries`);
  return ((performance.now() - begin) * 1_000) / entries;
}

/** Waits until nothing is written or computed any more. */
async function untilQuiet(): Promise<void> {
  const WINDOW_MS = 300;
  for (let quiet = 0, waits = 0; quiet < 2 && waits < 1_000; waits++) {
    const before = diskTraffic().writtenBytes;
    const cpu = process.cpuUsage();
    await sleep(WINDOW_MS);
    const { user, system } = process.cpuUsage(cpu);
    const isQuiet = diskTraffic().writtenBytes === before && user + system < WINDOW_MS * 50;
    quiet = isQuiet ? quiet + 1 : 0;
  }
}

/** Reopens the store, so that all data is on disk and the store's caches are empty. */
async function reopen(store: Store, at: string): Promise<Store> {
  await store.close();
  syncFiles(at);
  const opened = await STORES[system].open(at);
  await untilQuiet();
  return opened;
}

function bytesOf(at: string): number {
  return sum(filesBelow(at).map(({ bytes }) => bytes));
}

function fresh(name: string): string {
  const path = join(directory, name);
  mkdirSync(path);
  return path;
}

/** Reads from the disk; the indexes and filters are in memory. */
async function getCold(opened: Store, at: string) {
  let store = opened;
  let micros = 0;
  let readBytes = 0;
  let answered = 0;
  let how = '';
  for (let round = 0; round < COLD_ROUNDS; round++) {
    store = await reopen(store, at);
    await getAll(store, 2_000, missing, (i) => Math.floor((i * data.keys) / 2_000), false);
    how = await dropPageCache(at);
    const pick = (i: number): number => data.shuffled((round * COLD_READS + i) % data.keys, 4);
    const before = diskTraffic().readBytes;
    micros += (await getAll(store, COLD_READS, present, pick)) / COLD_ROUNDS;
    readBytes += diskTraffic().readBytes - before;
    for (let i = 0; i < COLD_READS; i++) {
      answered += data.key(pick(i)).length + data.value(pick(i), version).length;
    }
  }
  return { store, micros, amplification: readBytes / answered, how };
}

async function measure(): Promise<EngineFigures> {
  const baseMB = memory(process.pid).residentMB;
  const at = fresh('random');
  let store = await STORES[system].open(at);
  const putRandom = await putAll(store, (i) => data.shuffled(i, 1));
  store = await reopen(store, at);

  const written = diskTraffic().writtenBytes;
  const overwrites: Put[] = [];
  const sizes = [bytesOf(at)];
  while (!hasSettled(sizes) && version < passes) {
    version += 1;
    overwrites.push(await putAll(store, (i) => data.shuffled(i, 1 + 10 * version)));
    store = await reopen(store, at);
    sizes.push(bytesOf(at));
  }
  const overwritten = sum(overwrites.map(({ bytes }) => bytes));
  const writeAmplification = (diskTraffic().writtenBytes - written) / overwritten;
  const spaceAmplification = Math.max(...sizes.slice(1)) / (overwritten / version);
  const statistics = store.statistics();

  const hot = (i: number): number => data.shuffled(i % Math.min(HOT_KEYS, data.keys), 2);
  await getAll(store, HOT_KEYS, present, hot);
  const getCached = await getAll(store, READS_MAX, present, hot);
  const any = (i: number): number => data.shuffled(i % data.keys, 5);
  const reads = Math.min(READS_MAX, data.keys);
  const getAny = await getAll(store, reads, present, any);
  const getMissing = await getAll(store, reads, missing, any, false);
  const scan100 = await scanSome(store);
  const scanAll = await scanWhole(store);
  const cold = await getCold(store, at);
  await cold.store.close();
  rmSync(at, { recursive: true });

  const ascending = fresh('ascending');
  store = await STORES[system].open(ascending);
  const putAscending = await putAll(store, (i) => i);
  await store.close();
  return {
    putRandom: putRandom.micros,
    putAscending: putAscending.micros,
    overwrite: sum(overwrites.map(({ micros }) => micros)) / version,
    getCached,
    getAny,
    getCold: cold.micros,
    getMissing,
    scan100,
    scanAll,
    loopDelay: lateMicros.percentile(99.9) / 1_000,
    writeAmplification,
    readAmplification: cold.amplification,
    spaceAmplification,
    peakMB: memory(process.pid).peakMB,
    baseMB,
    isSettled: hasSettled(sizes),
    sizes,
    cold: cold.how,
    statistics,
  };
}

const figures = await measure();
process.stdout.write(`\n${JSON.stringify(figures)}\n`, () => process.exit());
