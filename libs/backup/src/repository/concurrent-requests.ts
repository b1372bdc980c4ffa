/**
 * Runs requests to a backup target concurrently, because an S3 request spends most of its time
 * waiting on the network.
 */

const CONCURRENCY = 16;

/**
 * Starts `work` for the items in order. After an error, starts no more and rejects once the calls
 * in flight have settled.
 */
export async function forEachConcurrently<Item>(
  items: readonly Item[],
  work: (item: Item) => Promise<void>,
): Promise<void> {
  const remaining = items.values();
  let isFailed = false;
  const worker = async (): Promise<void> => {
    for (const item of remaining) {
      if (isFailed) return;
      try {
        await work(item);
      } catch (error) {
        isFailed = true;
        throw error;
      }
    }
  };
  const results = await Promise.allSettled(Array.from({ length: CONCURRENCY }, worker));
  for (const each of results) if (each.status === 'rejected') throw each.reason;
}
