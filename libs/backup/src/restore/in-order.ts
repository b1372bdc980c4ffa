/** Processes many keys concurrently, and yields the results in key order. */
import type { LiveKey } from '../scratch/live-keys.ts';

const KEYS_MAX = 256;
/**
 * The limit on the total size of the values in flight. A larger value is processed alone.
 *
 * The limit stays below 4 MiB, above which a leader refuses writes while its log starts a new file.
 * Each refused write would wait before its retry, and slow down the restore.
 */
const BYTES_MAX = 3 * 1024 * 1024;

interface Task<Result> {
  readonly bytes: number;
  readonly result: Promise<Result>;
}

/** After a failure no new work starts, and the generator rejects once all started work has settled. */
export async function* inOrder<Result>(
  keys: AsyncIterable<LiveKey>,
  work: (key: LiveKey) => Promise<Result>,
): AsyncGenerator<Result, void, undefined> {
  const inFlight: Task<Result>[] = [];
  let bytes = 0;
  const awaitOldest = async (): Promise<Result> => {
    const { result, bytes: taskBytes } = inFlight[0] as Task<Result>;
    const done = await result;
    inFlight.shift();
    bytes -= taskBytes;
    return done;
  };
  try {
    for await (const key of keys) {
      while (
        inFlight.length >= KEYS_MAX ||
        (inFlight.length > 0 && bytes + key.bytes > BYTES_MAX)
      ) {
        yield await awaitOldest();
      }
      const result = work(key);
      // Prevent an unhandled rejection: the promise may reject before its turn to be awaited.
      result.catch(() => undefined);
      inFlight.push({ bytes: key.bytes, result });
      bytes += key.bytes;
    }
    while (inFlight.length > 0) yield await awaitOldest();
  } finally {
    await Promise.allSettled(inFlight.map(({ result }) => result));
  }
}
