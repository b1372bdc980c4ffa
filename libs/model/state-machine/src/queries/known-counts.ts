/**
 * Counts the current keys of whole namespaces without visiting all of them. `SystemState` keeps the
 * total over all namespaces. Most stores have at most one large namespace. The small namespaces are
 * counted key by key, and subtracting their counts from the total gives the count of the large one.
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import type { TrackedStore } from '../dead-ranges/tracked-store.ts';
import {
  decodeIdentity,
  identityOf,
  namespaceEnd,
  namespacePrefix,
  RESERVED_START,
  userKeyLength,
  userKeyOf,
  VERSIONS_START,
} from '../keys/ordered-keys.ts';
import { readValueLength } from '../records/stored-record.ts';
import { KeyWalk } from './key-walk.ts';
import { mayHaveExpiredKeys, type ReadPoint, type QueryableState } from './read-point.ts';
import { Slice } from './slice.ts';

export type NamespaceCount = ValueOf<typeof NAMESPACE_COUNT>;
export const NAMESPACE_COUNT = struct({
  name: Field.text8,
  keys: Field.u64,
  /** The total size of the keys and values. */
  bytes: Field.u64,
});

/** A namespace is small if it has at most this many stored versions of keys, including old versions. */
const SMALL_VERSIONS_MAX = 1_000;
const NAMESPACES_MAX = 100;

/**
 * Returns the counts of the namespaces that have live keys, in order. Returns undefined if the
 * shortcut does not apply: two namespaces are large, there are more than `NAMESPACES_MAX`, or keys
 * may have expired.
 */
export function countsFromTotals(
  source: QueryableState,
  isTimeUp: () => boolean,
): readonly NamespaceCount[] | undefined {
  // The total includes expired keys until they are removed, so it cannot be used while there may be
  // any.
  if (mayHaveExpiredKeys(source)) return undefined;
  const { store, state } = source;
  const counts: NamespaceCount[] = [];
  let largeNamespace: string | undefined;
  // Start with the store's totals. What remains after the loop belongs to the large namespace.
  let { keys: keysLeft, bytes: bytesLeft } = state;
  let from = VERSIONS_START;
  for (let name = namespaceAt(store, from); name !== undefined; name = namespaceAt(store, from)) {
    if (counts.length === NAMESPACES_MAX) return undefined;
    // The budget of this slice is enough to count a small namespace to its end.
    const slice = new Slice(isTimeUp, SMALL_VERSIONS_MAX);
    const { count, resumeAt } = countFrom(store, name, from, state, slice);
    const isSmall = resumeAt === undefined;
    if (isSmall) {
      keysLeft -= count.keys;
      bytesLeft -= count.bytes;
    } else {
      if (largeNamespace !== undefined) return undefined;
      // Its count is partial, and is replaced after the loop.
      largeNamespace = name;
    }
    counts.push(count);
    from = namespaceEnd(name);
  }
  const all = counts.map((count) =>
    count.name === largeNamespace ? { name: count.name, keys: keysLeft, bytes: bytesLeft } : count,
  );
  return all.filter((count) => count.keys > 0);
}

/**
 * Counts the keys of a namespace starting at `from`, which is a version key: the key under which
 * the store keeps one version of a user's key. If the work budget of `slice` runs out first,
 * `resumeAt` is the user key at which counting must continue.
 */
export function countFrom(
  store: TrackedStore,
  name: string,
  from: Uint8Array,
  at: ReadPoint,
  slice: Slice,
): { readonly count: NamespaceCount; readonly resumeAt: Uint8Array | undefined } {
  const keyOffset = namespacePrefix(name).length;
  const bounds = { from, to: namespaceEnd(name), reverse: false };
  const walk = new KeyWalk(store, bounds, at, slice);
  let keys = 0;
  let bytes = 0;
  try {
    while (walk.nextLive()) {
      keys += 1;
      bytes += userKeyLength(walk.key, walk.keyLength, keyOffset);
      bytes += readValueLength(walk.headBytes, walk.recordOffset);
    }
    // `nextVersionKey` is undefined if the walk has reached the end of the namespace.
    const { nextVersionKey } = walk;
    const resumeAt = nextVersionKey && userKeyOf(nextVersionKey, keyOffset);
    return { count: { name, keys, bytes }, resumeAt };
  } finally {
    walk.close();
  }
}

/** The namespace of the first version at or after `from`. Reserved namespaces are ignored. */
export function namespaceAt(store: TrackedStore, from: Uint8Array): string | undefined {
  for (const { key } of store.scan({ from, to: RESERVED_START })) {
    return decodeIdentity(identityOf(key)).namespace;
  }
  return undefined;
}
