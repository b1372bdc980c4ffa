/** The numbers of a queue, each set at one revision. */
import type { CallOptions, ReadOptions } from '../../model/options.ts';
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

export async function countJobs(
  { kv }: Host,
  folder: string,
  options?: CallOptions,
): Promise<JobCounts> {
  return (await readCounts(kv, new Layout(folder), wallClockMs(), options)).counts;
}

export async function readStats(
  { kv }: Host,
  folder: string,
  options?: CallOptions,
): Promise<QueueStats> {
  const layout = new Layout(folder);
  const nowMs = wallClockMs();
  const { counts, revision } = await readCounts(kv, layout, nowMs, options);
  if (revision === 0) return { ...counts, workers: 0, oldestDueMs: 0 };
  const at = { ...options, revision };
  const [workers, dueSinceMs] = await Promise.all([
    kv.count(layout.workers, at),
    counts.waiting === 0 ? nowMs : readDueSinceMs(kv, layout, at),
  ]);
  return { ...counts, workers, oldestDueMs: Math.max(nowMs - dueSinceMs, 0) };
}

async function readCounts(kv: HostClient, layout: Layout, nowMs: number, options?: CallOptions) {
  const request = { prefix: layout.dead, count_only: true };
  const { count: dead = 0, revision = 0 } = await kv.call('List', request, options);
  // A store that was never written has revision 0, which in a request means the newest one.
  if (revision === 0) return { revision, counts: { waiting: 0, delayed: 0, running: 0, dead } };
  const now = layout.waitingAt(nowMs + 1);
  const at = { ...options, revision };
  const [waiting, delayed, running] = await Promise.all([
    kv.count({ prefix: layout.waiting, end: now }, at),
    kv.count({ prefix: layout.waiting, start: now }, at),
    kv.count(layout.running, at),
  ]);
  return { revision, counts: { waiting, delayed, running, dead } };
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
