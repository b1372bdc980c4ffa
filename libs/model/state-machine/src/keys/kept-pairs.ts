/**
 * Lets tests compare replicas. Their stores can differ even at the same log index, because each may
 * have dropped different parts of the history below the watermark (the oldest readable revision).
 * `keptPairs` yields only the key-value pairs that every replica must have.
 *
 * Example: a key has versions at revisions 3, 7 and 12, and the watermark is 10. A read at 10 needs
 * version 7, so versions 12 and 7 are yielded. No read needs version 3.
 */
import { isSameUserKey, META_KEY, decodeChangeKey, revisionOf, Space } from './ordered-keys.ts';
import type { KeyValue, OrderedStore } from './ordered-store.ts';
import { isValueRecord } from '../records/stored-record.ts';
import { SystemState } from '../system-state.ts';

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
