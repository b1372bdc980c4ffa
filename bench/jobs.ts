/**
 * The client's queue beside that of the last release and beside BullMQ: empty jobs a second, the delay
 * from add to start, and what a slow worker downloads.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { releasedClient } from '../test/releases/fixtures.ts';
import { measureDownloads } from './jobs/downloads.ts';
import { type JobFigures, tableOf, writeJobPage } from './jobs/page.ts';
import { type JobQueue, type QueueSystem, startBullMq, startOurs } from './jobs/queues.ts';
import { median, round } from './measure/statistics.ts';
import { parseOptions, positiveInteger } from './options.ts';
import { machine } from './report/machine.ts';
import { describeCommit } from './report/pages.ts';
import { progress } from './report/table.ts';
import { Teardown } from './teardown.ts';

interface Load {
  readonly workers: number;
  readonly concurrency: number;
  readonly backlog: number;
}

const DATA = { to: 'ada@example.com', text: 'x'.repeat(100) };
const BATCH_JOBS = 1_000;
/** Several times the 1,024 jobs that 16 workers claim in advance, and that a round does not count. */
const ROUND_JOBS_MAX = 5_000;
const WARM_UP_ROUNDS = 2;
const DELAY_SAMPLES = 50;
const IDLE_MS = 10;

const LOADS: readonly Load[] = [
  { workers: 1, concurrency: 1, backlog: 1_000 },
  { workers: 1, concurrency: 16, backlog: 1_000 },
  { workers: 1, concurrency: 16, backlog: 100_000 },
  { workers: 2, concurrency: 8, backlog: 1_000 },
  { workers: 16, concurrency: 1, backlog: 1_000 },
  { workers: 16, concurrency: 1, backlog: 10_000 },
];

const WORKS = [
  ...LOADS.map((load) => ({
    title: `jobs a second, ${load.workers} × ${load.concurrency}, backlog ${load.backlog.toLocaleString('en-US')}`,
    standingJobs: load.backlog - roundJobsOf(load),
    measure: (queue: JobQueue) => rateOf(queue, load),
  })),
  { title: 'add to start, ms', standingJobs: 0, measure: delayMsOf },
];

export async function benchJobs(args: readonly string[]): Promise<JobFigures> {
  const given = parseOptions(args, {
    rounds: { type: 'string', default: '5' },
    publish: { type: 'boolean', default: false },
  });
  const rounds = positiveInteger('rounds', given.rounds, 3);
  const commit = describeCommit();
  await using teardown = new Teardown();
  const clients = {
    KVStore: KvClient,
    'its last release': releasedClient().KvClient,
  };
  const systems = [...(await startOurs(clients, teardown)), await startBullMq(teardown)];
  const results = await compare(systems, WARM_UP_ROUNDS + rounds);
  progress('a slow worker');
  const figures = {
    benchmark: 'jobs',
    commit,
    rounds,
    machine: machine(teardown.temporaryDirectory()),
    titles: systems.map(({ title }) => title),
    results: [...results, ...(await measureDownloads(systems))],
  };
  process.stderr.write(`${tableOf(figures)}\n`);
  if (given.publish) writeJobPage(figures);
  return figures;
}

/** Each round has every work on every system, so that a drift of the machine affects all alike. */
async function compare(systems: readonly QueueSystem[], rounds: number) {
  const rows = WORKS.map((work) => ({
    work,
    sides: systems.map((system) => ({
      work,
      queue: system.open(randomUUID()),
      samples: [] as number[],
    })),
  }));
  const sides = rows.flatMap((row) => row.sides);
  for (const { work, queue } of sides) await fill(queue, work.standingJobs);
  for (let n = 1; n <= rounds; n++) {
    progress(`round ${n} of ${rounds}`);
    for (const { work, queue, samples } of sides) samples.push(await work.measure(queue));
  }
  for (const { queue } of sides) await queue.close();
  return rows.map((row) => ({
    work: row.work.title,
    medians: row.sides.map(({ samples }) => round(median(samples.slice(WARM_UP_ROUNDS)))),
  }));
}

async function fill(queue: JobQueue, jobs: number): Promise<void> {
  for (let added = 0; added < jobs; added += BATCH_JOBS)
    await queue.add(Array.from({ length: BATCH_JOBS }, () => DATA));
}

function roundJobsOf({ backlog }: Load): number {
  return Math.min(backlog, ROUND_JOBS_MAX);
}

/** Measures from the start of the first job to that of the last. */
async function rateOf(queue: JobQueue, load: Load): Promise<number> {
  const { workers, concurrency } = load;
  const jobs = roundJobsOf(load);
  await fill(queue, jobs);
  const elapsedMs = Promise.withResolvers<number>();
  let started = 0;
  let beganMs = 0;
  const onJob = (): void => {
    if (++started === 1) beganMs = performance.now();
    if (started === jobs) elapsedMs.resolve(performance.now() - beganMs);
  };
  const stops = await Promise.all(
    Array.from({ length: workers }, () => queue.work(concurrency, onJob)),
  );
  const seconds = (await elapsedMs.promise) / 1_000;
  await Promise.all(stops.map((stop) => stop()));
  return jobs / seconds;
}

async function delayMsOf(queue: JobQueue): Promise<number> {
  let start = Promise.withResolvers<number>();
  const stop = await queue.work(1, () => start.resolve(performance.now()));
  const delays = [];
  while (delays.length < DELAY_SAMPLES) {
    await sleep(IDLE_MS);
    start = Promise.withResolvers();
    const addedMs = performance.now();
    await queue.add([DATA]);
    delays.push((await start.promise) - addedMs);
  }
  await stop();
  return median(delays);
}
