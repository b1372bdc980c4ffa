/**
 * Keeps a scan from filling the block cache. The comparison of replicas reads every stored value once, and would
 * otherwise fill the cache with history that no client reads, and evict what clients do read.
 *
 * The scan's blocks are still cached transiently, because a scan reads a block of a value file once
 * for each value in it.
 */
import type { KeyValue } from './scan.ts';
import type { ByteBoundedCache } from './segment/byte-bounded-cache.ts';

type Cache = Pick<ByteBoundedCache<unknown>, 'transiently'>;

/** Values in a value file are read eagerly. */
export function* inOnePass(pairs: Generator<KeyValue, unknown>, cache: Cache): Generator<KeyValue> {
  const read = (): KeyValue | undefined => {
    const { done, value: pair } = pairs.next();
    return done === true ? undefined : { key: pair.key, value: pair.value };
  };
  try {
    for (let pair = cache.transiently(read); pair !== undefined; pair = cache.transiently(read)) {
      yield pair;
    }
  } finally {
    pairs.return(undefined);
  }
}
