/** Processes many keys concurrently, and yields the results in key order. */
import type { LiveKey } from '../scratch/live-keys.ts';

const KEYS_MAX = 256;
/**
 * Total size of the values in flight. A larger value is processed alone. The limit is this low
 * because a leader refuses writes above 4 MiB while its log starts a new file, and each refused
 * write would wait before its retry.
 */
const BYTES_MAX = 3 * 1024 * 1024;

interface Working<Result> {
  readonly bytes: number;
  readonly result: Promise<Result>;
}

/** After a failure no new work starts, and the generator rejects once all started work has settled. */
export async function* inOrder<Result>(
  keys: AsyncIterable<LiveKey>,
  work: (key: LiveKey) => Promise<Result>,
): AsyncGenerator<Result, void, undefined> {
  const working: Working<Result>[] = [];
  let bytes = 0;
  const first = async (): Promise<Result> => {
    const { result, bytes: own } = working[0] as Working<Result>;
    const done = await result;
    working.shift();
    bytes -= own;
    return done;
  };
  try {
    for await (const key of keys) {
      while (working.length >= KEYS_MAX || (working.length > 0 && bytes + key.bytes > BYTES_MAX)) {
        yield await first();
      }
      const result = work(key);
      // Why: the promise may reject before its turn to be awaited.
      result.catch(() => undefined);
      working.push({ bytes: key.bytes, result });
      bytes += key.bytes;
    }
    while (working.length > 0) yield await first();
  } finally {
    await Promise.allSettled(working.map(({ result }) => result));
  }
}
