import type { Answer, Fetch, FetchRequest } from './fetch.ts';
import type { Wire, WireRequest } from './wire.ts';

/** The other redirects may turn a write into a GET, whose success would count as that of the write. */
const REDIRECTS_THAT_KEEP_THE_METHOD: ReadonlySet<number> = new Set([307, 308]);

export function fetchWire(fetch: Fetch): Wire {
  return (request, deadline) =>
    new Promise((resolve, reject) => {
      const { signal } = deadline;
      // A program's own `fetch` may ignore the signal.
      deadline.onEnd = () => reject(signal.reason);
      send(fetch, request, signal).then(resolve, reject);
    });
}

async function send(
  fetch: Fetch,
  { method, baseUrl, path, headers, body, isStreamed }: WireRequest,
  signal: AbortSignal,
): Promise<Answer> {
  const request = {
    method,
    headers,
    signal,
    ...(body !== undefined && { body: body as Required<FetchRequest>['body'] }),
  };
  const url = baseUrl + path;
  let response = await fetch(url, method === 'GET' ? request : { ...request, redirect: 'manual' });
  if (REDIRECTS_THAT_KEEP_THE_METHOD.has(response.status)) {
    // Reading the body frees the connection.
    await response.text();
    response = await fetch(url, request);
  }
  const redirectedTo = response.redirected === true ? response.url : undefined;
  const head = { status: response.status, headers: response.headers, redirectedTo };
  return isStreamed === true && head.status < 300
    ? { ...head, text: '', body: response.body ?? null }
    : { ...head, text: await response.text() };
}
