/** Hashes the ordered data that every replica must store identically at the same index. */
import { keptPairs, type OrderedStore } from '@kvstore/state-machine';
import { xxh32 } from '@kvstore/std';

export function hashOf(store: OrderedStore): string {
  let hash = 0;
  let pairs = 0;
  for (const { key, value } of keptPairs(store)) {
    hash = xxh32(value, xxh32(key, hash));
    pairs += 1;
  }
  return `${pairs}:${hash.toString(16)}`;
}
