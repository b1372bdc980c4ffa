/**
 * Decides a transaction without writes from one snapshot, instead of through the log. So a caller
 * who may only read cannot make the log and the backups grow.
 *
 * A linearizable query gives the snapshot: a revision and a log time. Every key is then read at
 * that revision, and counts as missing if it had expired by that time. The outcome is the one that
 * the state machine would give there, except that it holds no records, and that expired keys are
 * left for the store to remove. The idempotency key is not needed: a repeated read does no harm.
 *
 * Invariants
 *   1. All comparisons and gets see one state, which was current at some time during the call.
 *   2. The store was a primary before and after the snapshot was taken. Any other store may lag,
 *      and refuses the transaction, as its state machine would.
 */
import type { KvCluster, WriteResult } from '@kvstore/cluster-client';
import {
  comparisonHolds,
  type FailedCompare,
  failureOfRange,
  holdsByLength,
  type OperationResult,
  type Outcome,
  type RangeCondition,
  type WriteRequest,
} from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { fromSnapshot, mapInParts, type SnapshotReads } from './snapshot-reads.ts';

export type Transaction = Extract<WriteRequest, { readonly kind: 'transaction' }>;

const MISSING = { modRevision: 0 as Revision, version: 0 };

export function isReadOnlyTransaction(request: WriteRequest): request is Transaction {
  if (request.kind !== 'transaction') return false;
  return [request.success, request.failure].every((branch) =>
    branch.every(({ kind }) => kind === 'get'),
  );
}

/** `client` must make no access checks, because a comparison needs no permission to list. */
export function decideFromSnapshot(
  client: KvCluster,
  request: Transaction,
  timeoutMs: number,
): Promise<WriteResult> {
  return fromSnapshot(client, request.namespace, timeoutMs, async (reads) => ({
    kind: 'decided' as const,
    outcome: await decide(reads, request),
  }));
}

async function decide(reads: SnapshotReads, request: Transaction): Promise<Outcome> {
  const earlyRefusal = await reads.refusalByRole();
  if (earlyRefusal !== undefined) return earlyRefusal;
  const at = await reads.currentPoint();
  const lateRefusal = await reads.refusalByRole();
  if (lateRefusal !== undefined) return lateRefusal;
  const { ranges = [] } = request;
  const failedRanges = (await reads.summaries(ranges, at)).flatMap(
    (summary, place) =>
      failureOfRange(ranges[place] as RangeCondition, place, summary, at.revision) ?? [],
  );
  const verdicts = await mapInParts(
    request.compares,
    async (compare, index): Promise<FailedCompare[]> => {
      const entry = await reads.outline(compare.key, at);
      const needsValue = entry !== undefined && typeof compare.operand !== 'number';
      const verdict = holdsByLength(compare, entry?.chunks?.bytes);
      const value =
        needsValue && verdict === undefined ? await reads.comparedValue(compare, at) : undefined;
      if (verdict ?? comparisonHolds(compare, entry, () => value)) return [];
      const { modRevision, version } = entry ?? MISSING;
      return [{ place: ranges.length + index, modRevision, version }];
    },
  );
  const failed = [...failedRanges, ...verdicts.flat()];
  const succeeded = failed.length === 0;
  const gets = succeeded ? request.success : request.failure;
  const results = await mapInParts(gets, async ({ key }): Promise<OperationResult> => {
    const { modRevision } = (await reads.outline(key, at)) ?? MISSING;
    // The handler reads the value again, within the memory for answers.
    return { kind: 'got', modRevision, record: undefined };
  });
  return { kind: 'transaction', revision: at.revision, succeeded, failed, results };
}
