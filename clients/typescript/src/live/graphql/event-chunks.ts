/**
 * Wraps `fetch` so that chunks of the response body are split at the end of a server-sent event.
 *
 * graphql-sse passes results on only when a chunk ends exactly where an event ends, which is rare
 * on a slow link. Without the split, a large snapshot would deliver nothing until its end, and the
 * connection would look dead.
 */

const LINE_FEED = 0x0a;

export function withEventChunks(fetchFn: typeof fetch | undefined): typeof fetch {
  return async (url, init) => {
    const response = await (fetchFn ?? fetch)(url, init);
    // Some `fetch` libraries return a Node.js stream.
    if (!response.ok || !(response.body instanceof ReadableStream)) return response;
    const splitter = new TransformStream({ transform: splitAfterLastEvent });
    return new Response(response.body.pipeThrough(splitter), response);
  };
}

function splitAfterLastEvent(
  chunk: Uint8Array,
  output: TransformStreamDefaultController<Uint8Array>,
): void {
  // An event ends with two line feeds.
  let end = chunk.length;
  while (end > 0 && !(chunk[end - 1] === LINE_FEED && chunk[end - 2] === LINE_FEED)) end--;
  if (end > 0) output.enqueue(chunk.subarray(0, end));
  if (end < chunk.length) output.enqueue(chunk.subarray(end));
}
