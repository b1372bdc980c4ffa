import type { Answer, Fetch, FetchRequest } from './fetch.ts';
import type { Wire, WireRequest } from './wire.ts';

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
  const response = await fetch(baseUrl + path, {
    method,
    headers,
    signal,
    ...(body !== undefined && { body: body as Required<FetchRequest>['body'] }),
  });
  const head = { status: response.status, headers: response.headers };
  return isStreamed === true && head.status < 400
    ? { ...head, text: '', body: response.body ?? null }
    : { ...head, text: await response.text() };
}
