/** The keys that a watch covers within one namespace: a single key, a prefix or a range. */
import type { ChangePosition, ChangesQuery } from '@kvstore/state-machine';
import { prefixEnd } from '@kvstore/std';
import type { IndexMatch } from './live/index-match.ts';

export type WatchRange = { readonly namespace: string } & (
  | { readonly kind: 'key'; readonly key: Uint8Array }
  /** An empty prefix selects every key. With `match`, the watch is a live query over these keys. */
  | { readonly kind: 'prefix'; readonly prefix: Uint8Array; readonly match?: IndexMatch }
  /** `from` is inclusive and `to` is exclusive. An undefined `to` means no upper bound. */
  | { readonly kind: 'range'; readonly from: Uint8Array; readonly to: Uint8Array | undefined }
);

/** The query by which a watcher that is behind reads the changes that it has missed. */
export type WatcherQuery = ChangesQuery & { readonly match?: IndexMatch | undefined };

const ANSWER_BYTES_MAX = 256 * 1024;
/**
 * V8 keeps typed arrays up to this size on its heap. Reading the `buffer` of such an array moves it
 * off the heap, which is slow, so `mapKeyOf` avoids that.
 */
const ON_HEAP_BYTES_MAX = 64;

export function boundsOf(range: WatchRange): Pick<ChangesQuery, 'namespace' | 'from' | 'to'> {
  const { namespace } = range;
  switch (range.kind) {
    case 'key': {
      // The key followed by a zero byte is the next possible key, so the bounds cover only this
      // key.
      const successor = new Uint8Array(range.key.length + 1);
      successor.set(range.key);
      return { namespace, from: range.key, to: successor };
    }
    case 'prefix':
      return { namespace, from: range.prefix, to: prefixEnd(range.prefix, range.prefix.length) };
    case 'range':
      return { namespace, from: range.from, to: range.to };
  }
}

export function matchOf(range: WatchRange): IndexMatch | undefined {
  return range.kind === 'prefix' ? range.match : undefined;
}

export function changesQuery(range: WatchRange, at: ChangePosition | undefined): WatcherQuery {
  return {
    kind: 'changes',
    ...boundsOf(range),
    at,
    bytesMax: ANSWER_BYTES_MAX,
    match: matchOf(range),
  };
}

/**
 * Returns a name that is equal for ranges with the same keys and filter. The name includes the
 * length of `from`, because keys may contain the separator.
 */
export function rangeName(range: WatchRange): string {
  const { namespace, from, to } = boundsOf(range);
  const keys = `${namespace}:${from.length}:${mapKeyOf(from)}${to === undefined ? '' : `:${mapKeyOf(to)}`}`;
  const match = matchOf(range);
  if (match === undefined) return keys;
  return JSON.stringify([
    keys,
    match.index.id,
    mapKeyOf(match.terms.from),
    mapKeyOf(match.terms.to),
  ]);
}

/** Converts bytes to a string with one character per byte, for use as the key of a `Map`. */
export function mapKeyOf(bytes: Uint8Array): string {
  if (bytes.length <= ON_HEAP_BYTES_MAX)
    return Reflect.apply(String.fromCharCode, undefined, bytes) as string;
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}
