/**
 * Keeps the large values of a scan out of the block cache. The comparison of replicas reads every stored
 * value once, and would otherwise fill the cache with the chunks of uploads. Small blocks are still cached,
 * because a scan reads one of a value file once for each value in it.
 */
import type { KeyValue } from './scan.ts';
import type { ByteBoundedCache } from './segment/byte-bounded-cache.ts';

const BLOCK_BYTES_MAX = 128 * 1024;

export function* withoutLargeBlocks(
  pairs: Generator<KeyValue>,
  cache: Pick<ByteBoundedCache<unknown>, 'valueBytesMax'>,
): Generator<KeyValue> {
  const limited = <Result>(read: () => Result): Result => {
    cache.valueBytesMax = BLOCK_BYTES_MAX;
    try {
      return read();
    } finally {
      cache.valueBytesMax = Infinity;
    }
  };
  try {
    for (;;) {
      const next = limited(() => pairs.next());
      if (next.done === true) return;
      const pair = next.value;
      yield {
        key: pair.key,
        // A value in a file of its own is read only now.
        get value() {
          return limited(() => pair.value);
        },
      };
    }
  } finally {
    pairs.return(undefined);
  }
}
