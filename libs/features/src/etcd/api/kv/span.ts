/**
 * Key spans, as given by etcd's `key` and `range_end`. In a `Span`, an undefined `end` means the
 * single key. An empty `end` means no upper bound, which etcd writes as one zero byte.
 */
import { NestedLimits, type Span } from '@kvstore/state-machine';
import { compareBytes } from '@kvstore/std';

export const NO_BYTES: Uint8Array = new Uint8Array(0);

export function spanOf({ key, range_end: end }: Record<'key' | 'range_end', Uint8Array>): Span {
  if (end.length === 0) return { key: truncateBound(key), end: undefined };
  return {
    key: truncateBound(key),
    end: end.length === 1 && end[0] === 0 ? NO_BYTES : truncateBound(end),
  };
}

export function contains({ key: from, end }: Span, key: Uint8Array): boolean {
  const order = compareBytes(key, from);
  if (end === undefined) return order === 0;
  return order >= 0 && (end.length === 0 || compareBytes(key, end) < 0);
}

/** Whether two spans share a key. An empty range may give a false positive. */
export function overlap(a: Span, b: Span): boolean {
  return contains(a, b.key) || contains(b, a.key);
}

export function byKey(a: Pick<Span, 'key'>, b: Pick<Span, 'key'>): number {
  return compareBytes(a.key, b.key);
}

/** Shortens a bound that is longer than any key. This does not change which keys it covers. */
function truncateBound(bound: Uint8Array): Uint8Array {
  const { boundBytesMax } = NestedLimits;
  return bound.length > boundBytesMax ? bound.subarray(0, boundBytesMax) : bound;
}
