/**
 * Sends requests over a pool of sockets on Node.js, where `fetch` takes most of a call's CPU time
 * (ADR 47). What is rare stays with `fetch`: streamed answers, unusual headers, and the target of a
 * redirect.
 *
 * The field `browser` of package.json replaces this module with `no-sockets.ts` in a page's bundle.
 */
import type { Deadline } from '../deadline.ts';
import type { Answer } from '../fetch.ts';
import type { Tracing } from '../tracing.ts';
import type { Wire, WireRequest } from '../wire.ts';
import { bodyText } from './body-text.ts';
import { connectionTo } from './connection-pool.ts';
import { isBuiltinFetch, isDefaultRoute } from './default-route.ts';
import { redirectedRequest } from './redirect.ts';
import { type Address, addressOf, requestBytes } from './request-bytes.ts';
import type { ParsedResponse } from './response-parser.ts';

/** `byFetch` uses the global `fetch`. It is returned if that is not the one of Node.js. */
export function preferSockets(byFetch: Wire, tracing: Tracing): Wire {
  if (!isBuiltinFetch(globalThis.fetch) || tracing.wrapWire === undefined) return byFetch;
  const bySockets = tracing.wrapWire(socketWire(byFetch));
  return (request, deadline) =>
    request.isStreamed !== true && isDefaultRoute()
      ? bySockets(request, deadline)
      : byFetch(request, deadline);
}

function socketWire(byFetch: Wire): Wire {
  const addresses = new Map<string, Address>();
  return (request, deadline) => {
    let address = addresses.get(request.baseUrl);
    if (address === undefined)
      addresses.set(request.baseUrl, (address = addressOf(request.baseUrl)));
    const bytes = requestBytes(address, request);
    if (bytes === undefined) return byFetch(request, deadline);
    const connection = connectionTo(address.origin, request.isLongPoll === true);
    return new Promise((resolve, reject) => {
      deadline.onEnd = () =>
        connection.fail(new Error('the request was cancelled'), deadline.isOver);
      connection.send(bytes, {
        onFailure: reject,
        onResponse(response) {
          // The connection may now carry another request.
          deadline.onEnd = undefined;
          try {
            resolve(answerOf(response, request, deadline, byFetch));
          } catch (error) {
            reject(error);
          }
        },
      });
    });
  };
}

function answerOf(
  response: ParsedResponse,
  request: WireRequest,
  deadline: Deadline,
  byFetch: Wire,
): Answer | Promise<Answer> {
  const { head } = response;
  const next = redirectedRequest(request, head);
  if (next !== undefined) return byFetch(next, deadline);
  const text = bodyText(response);
  const withText = (whole: string): Answer => ({ status: head.status, headers: head, text: whole });
  return typeof text === 'string' ? withText(text) : text.then(withText);
}
