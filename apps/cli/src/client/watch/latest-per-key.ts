/**
 * Yields items in order. While the consumer is busy, only the newest pending item of each key is
 * kept. When the consumer stops, `source` is closed, which must end `items`.
 */
export async function* latestPerKey<Item>(
  items: AsyncIterable<Item>,
  keyOf: (item: Item) => string,
  source: { close(): void },
): AsyncGenerator<Item> {
  const pendingByKey = new Map<string, Item>();
  let wake: (() => void) | undefined;
  let ended: { readonly error?: unknown } | undefined;
  // Fills `pendingByKey` in the background. The loop below empties it, and then sleeps until `wake` is
  // called for a new item or for the end of the watch.
  const collect = async (): Promise<void> => {
    for await (const item of items) {
      // Delete first, so that the key moves to the end of the map and the items stay in order.
      pendingByKey.delete(keyOf(item));
      pendingByKey.set(keyOf(item), item);
      wake?.();
    }
  };
  const end = (outcome: { readonly error?: unknown }): void => {
    ended = outcome;
    wake?.();
  };
  collect().then(
    () => end({}),
    (error: unknown) => end({ error }),
  );
  try {
    for (;;) {
      const [first] = pendingByKey.values();
      if (first !== undefined) {
        pendingByKey.delete(keyOf(first));
        yield first;
      } else if (ended !== undefined) {
        if ('error' in ended) throw ended.error;
        return;
      } else await new Promise<void>((resolve) => (wake = resolve));
    }
  } finally {
    source.close();
  }
}
