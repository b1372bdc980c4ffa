/** The keys that `key` and `range_end` of a request name. */
import { Limits } from '@kvstore/contract';
import type { Span } from '@kvstore/state-machine';

export interface Bounds {
  readonly from: Uint8Array;
  /** Undefined: no end. */
  readonly to: Uint8Array | undefined;
}

const NO_END = new Uint8Array(0);
const ZERO = new Uint8Array(1);
/** A longer bound has the same keys on each side as its beginning of this length. */
const BOUND_BYTES_MAX = Limits.keyBytesMax + 1;

export function spanOf({ key, range_end: end }: { key: Uint8Array; range_end: Uint8Array }): Span {
  if (end.length === 0) return { key: cut(key), end: undefined };
  return { key: cut(key), end: end.length === 1 && end[0] === 0 ? NO_END : cut(end) };
}

export function boundsOf({ key, end }: Span): Bounds {
  if (end === undefined) return { from: key, to: Buffer.concat([key, ZERO]) };
  return { from: key, to: end.length === 0 ? undefined : end };
}

/** Whether no key can be in it. */
export function isEmptySpan({ key, end }: Span): boolean {
  if (end === undefined) return key.length > Limits.keyBytesMax;
  return end.length > 0 && Buffer.compare(key, end) >= 0;
}

export function isInSpan(key: Uint8Array, span: Span): boolean {
  const order = Buffer.compare(key, span.key);
  if (span.end === undefined) return order === 0;
  return order >= 0 && (span.end.length === 0 || Buffer.compare(key, span.end) < 0);
}

function cut(bound: Uint8Array): Uint8Array {
  return bound.length > BOUND_BYTES_MAX ? bound.subarray(0, BOUND_BYTES_MAX) : bound;
}
