/** Moves several jobs in one transaction. */
import type { Compare, TransactionOperation } from '../../gen/operations.ts';
import { holdingComparison } from '../../keys/atomic.ts';
import { isStoreFull, KvError } from '../../model/errors.ts';
import type { HostClient } from '../host.ts';
import type { Lock } from '../locks/lock.ts';
import type { Move, StoredJob } from './layout.ts';

/** A transaction takes two batches, with up to three operations for each job. */
export const BATCH_JOBS_MAX = 64;
const BATCH_BYTES = 65_536;

/** The first moves that fit a batch. Two jobs with one id do not, because they may write the same key. */
export function batchOf<Item extends { readonly job: StoredJob }>(moves: Iterable<Item>): Item[] {
  const batch = new Map<string, Item>();
  let bytes = 0;
  for (const move of moves) {
    if (batch.size === BATCH_JOBS_MAX || bytes >= BATCH_BYTES || batch.has(move.job.id)) break;
    batch.set(move.job.id, move);
    bytes += move.job.bytes;
  }
  return [...batch.values()];
}

/**
 * Returns the revision of the commit, or undefined if others have changed a job first. Requires the
 * worker's lock, so that no job enters the folder of a worker that counts as dead.
 */
export async function commitMoves(
  kv: HostClient,
  lock: Lock,
  moves: readonly Move[],
): Promise<number | undefined> {
  try {
    return await commitAsGiven(kv, lock, moves);
  } catch (error) {
    if (!KvError.is(error, 'QUOTA_EXCEEDED') && !isStoreFull(error)) throw error;
    const compact = moves.map(({ job, writes, compactWrites = writes }) => ({
      job,
      writes: compactWrites,
    }));
    return commitAsGiven(kv, lock, compact);
  }
}

async function commitAsGiven(
  kv: HostClient,
  lock: Lock,
  moves: readonly Move[],
): Promise<number | undefined> {
  const compare = [
    holdingComparison(lock),
    ...moves.map(({ job }): Compare => ({
      key: job.key,
      target: 'mod_revision',
      number: job.revision,
    })),
  ];
  const failure = [{ type: 'get', key: lock.name } as const];
  const request = { compare, success: moves.flatMap(operationsOf), failure };
  const { signal } = lock.lease;
  const { succeeded, revision = 0, results } = await kv.call('Transaction', request, { signal });
  if (succeeded === true) return revision;
  if (results?.[0]?.entry?.create_revision !== lock.revision) await lock.release();
  return undefined;
}

/** The jobs for which a commit has failed. Revisions never repeat, so a later read still shows them. */
export async function staleKeysOf(
  kv: HostClient,
  lock: Lock,
  moves: readonly Move[],
): Promise<ReadonlySet<string>> {
  const keys = moves.map(({ job }) => job.key);
  const entries = await kv.getMany(keys, { omitLarge: true, signal: lock.lease.signal });
  return new Set(keys.filter((_key, i) => entries[i]?.revision !== moves[i]?.job.revision));
}

export function operationsOf({ job, writes }: Move): TransactionOperation[] {
  return [{ type: 'delete', key: job.key }, ...writes];
}
