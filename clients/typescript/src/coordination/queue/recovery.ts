/** Returns the jobs in `running/` that nobody runs to the front of the queue. */
import type { CallOptions } from '../../model/options.ts';
import { PAGE_MAX } from '../../model/page.ts';
import type { HostClient } from '../host.ts';
import type { Lock } from '../locks/lock.ts';
import { FRONT_MS, type Layout, type Move, type StoredJob } from './layout.ts';
import { batchOf, commitMoves, staleKeysOf } from './moves.ts';
import type { WorkContext } from './running-jobs.ts';

/**
 * These are the jobs of dead workers, and those in this worker's folder that it does not know: a claim
 * had no answer, or a restore has brought them. `ownKeys` are the ones that it knows. Returns how many
 * it found.
 */
export async function recoverJobs(
  context: WorkContext,
  lock: Lock,
  ownKeys: ReadonlySet<string>,
): Promise<number> {
  const { host, layout } = context;
  const { kv } = host;
  const options = { signal: lock.lease.signal };
  const keys = await keysOfNoOtherWorker(kv, layout, lock.name, options);
  const abandoned = keys.filter((key) => !(layout.lockOf(key) === lock.name && ownKeys.has(key)));
  if (abandoned.length === 0) return 0;
  let moves = (await kv.getMany(abandoned, options))
    .flatMap((entry) => (entry ? layout.jobOf(entry, layout.running) : []))
    .map((job) =>
      layout.lockOf(job.key) === lock.name ? layout.unclaim(job) : failAttempt(context, job),
    );
  while (moves.length > 0 && !context.stopping.aborted) {
    const batch = batchOf(moves);
    if ((await commitMoves(kv, lock, batch)) !== undefined) {
      moves = moves.slice(batch.length);
      continue;
    }
    const stale = await staleKeysOf(kv, lock, batch);
    moves = moves.filter(({ job }) => !stale.has(job.key));
  }
  return abandoned.length;
}

async function keysOfNoOtherWorker(
  kv: HostClient,
  layout: Layout,
  ownLock: string,
  options: CallOptions,
): Promise<string[]> {
  const { folders, keys } = await listFolder(kv, layout.running, options);
  // The workers are read last. One that had a job before and is missing now can never return.
  const others = new Set<string>();
  if (folders.some((folder) => layout.lockOf(folder) !== ownLock))
    for await (const key of kv.keys(layout.workers, options)) if (key !== ownLock) others.add(key);
  for (const folder of folders.filter((each) => !others.has(layout.lockOf(each))))
    for await (const key of kv.keys(folder, options)) keys.push(key);
  return keys;
}

/** The folders and the keys directly below `prefix`. */
async function listFolder(kv: HostClient, prefix: string, options: CallOptions) {
  const request = { prefix, delimiter: '/', keys_only: true, limit: PAGE_MAX };
  const [folders, keys] = [[] as string[], [] as string[]];
  let cursor: string | undefined;
  do {
    const page = await kv.call('List', { ...request, ...(cursor && { cursor }) }, options);
    folders.push(...(page.prefixes ?? []));
    keys.push(...(page.entries ?? []).map(({ key = '' }) => key));
    cursor = page.next_cursor;
  } while (cursor !== undefined);
  return { folders, keys };
}

/** The attempt counts, because the job may have killed its worker. */
function failAttempt({ layout, settings }: WorkContext, job: StoredJob): Move {
  if (job.cause === 'not-a-job') return layout.failure(job, { cause: job.cause }, undefined);
  const dueMs = job.record.attempts < settings.attempts ? FRONT_MS : undefined;
  return layout.failure(job, { cause: 'worker-died' }, dueMs);
}
