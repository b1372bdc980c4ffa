/**
 * Prefetches the next part while the reader processes the current one, at the cost of one more part
 * in memory.
 */
export async function* readAhead(
  parts: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  const source = parts[Symbol.asyncIterator]();
  let next = source.next();
  try {
    for (;;) {
      const current = await next;
      if (current.done === true) return;
      next = source.next();
      // Why: the prefetch may reject before it is awaited.
      next.catch(() => undefined);
      yield current.value;
    }
  } finally {
    await next.catch(() => undefined);
    await source.return?.();
  }
}
