/** Returns the jobs in `running/` that nobody runs to the front of the queue. */
import type { Lock } from '../locks/lock.ts';
import { FRONT_MS, type Move, type StoredJob } from './layout.ts';
import { batchOf, commitMoves } from './moves.ts';
import type { WorkContext } from './running-jobs.ts';

/**
 * These are the jobs of dead workers, and those that this worker has claimed without getting the
 * answer. `ownKeys` are the ones that it knows of. Returns how many it found.
 */
export async function recoverJobs(
  context: WorkContext,
  lock: Lock,
  ownKeys: ReadonlySet<string>,
): Promise<number> {
  const { host, layout } = context;
  const { kv } = host;
  const options = { signal: lock.lease.signal };
  const lockOf = (key: string): string => layout.workers + layout.workerOf(key);
  const isOwn = (key: string): boolean => lockOf(key) === lock.name && ownKeys.has(key);
  // The workers are read last. One that had a job before and is missing now can never return.
  const unknown: string[] = [];
  for await (const key of kv.keys(layout.running, options)) if (!isOwn(key)) unknown.push(key);
  if (unknown.length === 0) return 0;
  const others = new Set<string>();
  for await (const key of kv.keys(layout.workers, options)) if (key !== lock.name) others.add(key);
  const abandoned = unknown.filter((key) => !others.has(lockOf(key)));
  let moves = (await kv.getMany(abandoned, options))
    .flatMap((entry) => (entry ? layout.jobOf(entry, layout.running) : []))
    .map((job) =>
      lockOf(job.key) === lock.name ? layout.unclaim(job) : failAttempt(context, job),
    );
  while (moves.length > 0) {
    const batch = batchOf(moves);
    const { stale } = await commitMoves(kv, lock, batch);
    moves =
      stale === undefined
        ? moves.slice(batch.length)
        : moves.filter(({ job }) => !stale.has(job.key));
  }
  return abandoned.length;
}

/** The attempt counts, because the job may have killed its worker. */
function failAttempt({ layout, settings }: WorkContext, job: StoredJob): Move {
  if (job.cause === 'not-a-job') return layout.failure(job, { cause: job.cause }, undefined);
  const dueMs = job.record.attempts < settings.attempts ? FRONT_MS : undefined;
  return layout.failure(job, { cause: 'worker-died' }, dueMs);
}
