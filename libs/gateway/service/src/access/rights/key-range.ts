import { prefixEnd } from '@kvstore/std';

/** A range of keys in byte order. `to` is exclusive, and undefined means no upper bound. */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array | undefined;
}

const FIRST = new Uint8Array(0);
export const ALL_KEYS: KeyRange = { from: FIRST, to: undefined };

export function onlyKey(key: Uint8Array): KeyRange {
  // In byte order, the next possible key is this one followed by a zero byte.
  return { from: key, to: Buffer.concat([key, Buffer.of(0)]) };
}

export function keysWithPrefix(prefix: Uint8Array): KeyRange {
  return { from: prefix, to: prefixEnd(prefix, prefix.length) };
}

/** The intersection of two ranges, or undefined if it is empty. */
export function common(one: KeyRange, other: KeyRange): KeyRange | undefined {
  const from = Buffer.compare(one.from, other.from) > 0 ? one.from : other.from;
  const to = isAtOrBefore(one.to, other.to) ? one.to : other.to;
  return to !== undefined && Buffer.compare(from, to) >= 0 ? undefined : { from, to };
}

export function covers(whole: KeyRange, part: KeyRange): boolean {
  return Buffer.compare(whole.from, part.from) <= 0 && isAtOrBefore(part.to, whole.to);
}

function isAtOrBefore(end: Uint8Array | undefined, other: Uint8Array | undefined): boolean {
  if (other === undefined) return true;
  return end !== undefined && Buffer.compare(end, other) <= 0;
}
