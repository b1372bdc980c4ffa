/**
 * Transactions and batches as hot routes of `HttpApp`. They are decoded, run and encoded as by
 * `declaredRoute`, without Nest and Fastify.
 */
import { jsonParts, operationOf, type Route } from '@kvstore/api';
import { type HotRoutes, REQUEST_ID_HEADER } from '@kvstore/nest-kit';
import type { Calls, Endpoint, InputOf } from '@kvstore/service';
import { requireJson } from '../accept.ts';
import { HotExchange } from '../keys/key-exchange.ts';
import { answerProblem } from '../keys/key-replies.ts';
import { joinInTurns } from './join-in-turns.ts';
import { hotRequestDecoder } from './request.ts';

const OPERATIONS = ['Transaction', 'BatchPut', 'BatchGet', 'BatchDelete'] as const;
const JSON_LINES = 'content-type: application/json\r\ncache-control: no-store\r\n';

/** `others` have no POST. */
export function withJsonRoutes(others: HotRoutes, calls: Calls): HotRoutes {
  const endpoints = new Map(OPERATIONS.map((name) => hotRoute(calls, name)));
  return {
    ...others,
    methods: { ...others.methods, POST: { body: true, prefix: '/api/v1/' } },
    serves: (target, head) =>
      head.method === 'POST' ? endpoints.has(pathOf(target)) : others.serves(target, head),
    handler: (request) => {
      if (request.method !== 'POST') return others.handler(request);
      void endpoints.get(pathOf(request.target))?.(new HotExchange(request));
    },
  };
}

function hotRoute<Name extends (typeof OPERATIONS)[number]>(
  calls: Calls,
  name: Name,
): readonly [path: string, Endpoint<HotExchange>] {
  const { request, reply, routes } = operationOf(name);
  const route = routes[0] as Route;
  const decode = hotRequestDecoder<InputOf<Name>>(request, route);
  const endpoint = calls.endpoint('rest', name, {
    decode(exchange: HotExchange) {
      requireJson(exchange.field('accept'));
      return decode(exchange);
    },
    async encode(exchange, output) {
      const document = await joinInTurns(jsonParts<unknown>(reply, output));
      const lines = `kv-revision: ${output.revision}\r\n${REQUEST_ID_HEADER}: ${exchange.requestId}\r\n`;
      exchange.respond(200, JSON_LINES + lines, document);
    },
    fail: answerProblem,
  });
  return [route.path, endpoint];
}

function pathOf(target: string): string {
  const question = target.indexOf('?');
  return question === -1 ? target : target.slice(0, question);
}
