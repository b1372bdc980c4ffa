/** Decides a comparison for one key. For a missing key all numbers are 0, and a comparison of its value never holds. */
import { compareBytes } from '@kvstore/std';
import { fits } from '../compare.ts';
import type { SpanCompare } from './branch.ts';
import { wideLeaseId } from '../wide-ids.ts';

interface Subject {
  readonly modRevision: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease?: number | undefined;
  readonly leaseAlias?: bigint | undefined;
}

const FIELDS = {
  version: 'version',
  'create-revision': 'createRevision',
  'mod-revision': 'modRevision',
} as const;

/**
 * `valueOf` is called only if the value of a key that exists is compared. Of a long value it may return
 * only the beginning, but at least `length` bytes.
 */
export function spanCompareHolds(
  compare: SpanCompare,
  subject: Subject | undefined,
  valueOf: (length: number) => Uint8Array,
): boolean {
  const { target, relation, operand } = compare;
  if (target === 'value') {
    // Why one more: the value must not look equal if it only begins with the operand.
    const value = subject && valueOf(operand.length + 1);
    return value !== undefined && fits(relation, compareBytes(value, operand));
  }
  if (target === 'lease') return fits(relation, Number(wideLeaseId(subject ?? {}) - operand));
  return fits(relation, (subject?.[FIELDS[target]] ?? 0) - operand);
}
