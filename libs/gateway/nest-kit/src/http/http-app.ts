/**
 * A Nest application on Fastify with this project's rules for HTTP: problem documents for every
 * error, including errors from Node's parser; limits on headers, time and connections; a request id
 * on every response; no body parsing, no middleware, no log line per request.
 *
 * Bodies of the methods in `rawBodyMethods` are left to the handler (`request.raw`). The store must
 * accept any Content-Type, but Fastify would answer one that it cannot parse with 415, before any
 * handler runs. Other bodies arrive as one Buffer.
 *
 * Two kinds of traffic share the port but bypass Nest and Fastify: the hot (busiest) routes, and
 * WebSockets. Setup calls go in this order: optionally `serveHot`, `onConnection` and
 * `setFrontListener`; `start`; then `listen`, or `createAcceptor` if connections are accepted elsewhere.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { INestApplicationContext } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { type Failure, failure, FailureException } from '@kvstore/contract';
import { assert, LISTEN_BACKLOG, type Share } from '@kvstore/std';
import type { ControlTransport } from '../control/control-transport.ts';
import { type KvLogger, rarely } from '@kvstore/lifecycle/logs';
import { listenError } from '@kvstore/lifecycle';
import type { Http1Edge } from '@kvstore/http1';
import { answerClientError } from './client-error.ts';
import { BodyMemoryLimiter } from './body-room.ts';
import { CorsPolicy, corsResponseClass } from './cross-origin.ts';
import { serveHotRoutes, type HotRoutes } from './hot-routes.ts';
import { ProblemFilter } from './problem-filter.ts';
import { httpLimits, type HttpLimits } from './http-limits.ts';
import type { HttpReply, HttpRequest } from './http-types.ts';
import { writeProblem } from './problem.ts';
import { REQUEST_ID_HEADER, requestIdIn } from './request-id.ts';
import { RouteTable } from './route-table.ts';
import { Turns } from './turns.ts';
import { type UpgradeHandler, WebSocketRoutes } from './web-sockets.ts';

export interface HttpAppOptions {
  readonly log: KvLogger;
  readonly limits?: Partial<HttpLimits>;
  readonly rawBodyMethods?: readonly string[];
  /**
   * Request bodies share a memory budget. Returns how long a request may wait for room in that
   * budget before it is refused. By default a request does not wait.
   */
  readonly bodyWaitMsMax?: (request: IncomingMessage) => number;
  /** The part of that budget which the request's sender may hold. Called after `refusalOf`. */
  readonly bodyShareOf?: (request: IncomingMessage) => Share | undefined;
  /** Origins whose pages may use the routes, or `*`; by default none. */
  readonly corsOrigins?: readonly string[];
  /**
   * Checks each request that reaches Fastify. Returns the failure with which the request is
   * refused, or undefined to serve it. Not called for hot routes, WebSockets or CORS preflights.
   * `route` is the declared path of the matching route, or undefined if none matches.
   */
  readonly refusalOf?: (
    request: IncomingMessage,
    route: string | undefined,
    requestId: string,
  ) => Failure | undefined | Promise<Failure | undefined>;
  /** Extra response headers, by the route's declared path. */
  readonly routeFields?: ReadonlyMap<string, () => Readonly<Record<string, string>>>;
}

/** Receives connections before the server does, for example to terminate TLS. */
export interface FrontListener {
  accept(socket: Socket): void;
  /** Ends all connections at once. */
  closeAllConnections(): void;
}

type RootModule = Parameters<typeof NestFactory.create>[0];

export class HttpApp {
  readonly #log: KvLogger;
  readonly #adapter: FastifyAdapter;
  readonly #filter: ProblemFilter;
  readonly #server: Server;
  readonly #limits: HttpLimits;
  readonly #crossOrigin: CorsPolicy;
  readonly #webSockets: WebSocketRoutes;
  #app: NestFastifyApplication | undefined;
  #hotRouteServer: Http1Edge | undefined;
  #frontListener: FrontListener | undefined;

  constructor(options: HttpAppOptions) {
    const limits = { ...httpLimits, ...options.limits };
    const routes = new RouteTable();
    this.#log = options.log;
    this.#limits = limits;
    this.#filter = new ProblemFilter(options.log, routes, limits.bodyBytesMax);
    this.#crossOrigin = new CorsPolicy(options.corsOrigins ?? []);
    this.#webSockets = new WebSocketRoutes(this.#crossOrigin);
    const adapter = fastifyAdapter(limits, this.#filter, this.#crossOrigin, this.#webSockets);
    configureRequestHandling(adapter, routes, options);
    addOriginHook(adapter, this.#crossOrigin, this.#webSockets);
    if (options.refusalOf !== undefined) addRefusalHook(adapter, options.refusalOf);
    addBodyMemoryHook(adapter, limits, options);
    if (options.routeFields !== undefined) addRouteHeadersHook(adapter, options.routeFields);
    this.#adapter = adapter;
    this.#server = adapter.getInstance().server;
    this.#server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) =>
      this.#webSockets.upgrade(request, socket, head),
    );
    this.#server.maxConnections = limits.connectionsMax;
    const limitMessage = `${limits.connectionsMax} HTTP connections are open: further ones are closed`;
    this.#server.on(
      'drop',
      rarely(() => {
        const remedy = 'make clients reuse connections, raise max_connections, or add a gateway';
        options.log.event('error', limitMessage, { remedy });
      }),
    );
  }

  /** Creates the providers and routes of `root`. `control` serves its message patterns. */
  async start(root: RootModule, control?: ControlTransport): Promise<INestApplicationContext> {
    const app = await NestFactory.create<NestFastifyApplication>(root, this.#adapter, {
      logger: this.#log,
      bodyParser: false,
      abortOnError: false,
    });
    app.useGlobalFilters(this.#filter);
    if (control !== undefined) app.connectMicroservice({ strategy: control });
    await app.init();
    await app.startAllMicroservices();
    this.#app = app;
    return app;
  }

  /** Serves the hot (busiest) routes ahead of Nest and Fastify, on the same port. Call it before `listen`. */
  serveHot(routes: HotRoutes): void {
    assert(this.#hotRouteServer === undefined, '`serveHot` must be called at most once');
    this.#hotRouteServer = serveHotRoutes(
      this.#server,
      routes,
      this.#log,
      this.#limits,
      this.#crossOrigin,
    );
  }

  /** `listener` sees each connection before its first request. Call it after `serveHot`, and before `setFrontListener`. */
  onConnection(listener: (socket: Socket) => void): void {
    this.#server.prependListener('connection', listener);
  }

  /**
   * Routes each connection to the front listener that `createListener` creates. The listener passes a
   * connection on to the HTTP server by calling `serve`. Call this method after `serveHot`, and
   * before `listen`.
   */
  setFrontListener(createListener: (serve: (socket: Socket) => void) => FrontListener): void {
    const server = this.#server;
    const originalListeners = server.listeners('connection');
    const listener = createListener((socket) => {
      for (const each of originalListeners) Reflect.apply(each, server, [socket]);
    });
    server.removeAllListeners('connection');
    server.on('connection', (socket: Socket) => listener.accept(socket));
    this.#frontListener = listener;
  }

  /**
   * Passes WebSocket connections for `target` to `handler`, which has to close them before `close` can
   * resolve. They count as connections of the server.
   */
  serveWebSocket(target: string, handler: UpgradeHandler): void {
    this.#webSockets.add(target, handler);
  }

  /** Resolves with the bound port (`port` 0 takes a free one); throws `StartError`. */
  async listen(host: string, port: number): Promise<number> {
    assert(this.#app !== undefined, 'the application must start before it listens');
    try {
      await this.#app.listen({ port, host, backlog: LISTEN_BACKLOG });
    } catch (error) {
      throw listenError(error, 'http_port', host, port);
    }
    return (this.#server.address() as AddressInfo).port;
  }

  /** In place of `listen`: returns the function that serves a connection which was accepted elsewhere. */
  async createAcceptor(): Promise<(socket: Socket) => void> {
    await this.#adapter.getInstance().ready();
    // The server never listens itself, but Node starts enforcing timeouts and tracking idle
    // connections only on this event.
    this.#server.emit('listening');
    return (socket) => void this.#server.emit('connection', socket);
  }

  /**
   * Stops accepting connections, gives requests in flight up to `graceMs` to finish, then runs the
   * modules' shutdown hooks. Idle connections are closed immediately. A caller that uses
   * `createAcceptor` passes `drained`, which must resolve when the accepted connections have
   * closed.
   */
  async close(graceMs: number, drained?: Promise<void>): Promise<void> {
    // Repeat the sweep, because Node closes only the connections that are idle when it stops
    // accepting, and not those that become idle afterwards.
    const sweepTimer = setInterval(() => this.#server.closeIdleConnections(), SWEEP_MS);
    const forceCloseTimer = setTimeout(() => {
      this.#hotRouteServer?.destroyConnections();
      this.#server.closeAllConnections();
      this.#frontListener?.closeAllConnections();
    }, graceMs);
    this.#hotRouteServer?.drain();
    try {
      await this.#app?.close();
      await drained;
    } finally {
      clearInterval(sweepTimer);
      clearTimeout(forceCloseTimer);
    }
  }
}

const SWEEP_MS = 20;
const RETRY_AFTER_MS = 1_000;

function fastifyAdapter(
  limits: HttpLimits,
  filter: ProblemFilter,
  crossOrigin: CorsPolicy,
  webSocketRoutes: WebSocketRoutes,
): FastifyAdapter {
  return new FastifyAdapter({
    skipMiddie: true,
    multipart: false,
    return503OnClosing: false,
    bodyLimit: limits.bodyBytesMax,
    requestTimeout: limits.requestTimeoutMs,
    keepAliveTimeout: limits.keepAliveTimeoutMs,
    http: {
      maxHeaderSize: limits.headerBytesMax,
      headersTimeout: limits.headersTimeoutMs,
      // Node's timer for checking timeouts runs even without connections. At `timeoutCheckMs` it
      // would wake an idle process every second, so it gets a longer interval.
      connectionsCheckingInterval: 5 * limits.timeoutCheckMs,
      // Node would refuse a missing Host header without a problem document, so `configureRequestHandling` makes
      // this check instead.
      requireHostHeader: false,
      shouldUpgradeCallback: (request) => webSocketRoutes.shouldUpgrade(request),
      ...(!crossOrigin.isOff && { ServerResponse: corsResponseClass(crossOrigin) }),
    },
    routerOptions: { maxParamLength: limits.headerBytesMax },
    genReqId: (request: IncomingMessage) => requestIdIn(request.headers),
    frameworkErrors: (error: Error, request: HttpRequest, reply: HttpReply) =>
      filter.answer(error, request, reply),
    clientErrorHandler: answerClientError,
  });
}

/**
 * Makes Fastify pass bodies on unparsed, fills `routes`, and adds the hooks for pipelining, the
 * Host header, and the request id.
 */
function configureRequestHandling(
  adapter: FastifyAdapter,
  routes: RouteTable,
  { rawBodyMethods = [] }: HttpAppOptions,
): void {
  const fastify = adapter.getInstance();
  const server: Server = fastify.server;
  // Unlimited, because Node silently drops headers beyond its default of 2,000. Their total size is
  // still limited.
  server.maxHeadersCount = 0;
  server.on('checkExpectation', refuseExpectation);
  for (const method of rawBodyMethods) {
    // Declaring that the method has no body makes Fastify leave the body unread, for the handler.
    fastify.addHttpMethod(method, { hasBody: false, overrideExisting: true });
  }
  fastify.removeAllContentTypeParsers();
  fastify.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) =>
    done(null, body),
  );
  fastify.addHook('onRoute', (route) => routes.add(route.method, route.url));
  // Makes pipelined reads and writes on one connection wait for each other.
  const pipelineOrder = new Turns();
  fastify.addHook('onRequest', (request, reply) =>
    pipelineOrder.waitForTurn(request.raw, reply.raw),
  );
  fastify.addHook('onRequest', (request, _reply, done) => {
    if (request.headers.host === undefined && request.raw.httpVersion === '1.1') {
      done(new FailureException(failure('INVALID_ARGUMENT', 'The Host header is missing.')));
    } else done();
  });
  fastify.addHook('onSend', (request, reply, payload, done) => {
    reply.header(REQUEST_ID_HEADER, request.id);
    done(null, payload);
  });
}

/** Comes after `refusalOf`, so that the sender of a body is known, and a refused body takes no memory. */
function addBodyMemoryHook(
  adapter: FastifyAdapter,
  { bodiesBytesMax, bodyBytesMax, rawBodyBytesMax }: HttpLimits,
  { rawBodyMethods = [], bodyWaitMsMax = () => 0, bodyShareOf }: HttpAppOptions,
): void {
  const bodyLimiter = new BodyMemoryLimiter({
    bytesMax: bodiesBytesMax,
    bodyBytesMaxOf: ({ method = '' }) =>
      rawBodyMethods.includes(method) ? rawBodyBytesMax : bodyBytesMax,
    waitMsMax: bodyWaitMsMax,
    shareOf: bodyShareOf,
  });
  adapter.getInstance().addHook('onRequest', (request, reply, done) => {
    bodyLimiter.reserve(request.raw, reply.raw, (hasRoom) =>
      done(hasRoom ? undefined : new FailureException(overloadedFailure())),
    );
  });
}

function addOriginHook(
  adapter: FastifyAdapter,
  crossOrigin: CorsPolicy,
  webSocketRoutes: WebSocketRoutes,
): void {
  adapter.getInstance().addHook('onRequest', (request, reply, done) => {
    const refusal = crossOrigin.refusalOf(request.raw) ?? webSocketRoutes.refusalOf(request.raw);
    const preflight = crossOrigin.preflightFor(request.raw);
    if (refusal !== undefined) done(new FailureException(refusal));
    else if (preflight !== undefined) void reply.code(204).headers(preflight).send();
    else done();
  });
}

function addRefusalHook(
  adapter: FastifyAdapter,
  refusalOf: NonNullable<HttpAppOptions['refusalOf']>,
): void {
  adapter.getInstance().addHook('onRequest', async (request) => {
    const refusal = await refusalOf(request.raw, request.routeOptions.url, request.id);
    if (refusal !== undefined) throw new FailureException(refusal);
  });
}

function addRouteHeadersHook(
  adapter: FastifyAdapter,
  routeFields: NonNullable<HttpAppOptions['routeFields']>,
): void {
  adapter.getInstance().addHook('onRequest', (request, reply, done) => {
    const headersOf = routeFields.get(request.routeOptions.url ?? '');
    if (headersOf !== undefined) reply.headers(headersOf());
    done();
  });
}

function overloadedFailure(): Failure {
  const detail = 'this gateway is short of memory: too many large requests are in progress';
  return failure('OVERLOADED', detail, { retryAfterMs: RETRY_AFTER_MS });
}

function refuseExpectation(request: IncomingMessage, response: ServerResponse): void {
  const refusal = failure('INVALID_ARGUMENT', 'The only supported Expect is 100-continue.');
  writeProblem(response, refusal, requestIdIn(request.headers), { connection: 'close' });
}
