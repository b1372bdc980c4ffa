/**
 * Evaluates a comparison of a nested transaction for one key. It differs from `comparisonHolds`
 * only in comparing leases by their wide (64-bit etcd) ids.
 */
import { type ComparedKey, satisfiesRelation, comparisonHolds } from '../keys/compare.ts';
import { wideLeaseId } from '../leases/wide-ids.ts';
import type { SpanCompare } from './branch.ts';

interface AliasedKey extends ComparedKey {
  /** The id that an etcd client has chosen for the key's lease. */
  readonly leaseAlias?: bigint | undefined;
}

/**
 * `subject` is undefined if the key does not exist. `valueOf` loads the key's value, of which only
 * the first `length` bytes are needed.
 */
export function spanCompareHolds(
  compare: SpanCompare,
  subject: AliasedKey | undefined,
  valueOf: (length: number) => Uint8Array,
): boolean {
  if (compare.target !== 'lease') return comparisonHolds(compare, subject, valueOf);
  const leaseId = subject === undefined ? 0n : wideLeaseId(subject);
  // Only the sign of the difference matters, so rounding it to a number is harmless.
  return satisfiesRelation(compare.relation, Number(leaseId - compare.operand));
}
