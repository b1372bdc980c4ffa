/**
 * Checks the `KV-Store-Id` header, in which a client names the store that it expects, for hot
 * routes, ordinary routes and WebSockets. `StoreIdentity` decides whether the id matches.
 */
import type { IncomingMessage } from 'node:http';
import type { Failure } from '@kvstore/contract';
import type { HotRoutes } from '@kvstore/nest-kit';
import { STORE_ID_HEADER, type StoreIdentity } from '@kvstore/service';
import { HotExchange } from './keys/key-exchange.ts';
import { answerProblem } from './keys/key-replies.ts';

/**
 * A browser cannot add a header to a WebSocket request, so it offers a subprotocol instead: this
 * prefix, followed by the ids. The ids are separated by dots there, and by commas in the header.
 */
const SUBPROTOCOL_PREFIX = 'kvstore.store.';

export function withStoreCheck(routes: HotRoutes, store: StoreIdentity): HotRoutes {
  return {
    ...routes,
    fields: [...routes.fields, STORE_ID_HEADER],
    handler: (request) => {
      const refusal = store.refusalOf(request.field(STORE_ID_HEADER));
      if (refusal === undefined) routes.handler(request);
      else answerProblem(new HotExchange(request), refusal);
    },
  };
}

export function storeRefusalOf(
  { headers }: IncomingMessage,
  store: StoreIdentity,
): Failure | undefined {
  return store.refusalOf(headers[STORE_ID_HEADER]?.toString());
}

export function storeRefusalOfSocket(
  request: IncomingMessage,
  store: StoreIdentity,
): Failure | undefined {
  const offered = request.headers['sec-websocket-protocol']?.split(',').map((name) => name.trim());
  const expected = offered
    ?.find((name) => name.startsWith(SUBPROTOCOL_PREFIX))
    ?.slice(SUBPROTOCOL_PREFIX.length);
  return storeRefusalOf(request, store) ?? store.refusalOf(expected?.replaceAll('.', ','));
}

/** The extra headers of `/livez`, from which clients learn the store's ids before their first request. */
export function storeFields({ ownAndRelatedIds }: StoreIdentity): Readonly<Record<string, string>> {
  return {
    'cache-control': 'no-store',
    ...(ownAndRelatedIds !== undefined && { [STORE_ID_HEADER]: ownAndRelatedIds }),
  };
}
