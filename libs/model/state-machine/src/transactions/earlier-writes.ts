/** Finds the operations of a transaction whose key an earlier operation writes. */
import { compareBytes } from '@kvstore/std';

interface KeyedOperation {
  readonly kind: string;
  readonly key: Uint8Array;
}

/** Up to this many operations, comparing all pairs is faster than sorting. */
const PAIRWISE_MAX = 16;

/** Returns, for each operation, the index of the first earlier operation that writes the same key, or -1. */
export function earlierWrites(operations: readonly KeyedOperation[]): readonly number[] {
  if (operations.length > PAIRWISE_MAX) return bySorting(operations);
  return operations.map(({ key }, place) => {
    for (let before = 0; before < place; before++) {
      const other = operations[before] as KeyedOperation;
      if (other.kind !== 'get' && isSameKey(other.key, key)) return before;
    }
    return -1;
  });
}

/** The sort is stable, so the operations of one key stay in their order. */
function bySorting(operations: readonly KeyedOperation[]): readonly number[] {
  const earlier = operations.map(() => -1);
  const sorted = [...operations.entries()].sort((a, b) => compareBytes(a[1].key, b[1].key));
  let written: { readonly place: number; readonly key: Uint8Array } | undefined;
  for (const [place, { kind, key }] of sorted) {
    if (written !== undefined && isSameKey(written.key, key)) earlier[place] = written.place;
    else if (kind !== 'get') written = { place, key };
  }
  return earlier;
}

/** Compares backwards, because the keys of a transaction often share a prefix. */
function isSameKey(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let at = a.length - 1; at >= 0; at--) if (a[at] !== b[at]) return false;
  return true;
}
