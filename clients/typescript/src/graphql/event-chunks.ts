/**
 * A `fetch` that aligns body chunks with events. graphql-sse passes results on only when a chunk of
 * the body ends with an event. On a slow link hardly any chunk does, and a snapshot would look like
 * a dead connection until all of it has come.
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
  let end = chunk.length;
  while (end > 0 && !(chunk[end - 1] === LINE_FEED && chunk[end - 2] === LINE_FEED)) end--;
  if (end > 0) output.enqueue(chunk.subarray(0, end));
  if (end < chunk.length) output.enqueue(chunk.subarray(end));
}
