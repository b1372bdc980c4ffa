/**
 * Iterates over the key-value pairs that all replicas have in common at the same log index.
 * Replicas may have dropped different parts of the history below the watermark (the oldest readable
 * revision). From that history, only the values that were current at the watermark are certain to
 * be kept, because reads need nothing else.
 */
import { isSameUserKey, META_KEY, decodeChangeKey, revisionOf, Space } from './ordered-keys.ts';
import type { KeyValue, OrderedStore } from './ordered-store.ts';
import { isValueRecord } from './stored-record.ts';
import { SystemState } from './system-state.ts';

/** Yields the pairs in key order. Each pair is a view, valid until the next one is yielded. */
export function* keptPairs(store: OrderedStore): Iterable<KeyValue> {
  const { watermark } = SystemState.load(store);
  /**
   * The store key of the last version seen at or below the watermark. A key's versions come newest
   * first, so the first such version was current at the watermark. That version is yielded unless
   * it is a tombstone, and the older ones are skipped.
   */
  let lastOldKey: Uint8Array | undefined;
  // `META_KEY` is the store's first key. The first byte of a key names its space: system records,
  // versions of user keys, or the change log.
  for (const pair of store.scan({ from: META_KEY })) {
    const { key, value } = pair;
    if (key[0] === Space.versions && revisionOf(key) <= watermark) {
      const isSuperseded = lastOldKey !== undefined && isSameUserKey(lastOldKey, key);
      lastOldKey = key.slice();
      if (isSuperseded || !isValueRecord(value)) continue;
    }
    if (key[0] === Space.changes && decodeChangeKey(key).revision <= watermark) continue;
    yield pair;
  }
}
