import type { Fetch, FetchRequest } from './fetch.ts';
import type { Wire } from './wire.ts';

export function fetchWire(fetch: Fetch): Wire {
  return async ({ method, baseUrl, path, headers, body, isStreamed }, { signal }) => {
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
  };
}
