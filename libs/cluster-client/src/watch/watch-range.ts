/** Which keys a watcher hears of: one, those with a prefix, or those between two. Each in one namespace. */
import type { ChangePosition, ChangesQuery } from '@kvstore/state-machine';
import { prefixEnd } from '@kvstore/std';

export type WatchRange = { readonly namespace: string } & (
  | { readonly kind: 'key'; readonly key: Uint8Array }
  /** Empty: every key. */
  | { readonly kind: 'prefix'; readonly prefix: Uint8Array }
  /** From the first one on, before the last one; undefined: to the end. */
  | { readonly kind: 'range'; readonly from: Uint8Array; readonly to: Uint8Array | undefined }
);

const ANSWER_BYTES_MAX = 256 * 1024;

export function boundsOf(range: WatchRange): Pick<ChangesQuery, 'namespace' | 'from' | 'to'> {
  const { namespace } = range;
  switch (range.kind) {
    case 'key': {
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

export function changesQuery(range: WatchRange, at: ChangePosition | undefined): ChangesQuery {
  return { kind: 'changes', ...boundsOf(range), at, bytesMax: ANSWER_BYTES_MAX };
}

/** Equal for ranges with the same keys. The length says where the first bound ends. */
export function rangeName(range: WatchRange): string {
  const { namespace, from, to } = boundsOf(range);
  return `${namespace}:${from.length}:${mapKeyOf(from)}${to === undefined ? '' : `:${mapKeyOf(to)}`}`;
}

export function mapKeyOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}
