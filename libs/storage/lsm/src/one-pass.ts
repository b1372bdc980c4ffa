/**
 * Keeps a scan from filling the block cache. The background comparison of replicas reads every
 * stored value once. Caching all that would evict the blocks that clients read.
 *
 * The scan's blocks are still cached briefly. Otherwise a block of a value file would be reread for
 * every value that it holds.
 */
import type { KeyValue } from './scan.ts';
import type { ByteBoundedCache } from './segment/byte-bounded-cache.ts';

type Cache = Pick<ByteBoundedCache<unknown>, 'withTransientEntries'>;

/**
 * Yields `pairs`, caching their blocks only briefly. `pair.value` may be a getter that reads a
 * value file, so it is accessed inside `withTransientEntries` too.
 */
export function* inOnePass(pairs: Generator<KeyValue, unknown>, cache: Cache): Generator<KeyValue> {
  const read = (): KeyValue | undefined => {
    const { done, value: pair } = pairs.next();
    return done === true ? undefined : { key: pair.key, value: pair.value };
  };
  try {
    for (
      let pair = cache.withTransientEntries(read);
      pair !== undefined;
      pair = cache.withTransientEntries(read)
    ) {
      yield pair;
    }
  } finally {
    pairs.return(undefined);
  }
}
