/**
 * Puts an `Http1Edge`, our fast HTTP/1 server for the busiest ("hot") routes, in front of a
 * `node:http` server. Every connection starts at the edge, and is handed to the server at its first
 * request that is outside the hot routes, or that needs a check which only the server makes. The
 * `node:http` server still owns the only listening socket. It also counts all connections,
 * including those at the edge, and waits for them to close.
 */
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { Http1Edge, type Http1Options } from '@kvstore/http1';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { crashIfInvariant } from '@kvstore/std';
import { answerClientError } from './client-error.ts';
import { CorsPolicy, isWrite, SENDER_FIELDS } from './cross-origin.ts';
import type { HttpLimits } from './http-limits.ts';

/** The hot routes and their handler. The server handles all other HTTP. */
export type HotRoutes = Pick<
  Http1Options,
  'methods' | 'prefix' | 'fields' | 'serves' | 'servesBody' | 'handler'
>;

/** Call it once, before the server listens. */
export function serveHotRoutes(
  server: Server,
  routes: HotRoutes,
  log: EventLog,
  limits: HttpLimits,
  crossOrigin = new CorsPolicy([]),
): Http1Edge {
  // Save the server's own connection listeners. The edge replaces them below, and calls them when
  // it hands a socket over.
  const connectionListeners = server.listeners('connection');
  const checked = withWriteChecks(routes, crossOrigin);
  const served = crossOrigin.isOff ? checked : withCorsHeaders(checked, crossOrigin);
  const edge = new Http1Edge({
    ...served,
    handler: (request) => {
      try {
        served.handler(request);
      } catch (error) {
        crashIfInvariant(error);
        log.event('error', 'request failed', { err: error });
        request.socket.destroy();
      }
    },
    limits: {
      firstByteMsMax: limits.headersTimeoutMs,
      idleMsMax: limits.keepAliveTimeoutMs,
      tickMs: limits.timeoutCheckMs,
    },
    handOver: (socket) => {
      for (const each of connectionListeners) Reflect.apply(each, server, [socket]);
    },
    refuse: (code, socket) => answerClientError(Object.assign(new Error(code), { code }), socket),
  });
  server.removeAllListeners('connection');
  server.on('connection', (socket: Socket) => edge.accept(socket));
  return edge;
}

const PLAIN_MEDIA_TYPE = /^[a-z]+\/[a-z][a-z0-9.+-]*(; ?charset=[a-z0-9-]+)?$/i;

/**
 * Hands a write over to the `node:http` server if its origin, or the Content-Type of a POST, might
 * be refused. Only that server sends these refusals.
 */
function withWriteChecks(routes: HotRoutes, crossOrigin: CorsPolicy): HotRoutes {
  return {
    ...routes,
    fields: [...routes.fields, 'content-type', ...SENDER_FIELDS],
    serves: (target, head) => {
      if (head.method === 'POST') {
        const type = head.field('content-type');
        if (type !== undefined && !PLAIN_MEDIA_TYPE.test(type)) return false;
      }
      if (isWrite(head.method) && !crossOrigin.admitsSender(target, head)) return false;
      return routes.serves(target, head);
    },
  };
}

/**
 * Adds CORS headers to the responses of the hot routes. `fieldsFor` returns header names and values
 * in alternation.
 */
function withCorsHeaders(routes: HotRoutes, crossOrigin: CorsPolicy): HotRoutes {
  return {
    ...routes,
    handler: (request) => {
      const fields = crossOrigin.fieldsFor(request.field('origin'), request.target);
      for (let i = 0; i < fields.length; i += 2) {
        request.extraHeaderLines += `${fields[i]}: ${fields[i + 1]}\r\n`;
      }
      routes.handler(request);
    },
  };
}
