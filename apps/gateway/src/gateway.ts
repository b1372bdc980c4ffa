/**
 * Serves one `Service` over all protocols, each on its port. With TLS, the HTTP port serves gRPC
 * too. `open-gateway.ts` creates a `Gateway` from the configuration. `http` has to be started with
 * `routes` before the gateway serves.
 *
 * Normally `listen` binds the ports, and this thread serves them. A node with several gateway
 * threads (ADR 41) has a `Gateway` in each. The main thread's sets `threads` before `listen`. The
 * others call `startWithoutListening`, and get their connections through `createAcceptors`.
 */
import 'reflect-metadata';
import type { IncomingMessage } from 'node:http';
import { needsUpgrade } from '@kvstore/cluster-client';
import { failure, memberFaults, isFailure } from '@kvstore/contract';
import { API_FEATURES } from '@kvstore/features/api';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { HttpApp, closingResponse } from '@kvstore/nest-kit';
import { ConnectionRoom } from '@kvstore/process';
import { clusterStatus, OpenGateways, Service } from '@kvstore/service';
import { crash, crashIfInvariant } from '@kvstore/std';
import type { DynamicModule } from '@nestjs/common';
import type { EtcdServer } from './etcd/etcd-server.ts';
import type { GatewayOptions } from './gateway-options.ts';
import { GraphqlLoader } from './graphql/graphql-loader.ts';
import { withGraphqlRoute } from './graphql/hot-graphql-route.ts';
import { peekTimeoutMs } from './http/parameters.ts';
import { GrpcServer } from './grpc/grpc-server.ts';
import { isProbe, refusalBeforeRoute } from './http/authentication.ts';
import {
  storeFields,
  storeRefusalOf,
  storeRefusalOfSocket,
  withStoreCheck,
} from './http/expected-store.ts';
import { HostGuard } from './http/host-guard.ts';
import { withJsonRoutes } from './http/json/hot-json-routes.ts';
import { hotKeyRoutes } from './http/keys/hot-key-routes.ts';
import { KeyRoutes } from './http/keys/key-routes.ts';
import { refuseSocket } from './http/watch/refused-socket.ts';
import { WatchSocket } from './http/watch/watch-socket.ts';
import { identityOfSocket } from './http/websocket/socket-credentials.ts';
import { type SocketHandlerFactory, WebSockets } from './http/websocket/web-sockets.ts';
import { RoutesModule } from './routes.module.ts';
import type { Acceptors, PortNumbers, ServingThreads } from './threads/ports.ts';
import { identityOfRequest } from './tls/client-certificate.ts';
import type { GatewayTls } from './tls/gateway-tls.ts';

/** How long `/readyz?verbose` waits for the status of all members. */
const STATUS_TIMEOUT_MS = 1_000;

export class Gateway {
  /** Known after `listen`. */
  httpPort = 0;
  grpcPort = 0;
  etcdPort: number | undefined;
  /** True once the gateway serves, and so has to be closed. */
  hasStarted = false;
  /** Set before `listen` if other threads serve the connections. */
  threads: ServingThreads | undefined;
  readonly service: Service;
  readonly http: HttpApp;
  readonly routes: DynamicModule;
  readonly #options: GatewayOptions;
  #stopGuarding: (() => void) | undefined;
  readonly #grpc: GrpcServer;
  readonly #webSockets: WebSockets;
  /**
   * Finds the store's gateways that require no credentials. These are called "open" gateways, which
   * is unrelated to `open-gateway.ts`.
   */
  readonly #openGateways: OpenGateways | undefined;
  #etcd: EtcdServer | undefined;

  private constructor(
    options: GatewayOptions,
    service: Service,
    http: HttpApp,
    hostGuard: HostGuard,
    openGateways: OpenGateways | undefined,
  ) {
    const { health, log, tls, proxies } = options;
    this.service = service;
    this.http = http;
    this.#options = options;
    this.#openGateways = openGateways;
    const keyRoutes = new KeyRoutes(service.calls);
    const graphql = new GraphqlLoader(service);
    this.routes = RoutesModule.register({ service, health, keyRoutes, graphql });
    graphql.registerMetrics(options.metrics);
    const restRoutes = withJsonRoutes(hotKeyRoutes(keyRoutes, service.calls), service.calls);
    const hotRoutes = withGraphqlRoute(restRoutes, service, graphql);
    // Hot routes are answered on the fast path, without Nest. The store check refuses a request
    // whose `KV-Store-Id` header names another store.
    http.serveHot(hostGuard.guard(withStoreCheck(hotRoutes, service.storeIdentity)));
    this.#webSockets = serveWebSockets(http, hostGuard, service, graphql, log);
    this.#grpc = new GrpcServer(service, log, options.bodiesBytesMax, options.grpcLimits, proxies);
    if (proxies !== undefined) http.onConnection((socket) => proxies.registerIfTrusted(socket));
    if (tls !== undefined) serveBehindTls(tls, http, this.#grpc);
    health.addReadiness('cluster', () => service.notReadyReason ?? this.threads?.notReadyReason);
    health.addAsyncNote('members', () => faultyMembers(service));
  }

  /** Binds no port yet. */
  static async create(options: GatewayOptions): Promise<Gateway> {
    const { authenticator, log, bodiesBytesMax, corsOrigins = [] } = options;
    const openGateways = monitorOpenGateways(options);
    // Besides the gateway's name, `identity` carries the checks that the cluster status reports.
    const identity = {
      ...options.identity,
      ...(openGateways && {
        openGateways: openGateways.exchangeAndFindOpen.bind(openGateways),
      }),
      ...(await monitorImport(options)),
    };
    const service = new Service({
      features: API_FEATURES,
      ...options,
      identity,
      requiresClientCertificate: options.tls?.requiresClientCertificate,
    });
    const hostGuard = new HostGuard(options);
    const http = new HttpApp({
      log,
      corsOrigins,
      rawBodyMethods: ['PUT', 'DELETE'],
      bodyWaitMsMax: ({ url = '' }) => peekTimeoutMs(url),
      bodyShareOf: (request) => service.calls.shareOf(identityOfRequest(request).credentials),
      limits: { ...(bodiesBytesMax && { bodiesBytesMax }), ...options.httpLimits },
      refusalOf: async (request, route, id) =>
        (isProbe(request) ? undefined : await hostGuard.refusalOf(request)) ??
        storeRefusalOf(request, service.storeIdentity) ??
        (authenticator.isOpen ? undefined : refusalBeforeRoute(service, request, route, id)),
      routeFields: new Map([['/livez', () => storeFields(service.storeIdentity)]]),
    });
    const gateway = new Gateway(options, service, http, hostGuard, openGateways);
    if (options.etcd !== undefined) {
      const { EtcdServer } = await import('./etcd/etcd-server.ts');
      gateway.#etcd = new EtcdServer(service, options, options.etcd, hostGuard);
    }
    return gateway;
  }

  /** Resolves when the gateway serves. Throws `StartError` if a port is not available. */
  async listen(): Promise<this> {
    this.#prepare();
    try {
      const ports = await (this.threads?.listen() ?? this.#bind());
      this.httpPort = ports.http;
      this.grpcPort = ports.grpc;
      this.etcdPort = ports.etcd;
    } catch (error) {
      await Promise.all([this.http.close(0), this.#grpc.close(0)]);
      throw error;
    }
    this.#startBackgroundWork();
    return this;
  }

  /** Replaces `listen` for a gateway that gets its connections through `createAcceptors`. */
  startWithoutListening(): void {
    this.#prepare();
    this.#startBackgroundWork();
  }

  /**
   * Returns, for each port, a function that serves a connection which another thread has accepted.
   * Call this method only once.
   */
  async createAcceptors(): Promise<Acceptors> {
    return {
      http: await this.http.createAcceptor(),
      grpc: this.#grpc.createAcceptor(this.#options.tls),
      etcd: this.#etcd?.createAcceptor() ?? ((socket) => socket.destroy()),
    };
  }

  #prepare(): void {
    const { access, client, authenticator, health, protection } = this.#options;
    access.attachClient(client);
    access.warnOfUnusedSettings(authenticator.logins).catch(crash);
    protection?.start();
    health.addNote('upgrade', () => {
      const pending = client.upgradePending;
      if (pending.length === 0) return undefined;
      return `${needsUpgrade(pending) ? 'not finished' : 'version unknown'}: ${pending.join(', ')}`;
    });
    this.service.audit?.log.start();
  }

  async #bind(): Promise<PortNumbers> {
    const { host, httpPort, grpcPort, tls, log } = this.#options;
    const ports = {
      http: await this.http.listen(host, httpPort),
      grpc: await this.#grpc.listen(host, grpcPort, tls),
      etcd: await this.#etcd?.listen(host),
    };
    this.#stopGuarding = new ConnectionRoom(log).guard(Object.values(ports));
    return ports;
  }

  #startBackgroundWork(): void {
    this.hasStarted = true;
    this.#openGateways?.start();
    for (const worker of this.#options.workers ?? []) worker.start(this.service);
  }

  /**
   * Reports the gateway as not ready, so that proxies send requests elsewhere. Requests that still
   * arrive are served until `close`.
   */
  reportNotReady(): void {
    this.service.kv.reportNotReady();
    this.threads?.leave();
  }

  /**
   * Stops accepting, then waits up to `graceMs` for requests in flight. `drained` resolves when the
   * connections that came through `createAcceptors` have closed.
   */
  async close(graceMs: number, drained?: Promise<void>): Promise<void> {
    this.#stopGuarding?.();
    this.#openGateways?.stop();
    // Stop watches first: they never end by themselves, and would keep their connections open for
    // the whole grace period.
    this.service.stop();
    // Close the WebSockets in the same event loop turn, before the stopped watches can send errors.
    // A GraphQL client subscribes again after a closed connection, but not after an error.
    this.#webSockets.stop(graceMs);
    const closeHttp = () => this.http.close(graceMs, drained);
    // The HTTP application closes after the threads, because their last requests may need its
    // control plane.
    const httpClosed =
      this.threads === undefined ? closeHttp() : this.threads.close().finally(closeHttp);
    await Promise.all([
      httpClosed,
      this.#grpc.close(graceMs),
      this.#etcd?.close(graceMs, drained),
      ...(this.#options.workers ?? []).toReversed().map((worker) => worker.stop()),
    ]);
    await this.service.close();
    await this.service.audit?.log.close();
  }
}

/**
 * Creates the monitor through which gateways tell each other whether they require credentials.
 * Returns undefined if the store has no other gateways.
 */
function monitorOpenGateways(options: GatewayOptions): OpenGateways | undefined {
  const { exchangeProtection: exchange, identity, authenticator, tls } = options;
  const isProtected = authenticator.isProtected || tls?.requiresClientCertificate === true;
  const own = { gateway: identity.gateway, isProtected };
  return exchange && new OpenGateways({ ...options, own, exchange });
}

/**
 * Puts the HTTP port behind TLS. A client that offers only HTTP/2 is taken to be a gRPC client, so
 * that HTTP and gRPC can share one port behind a load balancer.
 */
function serveBehindTls(tls: GatewayTls, http: HttpApp, grpc: GrpcServer): void {
  http.setFrontListener((serve) =>
    tls.createListener(
      ['http/1.1', 'h2'],
      (socket, protocol) => {
        if (protocol === 'h2') grpc.accept(socket);
        else serve(socket);
      },
      ({ detail }) =>
        closingResponse(
          failure('UNAUTHENTICATED', `TLS: ${detail}.`, {
            extra: { reason: 'client-certificate' },
          }),
        ),
    ),
  );
}

function serveWebSockets(
  http: HttpApp,
  hostGuard: HostGuard,
  service: Service,
  graphql: GraphqlLoader,
  log: KvLogger,
): WebSockets {
  const onError = (error: unknown): void => {
    crashIfInvariant(error);
    log.event('error', 'a WebSocket failed', { err: error });
  };
  const sockets = new WebSockets(onError);
  // Serves WebSockets at `path`. `factoryForRequest` examines the upgrade request, and returns a
  // function that creates the handler once the socket is open. A client that expects another store
  // is upgraded too, and then refused on the socket.
  const serve = (
    path: string,
    factoryForRequest: (
      request: IncomingMessage,
    ) => SocketHandlerFactory | Promise<SocketHandlerFactory>,
  ): void =>
    http.serveWebSocket(path, (request, socket, head) => {
      const factoryAfterStoreCheck = async (): Promise<SocketHandlerFactory> => {
        const refusal = storeRefusalOfSocket(request, service.storeIdentity);
        return refusal === undefined
          ? factoryForRequest(request)
          : (webSocket) => refuseSocket(webSocket, refusal);
      };
      const upgradeAfterHostCheck = async (): Promise<void> => {
        // Without a listener, an error during the check would end the process.
        socket.on('error', () => socket.destroy());
        const refusal = await hostGuard.refusalOfWebSocket(request);
        if (refusal !== undefined) socket.end(closingResponse(refusal), () => socket.destroy());
        else await sockets.upgrade(request, socket, head, factoryAfterStoreCheck());
      };
      upgradeAfterHostCheck().catch(onError);
    });
  serve('/api/v1/watch', async (request) => {
    const caller = await service.calls.authenticateWatcher(identityOfSocket(request).credentials);
    return (socket) => {
      if (caller.kind === 'caller') return new WatchSocket(socket, service);
      service.audit?.recordRefusal('websocket', 'Connect', socket.sender, caller);
      return refuseSocket(socket, caller);
    };
  });
  serve('/graphql', async () => (await graphql.loadEdge()).handlerFactory);
  return sockets;
}

async function faultyMembers({ kv, identity }: Service): Promise<string | undefined> {
  const nodes = await kv.status(STATUS_TIMEOUT_MS);
  if (isFailure(nodes)) return nodes.detail;
  const members = clusterStatus(identity, nodes, kv).groups.flatMap((group) => group.members);
  const faulty = members.flatMap(memberFaults).map(({ member, text }) => `${member}: ${text}`);
  return faulty.length === 0 ? undefined : faulty.join('; ');
}

/**
 * Adds a check for an unfinished import from etcd to `/readyz?verbose`. Also returns the check, so
 * that the cluster status can report the same.
 */
async function monitorImport({ etcd, client, health }: GatewayOptions) {
  if (etcd === undefined) return {};
  const { unfinishedImport } = await import('@kvstore/features/etcd/api');
  const check = (timeoutMs?: number) => unfinishedImport(client, etcd.namespace, timeoutMs);
  health.addAsyncNote('import', check);
  return { unfinishedImport: check };
}
