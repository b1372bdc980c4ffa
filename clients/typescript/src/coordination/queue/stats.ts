/** The numbers of a queue, each set at one revision. */
import type { CallOptions, ReadOptions } from '../../model/options.ts';
import type { KeyRange } from '../../model/range.ts';
import { wallClockMs } from '../../runtime/clock.ts';
import type { Host, HostClient } from '../host.ts';
import { FRONT_MS, Layout } from './layout.ts';

export interface JobCounts {
  readonly waiting: number;
  /** The jobs that wait for their delay, or for their next attempt. */
  readonly delayed: number;
  readonly running: number;
  readonly dead: number;
}

export interface QueueStats extends JobCounts {
  readonly workers: number;
  /** How long the oldest waiting job has been due. 0 if none is waiting. */
  readonly oldestDueMs: number;
}

/** Counting reads each key, so a long queue gets more than the client's timeout, up to the store's maximum. */
const COUNT_TIMEOUT = { factor: 6, msMax: 60_000 };

export async function countJobs(
  host: Host,
  folder: string,
  options?: CallOptions,
): Promise<JobCounts> {
  return (await readCounts(host, new Layout(folder), wallClockMs(), options)).counts;
}

export async function readStats(
  host: Host,
  folder: string,
  options?: CallOptions,
): Promise<QueueStats> {
  const layout = new Layout(folder);
  const nowMs = wallClockMs();
  const { counts, workers, revision } = await readCounts(host, layout, nowMs, options);
  const at = { ...options, revision };
  const dueSinceMs = counts.waiting === 0 ? nowMs : await readDueSinceMs(host.kv, layout, at);
  return { ...counts, workers, oldestDueMs: Math.max(nowMs - dueSinceMs, 0) };
}

async function readCounts(host: Host, layout: Layout, nowMs: number, options?: CallOptions) {
  const { kv, timeoutMs } = host;
  // This count is short, so a store that is down fails it within the usual timeout.
  const request = { prefix: layout.workers, count_only: true };
  const { count: workers = 0, revision = 0 } = await kv.call('List', request, options);
  const longerMs = Math.min(COUNT_TIMEOUT.factor * timeoutMs, COUNT_TIMEOUT.msMax);
  const timeout = options?.timeout ?? Math.max(timeoutMs, longerMs) / 1_000;
  // A store that was never written has revision 0, which in a request means the newest one.
  const count = async (range: KeyRange) =>
    revision === 0 ? 0 : kv.count(range, { ...options, timeout, revision });
  const now = layout.waitingAt(nowMs + 1);
  const [waiting, delayed, running, dead] = await Promise.all([
    count({ prefix: layout.waiting, end: now }),
    count({ prefix: layout.waiting, start: now }),
    count(layout.running),
    count(layout.dead),
  ]);
  return { revision, workers, counts: { waiting, delayed, running, dead } };
}

/** A job that has returned to the front has no time in its key, and is due since it was written. */
async function readDueSinceMs(kv: HostClient, layout: Layout, at: ReadOptions): Promise<number> {
  const [prefix, afterFront] = [layout.waiting, layout.waitingAt(FRONT_MS + 1)];
  const timesMs: number[] = [];
  for await (const entry of kv.list(
    { prefix, end: afterFront },
    { ...at, limit: 1, omitLarge: true },
  ))
    timesMs.push(entry.updatedAt?.getTime() ?? Infinity);
  for await (const key of kv.keys({ prefix, start: afterFront }, { ...at, limit: 1 }))
    timesMs.push(layout.listedJobOf(key, 0).timeMs || Infinity);
  return Math.min(...timesMs);
}
