/**
 * Soak test: overwrites the same keys on one node at full speed, with two minutes of history, while
 * other clients read. Checks whether memory, file sizes and the read rate stay stable. Then
 * measures the startup time.
 */
import { spawn } from 'node:child_process';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { DataSet, type DataSetOptions } from './load/data-set.ts';
import { restCaller } from './load/calls.ts';
import type { SoakCount } from './load/soak-program.ts';
import { filesBelow } from './measure/disk-use.ts';
import { metricsOf } from './measure/metrics.ts';
import { memory } from './measure/process-usage.ts';
import { median, round, sum } from './measure/statistics.ts';
import { TREND_RULE, type Trend, trendOf } from './measure/trend.ts';
import { byteRange, parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { cell, printTable, progress, warn } from './report/table.ts';
import { type KvstoreNode, startKvstoreNode } from './systems/kvstore-node.ts';
import { Teardown } from './teardown.ts';

const PROGRAM = join(import.meta.dirname, 'load/soak-program.ts');
const HISTORY = { age_seconds: 120, revisions: 0 };
const READERS = 32;
const SAMPLE_MS = 10_000;
const SAMPLES_A_MINUTE = 6;
/** The first minutes are excluded from the trend, because caches are filling and history is still growing. */
const WARM_UP_MINUTES = 5;

interface Sample {
  readonly minute: number;
  readonly residentMB: number;
  readonly diskMB: number;
  /** File sizes by folder name. */
  readonly folderMB: Readonly<Record<string, number>>;
  readonly puts: number;
  readonly gets: number;
  readonly failed: number;
  readonly metrics: Readonly<Record<string, number>>;
}

export interface SoakOptions {
  readonly minutes: number;
  readonly clients: number;
  readonly data: DataSetOptions;
}

export function soakOptions(args: readonly string[]): SoakOptions {
  const given = parseOptions(args, {
    minutes: { type: 'string', default: '20' },
    clients: { type: 'string', default: '256' },
    keys: { type: 'string', default: '10000' },
    'value-bytes': { type: 'string', default: '128' },
  });
  return {
    minutes: positiveInteger('minutes', given.minutes),
    clients: positiveInteger('clients', given.clients),
    data: {
      keys: positiveInteger('keys', given.keys, 8),
      valueBytes: byteRange('value-bytes', given['value-bytes']),
    },
  };
}

export async function benchSoak(args: readonly string[]): Promise<unknown> {
  const options = soakOptions(args);
  await using teardown = new Teardown();
  const directory = teardown.temporaryDirectory();
  const node = await startKvstoreNode(directory, undefined, teardown);
  const { http } = await node.endpoints();
  await keepShortHistory(http);
  const writers = new SoakLoad([http, 'put', String(options.clients)], options.data, teardown);
  while (writers.count.answered < options.data.keys) await sleep(100);
  const readers = new SoakLoad([http, 'get', String(READERS)], options.data, teardown);
  const samples = await watchNode(node, directory, writers, readers, options.minutes);
  await Promise.all([writers.stop(), readers.stop()]);
  const trends = print(samples);
  const restart = await restartNode(node, directory, options.data, teardown);
  return {
    benchmark: 'soak',
    machine: machine(directory),
    ...options,
    ...restart,
    trends,
    samples,
  };
}

async function keepShortHistory(http: string): Promise<void> {
  const response = await fetch(`${http}/api/v1/admin/retention`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(HISTORY),
  });
  if (!response.ok) throw new Error(`retention: ${response.status} ${await response.text()}`);
}

/** Clients that run in a separate process. */
class SoakLoad {
  /** The latest count that the process has reported. */
  count: SoakCount = { answered: 0, failed: 0, atMs: 0 };
  #last: SoakCount = this.count;
  readonly #name: string;
  readonly #child: ReturnType<typeof spawn>;
  #isStopped = false;

  constructor(words: readonly string[], data: DataSetOptions, teardown: Teardown) {
    this.#name = words[1] ?? '';
    const args = [...process.execArgv, PROGRAM, ...words, JSON.stringify(data)];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    this.#child = child;
    teardown.add(() => this.stop());
    createInterface({ input: child.stdout }).on('line', (line) => {
      this.count = JSON.parse(line) as SoakCount;
    });
    child.once('exit', (code) => {
      if (!this.#isStopped) throw new Error(`the ${this.#name} load ended with ${code}`);
    });
  }

  /** Returns the rate and the failures since the last call. */
  read(): { readonly perSecond: number; readonly failed: number } {
    const { answered, failed, atMs } = this.#last;
    this.#last = this.count;
    const seconds = (this.count.atMs - atMs) / 1_000;
    return {
      perSecond: Math.round((this.count.answered - answered) / seconds),
      failed: this.count.failed - failed,
    };
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exited = new Promise((resolve) => this.#child.once('exit', resolve));
    this.#child.kill('SIGKILL');
    await exited;
  }
}

async function watchNode(
  node: KvstoreNode,
  directory: string,
  writers: SoakLoad,
  readers: SoakLoad,
  minutes: number,
): Promise<readonly Sample[]> {
  const samples: Sample[] = [];
  const [metricsUrl = ''] = node.metricsUrls();
  while (readers.count.answered === 0) await sleep(100);
  writers.read();
  readers.read();
  const begin = performance.now();
  for (let at = 1; at <= minutes * SAMPLES_A_MINUTE; at++) {
    await sleep(begin + at * SAMPLE_MS - performance.now());
    const [{ pid } = { pid: 0 }] = node.processes();
    const puts = writers.read();
    const gets = readers.read();
    const folderMB = megabytesByFolder(directory);
    const sample: Sample = {
      minute: round(at / SAMPLES_A_MINUTE),
      residentMB: memory(pid).residentMB,
      diskMB: sum(Object.values(folderMB)),
      folderMB,
      puts: puts.perSecond,
      gets: gets.perSecond,
      failed: puts.failed + gets.failed,
      metrics: metricsOf(await (await fetch(metricsUrl)).text(), 'kvstore_storage_'),
    };
    samples.push(sample);
    if (at % SAMPLES_A_MINUTE === 0) {
      const { minute, residentMB, diskMB } = sample;
      progress(`minute ${minute} of ${minutes}: ${residentMB} MB of memory, ${diskMB} MB of files`);
    }
  }
  return samples;
}

function megabytesByFolder(directory: string): Readonly<Record<string, number>> {
  const bytes: Record<string, number> = {};
  for (const file of filesBelow(directory)) {
    const folder = basename(dirname(file.path));
    bytes[folder] = (bytes[folder] ?? 0) + file.bytes;
  }
  return Object.fromEntries(
    Object.entries(bytes).map(([folder, size]) => [folder, Math.round(size / 1024 ** 2)]),
  );
}

/** Prints the samples, and returns their trends. */
function print(samples: readonly Sample[]): Readonly<Record<string, Trend | undefined>> {
  const folders = [...new Set(samples.flatMap(({ folderMB }) => Object.keys(folderMB)))].filter(
    (folder) => samples.some(({ folderMB }) => (folderMB[folder] ?? 0) > 0),
  );
  const columns: readonly (readonly [string, (sample: Sample) => number])[] = [
    ['memory MB', ({ residentMB }) => residentMB],
    ['files MB', ({ diskMB }) => diskMB],
    ...folders.map((name) => {
      return [`${name} MB`, ({ folderMB }: Sample) => folderMB[name] ?? 0] as const;
    }),
    ['segments', ({ metrics }) => metrics['kvstore_storage_segments'] ?? NaN],
    ['PUT/s', ({ puts }) => puts],
    ['GET/s', ({ gets }) => gets],
    ['failed', ({ failed }) => failed],
  ];
  const minutes = Array.from({ length: samples.length / SAMPLES_A_MINUTE }, (_, at) =>
    samples.slice(at * SAMPLES_A_MINUTE, (at + 1) * SAMPLES_A_MINUTE),
  );
  printTable(
    ['minute, medians', ...columns.map(([name]) => name)],
    minutes.map((minute, at) => [
      String(at + 1),
      ...columns.map(([, of]) => cell(median(minute.map(of)))),
    ]),
  );
  const later = samples.filter(({ minute }) => minute > WARM_UP_MINUTES);
  const trends = Object.fromEntries(
    columns
      .filter(([name]) => ['memory MB', 'files MB', 'GET/s'].includes(name))
      .map(([name, of]) => {
        return [name, trendOf(later.map((one) => ({ minute: one.minute, value: of(one) })))];
      }),
  );
  printTable(
    [`after minute ${WARM_UP_MINUTES}`, 'per minute', 'noise', 'mean', ''],
    Object.entries(trends).map(([name, trend]) => [
      name,
      cell(trend?.perMinute, 2),
      cell(trend?.noise, 1),
      cell(trend?.mean),
      trend === undefined ? 'too short' : trend.isTrend ? 'trend' : 'no trend',
    ]),
  );
  progress(TREND_RULE);
  const failed = sum(samples.map((sample) => sample.failed));
  if (failed > 0) warn(`${failed} calls failed`);
  return trends;
}

async function restartNode(
  node: KvstoreNode,
  directory: string,
  data: DataSetOptions,
  teardown: Teardown,
) {
  const key = new DataSet(data).key(0).toString();
  const stops = performance.now();
  await node.stop();
  const starts = performance.now();
  const again = await startKvstoreNode(directory, undefined, teardown);
  const caller = await restCaller(again, 1);
  await caller.call('get', key);
  const answeredAt = performance.now();
  caller.close();
  const restart = {
    stopMs: round(starts - stops, 0),
    firstReadMs: round(answeredAt - starts, 0),
  };
  progress(
    `stopped in ${restart.stopMs} ms; first read answered ${restart.firstReadMs} ms after the start`,
  );
  return restart;
}
