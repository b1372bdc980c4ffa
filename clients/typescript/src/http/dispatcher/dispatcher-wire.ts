/**
 * On Node.js, gives requests to undici's global dispatcher, as `fetch` does, but without the streams
 * and objects that take most of the CPU time of `fetch` (ADR 47). What is rare stays with `fetch`:
 * streamed answers, redirects, and headers that `fetch` interprets.
 *
 * The field `browser` of package.json replaces this module with `no-dispatcher.ts` in a page's bundle.
 */
import type { Tracing } from '../tracing.ts';
import type { Wire, WireRequest } from '../wire.ts';
import { globalDispatcher, isFetchOfNode } from './node.ts';
import { Origin } from './origin.ts';

type Fields = WireRequest['headers'];

const DEFAULT_HEADERS: Fields = { accept: '*/*', 'accept-encoding': 'gzip', 'user-agent': 'node' };
/** `fetch` ignores, refuses or interprets these, or joins them with those of a call. */
const SPECIAL_NAME =
  /^(?:host|connection|content-.*|transfer-encoding|keep-alive|upgrade|expect|range|accept(?:-encoding)?)$/i;
const PLAIN_VALUE = /^[\x20-\x7e]*$/;
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

/** `byFetch` uses the global `fetch`. `headers` are those that the program adds to every request. */
export function preferDispatcher(byFetch: Wire, tracing: Tracing, headers: Fields): Wire {
  const fields = Object.entries(headers ?? {});
  const isPlain = fields.every(
    ([name, text]) => !SPECIAL_NAME.test(name) && PLAIN_VALUE.test(text),
  );
  if (!isPlain || !isFetchOfNode(globalThis.fetch) || tracing.wrapWire === undefined)
    return byFetch;
  const ownNames = new Set(fields.map(([name]) => name.toLowerCase()));
  const defaults = Object.entries(DEFAULT_HEADERS).filter(([name]) => !ownNames.has(name));
  const byDispatcher = tracing.wrapWire(dispatcherWire(byFetch, Object.fromEntries(defaults)));
  return (request, deadline) =>
    request.isStreamed === true ? byFetch(request, deadline) : byDispatcher(request, deadline);
}

function dispatcherWire(byFetch: Wire, defaults: Fields): Wire {
  const origins = new Map<string, Origin>();
  return (request, deadline) => {
    // Like `fetch`, look it up each time, because a program may set it after its first call.
    const dispatcher = globalDispatcher();
    if (dispatcher === undefined) return byFetch(request, deadline);
    const { baseUrl } = request;
    const origin = origins.get(baseUrl) ?? new Origin(baseUrl, defaults);
    origins.set(baseUrl, origin);
    return new Promise((resolve, reject) => {
      origin.send(dispatcher, request, deadline, {
        // A gateway never redirects, so the request has not been executed, and `fetch` can repeat it.
        onAnswer: (answer) =>
          resolve(REDIRECTS.has(answer.status) ? byFetch(request, deadline) : answer),
        onFailure: reject,
      });
    });
  };
}
