/**
 * Serves transactions, batches, listings and index queries as hot routes of `HttpApp`: a fast path
 * that bypasses Nest and Fastify. Requests are decoded, run and encoded just as in `declaredRoute`
 * and `listRoute`.
 */
import { operationOf, type Route } from '@kvstore/api';
import type { HotRoutes } from '@kvstore/nest-kit';
import type { Calls, Endpoint, InputOf } from '@kvstore/service';
import { requireJson } from '../accept.ts';
import { HotExchange } from '../keys/key-exchange.ts';
import { answerProblem } from '../keys/key-replies.ts';
import { wantsStream } from './list-route.ts';
import { hotRequestDecoder } from './request.ts';
import { replySender } from './send-reply.ts';

const OPERATIONS = ['Transaction', 'BatchPut', 'BatchGet', 'BatchDelete'] as const;
const LIST = operationOf('List').routes[0] as Route;
const INDEX_ROUTE = '/api/v1/indexes/:name';
/**
 * Matches the URL of an index query. A percent-encoded index name does not match, and is left to
 * Fastify's router.
 */
const INDEX_TARGET = /^\/api\/v1\/indexes\/([a-z0-9][a-z0-9._-]{0,62})(?:\?|$)/;

/**
 * Adds the JSON routes to the hot routes `others`. The two must not overlap: `others` must have no
 * POST routes, and `others.prefix` must not match the listing's path, `/api/v1/keys`.
 */
export function withJsonRoutes(others: HotRoutes, calls: Calls): HotRoutes {
  const postRoutes = new Map(
    OPERATIONS.map((name) => [(operationOf(name).routes[0] as Route).path, hotRoute(calls, name)]),
  );
  const listEndpoint = hotRoute(calls, 'List');
  const indexEndpoint = hotRoute(calls, 'IndexQuery', (target) => ({
    name: INDEX_TARGET.exec(target)?.[1],
  }));
  return {
    ...others,
    // A method's own prefix overrides `others.prefix`. The prefix is only a first filter, after
    // which `serves` decides.
    methods: {
      ...others.methods,
      GET: { body: false, prefix: '/api/v1/' },
      POST: { body: true, prefix: '/api/v1/' },
    },
    serves: (target, head) => {
      if (head.method === 'POST') return postRoutes.has(pathOf(target));
      if (target.startsWith(others.prefix)) return others.serves(target, head);
      if (INDEX_TARGET.test(target)) return true;
      return pathOf(target) === LIST.path && !wantsStream(head.field('accept'));
    },
    // Gets only the requests that `serves` has accepted, so the last case is the listing.
    handler: (request) => {
      const { method, target } = request;
      const postEndpoint = method === 'POST' ? postRoutes.get(pathOf(target)) : undefined;
      if (postEndpoint !== undefined)
        calls.serve(postEndpoint, new HotExchange(request, pathOf(target)));
      else if (target.startsWith(others.prefix)) others.handler(request);
      else if (INDEX_TARGET.test(target))
        calls.serve(indexEndpoint, new HotExchange(request, INDEX_ROUTE));
      else calls.serve(listEndpoint, new HotExchange(request, LIST.path));
    },
  };
}

function hotRoute<Name extends (typeof OPERATIONS)[number] | 'List' | 'IndexQuery'>(
  calls: Calls,
  name: Name,
  pathValues?: (target: string) => object,
): Endpoint<HotExchange> {
  const { request, routes } = operationOf(name);
  const decode = hotRequestDecoder<InputOf<Name>>(request, routes[0] as Route);
  const send = replySender(name, routes[0] as Route);
  return calls.endpoint('rest', name, {
    decode(exchange: HotExchange) {
      requireJson(exchange.field('accept'));
      return Object.assign(decode(exchange), pathValues?.(exchange.target));
    },
    encode: (exchange, output, _input, context) =>
      send(exchange, output, context, exchange.valueForm),
    fail: answerProblem,
  });
}

function pathOf(target: string): string {
  const question = target.indexOf('?');
  return question === -1 ? target : target.slice(0, question);
}
