/** Processes many items concurrently, and yields the results in the order of the items. */

const ITEMS_MAX = 256;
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
export async function* inOrder<Item, Result>(
  items: AsyncIterable<Item>,
  bytesOf: (item: Item) => number,
  work: (item: Item) => Promise<Result>,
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
    for await (const item of items) {
      const itemBytes = bytesOf(item);
      while (
        inFlight.length >= ITEMS_MAX ||
        (inFlight.length > 0 && bytes + itemBytes > BYTES_MAX)
      ) {
        yield await awaitOldest();
      }
      const result = work(item);
      // Prevent an unhandled rejection: the promise may reject before its turn to be awaited.
      result.catch(() => undefined);
      inFlight.push({ bytes: itemBytes, result });
      bytes += itemBytes;
    }
    while (inFlight.length > 0) yield await awaitOldest();
  } finally {
    await Promise.allSettled(inFlight.map(({ result }) => result));
  }
}
