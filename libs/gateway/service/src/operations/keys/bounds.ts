/** The range of keys that a write names. */
import { refuse } from '@kvstore/contract';
import { compareBytes, prefixEnd } from '@kvstore/std';
import { bytesOf } from '../fields.ts';

/** An empty field sets no bound. */
type RangeFields = Readonly<Record<'prefix' | 'start' | 'end', string>>;

/** Intersects the keys that have the prefix with `[start, end)`. Throws `FailureException`. */
export function boundsOf({ prefix, start, end }: RangeFields): {
  readonly from: Uint8Array;
  readonly to: Uint8Array | undefined;
} {
  const prefixBytes = bytesOf(prefix);
  const startBytes = bytesOf(start);
  const endBytes = end === '' ? undefined : bytesOf(end);
  const from = compareBytes(prefixBytes, startBytes) < 0 ? startBytes : prefixBytes;
  const to = earlierEnd(prefixEnd(prefixBytes, prefixBytes.length), endBytes);
  if (to !== undefined && compareBytes(from, to) >= 0) {
    refuse('The range is empty: its start must be before its end.');
  }
  return { from, to };
}

/** An undefined end is unbounded. */
function earlierEnd(a: Uint8Array | undefined, b: Uint8Array | undefined): Uint8Array | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return compareBytes(a, b) < 0 ? a : b;
}
