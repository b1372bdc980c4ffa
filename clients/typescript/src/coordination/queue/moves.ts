/** Moves several jobs in one transaction. */
import type { Compare, TransactionOperation } from '../../gen/operations.ts';
import { holdingComparison } from '../../keys/atomic.ts';
import { KvError } from '../../model/errors.ts';
import type { HostClient } from '../host.ts';
import type { Lock } from '../locks/lock.ts';
import type { Move, StoredJob } from './layout.ts';

/** A transaction has 512 operations. It takes two batches, with two operations for each job. */
export const BATCH_JOBS_MAX = 64;
const BATCH_BYTES = 65_536;

interface MoveResult {
  readonly revision: number;
  /** Set if nothing was moved: the keys that others have changed. */
  readonly stale?: ReadonlySet<string>;
}

/** The first moves that fit a batch. */
export function batchOf<Item extends { readonly job: StoredJob }>(moves: Iterable<Item>): Item[] {
  const batch: Item[] = [];
  let bytes = 0;
  for (const move of moves) {
    if (batch.length === BATCH_JOBS_MAX || bytes >= BATCH_BYTES) break;
    batch.push(move);
    bytes += move.job.bytes;
  }
  return batch;
}

/** Requires the worker's lock, so that no job enters the folder of a worker that counts as dead. */
export async function commitMoves(
  kv: HostClient,
  lock: Lock,
  moves: readonly Move[],
): Promise<MoveResult> {
  try {
    return await commitAsGiven(kv, lock, moves);
  } catch (error) {
    if (!KvError.is(error, 'QUOTA_EXCEEDED')) throw error;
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
): Promise<MoveResult> {
  const compare = [
    holdingComparison(lock),
    ...moves.map(({ job }): Compare => ({
      key: job.key,
      target: 'mod_revision',
      number: job.revision,
    })),
  ];
  const request = { compare, success: moves.flatMap(operationsOf) };
  const { signal } = lock.lease;
  const { succeeded, revision = 0 } = await kv.call('Transaction', request, { signal });
  if (succeeded === true) return { revision };
  // Revisions never repeat, so a later read still shows which comparisons have failed.
  const [held, ...entries] = await kv.getMany(
    compare.map(({ key }) => key),
    { signal },
  );
  if (held?.createRevision !== lock.revision) await lock.release();
  const stale = moves.filter(({ job }, i) => entries[i]?.revision !== job.revision);
  return { revision, stale: new Set(stale.map(({ job }) => job.key)) };
}

export function operationsOf({ job, writes }: Move): TransactionOperation[] {
  return [{ type: 'delete', key: job.key }, ...writes];
}
