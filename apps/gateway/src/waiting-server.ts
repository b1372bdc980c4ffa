/**
 * The HTTP port of a node that serves no store yet. The server reports live but not ready, handles
 * `kvstore init`, and refuses every other request. If a token is configured, only callers with it
 * get the reason. It uses the same TLS settings and token as the gateway that later replaces it.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { type AddressInfo, createServer as createPort, type Server, type Socket } from 'node:net';
import type { InitResult } from '@kvstore/cluster-client';
import { failure, type Failure, isFailure } from '@kvstore/contract';
import { listenError, Shutdown } from '@kvstore/lifecycle';
import { MetricRegistry } from '@kvstore/metrics';
import { REQUEST_ID_HEADER, requestIdOf, senderHeadOf, writeProblem } from '@kvstore/nest-kit';
import { AllowedHosts, ConnectionRoom, HealthRegistry, type ServiceStart } from '@kvstore/process';
import { readTokens, TokenAuthenticator } from '@kvstore/service';
import { crashIfInvariant, LISTEN_BACKLOG } from '@kvstore/std';
import { GatewayTls } from './tls/gateway-tls.ts';

export interface WaitingServerHandlers {
  /** Why the node serves nothing. */
  readonly refusal: () => Failure;
  readonly init: () => Promise<InitResult>;
}

const INIT_ROUTE = '/api/v1/admin/init';
/**
 * The response of `/readyz`, and for callers with a password or a JWT. Without the token, they must
 * not see the full reason because it names other nodes.
 */
const NO_STORE = failure('UNAVAILABLE', 'This node has no store: see its log.');
/** Matches an `Authorization` header with a password or a JWT. */
const USER_CREDENTIALS = /^(Basic |Bearer +eyJ[\w-]+\.)/i;
/** Not a final refusal, because the store may turn out to have users. It then serves any host. */
const NO_STORE_FOR_HOST = failure(
  'UNAVAILABLE',
  'This node has no store: see its log, or add this host to allowed_hosts to be told why.',
);
const CONNECTIONS_MAX = 256;
/** The maximum lifetime of a connection, which carries only one short request. */
const CONNECTION_TIMEOUT_MS = 30_000;
/** The grace period for responses that are in flight when the server closes. */
const CLOSE_GRACE_MS = 200;

export class WaitingServer {
  readonly #waiting: WaitingServerHandlers;
  readonly #tokens: TokenAuthenticator | undefined;
  /** Undefined if callers need a token or a certificate. */
  #allowedHosts: AllowedHosts | undefined;
  readonly #tcpServer: Server = createPort();
  readonly #sockets = new Set<Socket>();
  /**
   * A shutdown sequence separate from the process's. `close` runs it to stop monitoring the TLS
   * files, while the process keeps running.
   */
  readonly #tlsShutdown = new Shutdown({ log: { event: () => undefined }, exit: () => undefined });

  private constructor(waiting: WaitingServerHandlers, tokens: TokenAuthenticator | undefined) {
    this.#waiting = waiting;
    this.#tokens = tokens;
  }

  /** Throws `StartError`. */
  static async open(start: ServiceStart, waiting: WaitingServerHandlers): Promise<WaitingServer> {
    const { authTokenFile } = start.config;
    const tokens = authTokenFile && new TokenAuthenticator(await readTokens(authTokenFile));
    const server = new WaitingServer(waiting, tokens || undefined);
    await server.#listen(start);
    return server;
  }

  get port(): number {
    return (this.#tcpServer.address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    const closed = once(this.#tcpServer, 'close');
    this.#tcpServer.close();
    const timer = setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, CLOSE_GRACE_MS);
    await Promise.all([closed, this.#tlsShutdown.run('the node has a store', 0)]);
    clearTimeout(timer);
  }

  async #listen({ config, log }: ServiceStart): Promise<void> {
    // `GatewayTls` requires these registries, but nothing reads them while the node waits.
    const unused = { metrics: new MetricRegistry(), health: new HealthRegistry() };
    const tls = await GatewayTls.open(config, { ...unused, log, shutdown: this.#tlsShutdown });
    if (this.#tokens === undefined && tls?.requiresClientCertificate !== true)
      this.#allowedHosts = new AllowedHosts(config, (name) => tls?.covers(name) === true);
    const http = createServer((request, response) => {
      this.#answer(request, response).catch((error: unknown) => {
        crashIfInvariant(error);
        log.event('error', 'request failed', { err: error });
        response.destroy();
      });
    });
    // The HTTP server does not listen itself. `#tcpServer` accepts the sockets and passes them on,
    // through TLS if that is configured.
    const serve = (socket: Socket): void => void http.emit('connection', socket);
    const secure = tls?.createListener(['http/1.1'], serve);
    this.#tcpServer.maxConnections = CONNECTIONS_MAX;
    const room = new ConnectionRoom(log);
    this.#tcpServer.on('connection', (socket: Socket) => {
      if (!room.admit(socket)) return;
      this.#sockets.add(socket);
      const timer = setTimeout(() => socket.destroy(), CONNECTION_TIMEOUT_MS);
      socket.once('close', () => {
        clearTimeout(timer);
        this.#sockets.delete(socket);
      });
      if (secure === undefined) serve(socket);
      else secure.accept(socket);
    });
    try {
      await once(this.#tcpServer.listen(config.httpPort, config.host, LISTEN_BACKLOG), 'listening');
    } catch (error) {
      throw listenError(error, 'http_port', config.host, config.httpPort);
    }
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    request.resume();
    response.setHeader('connection', 'close');
    const [path] = (request.url ?? '').split('?');
    const result = await this.#resultOf(request, path);
    if (isFailure(result)) {
      const given = request.headers[REQUEST_ID_HEADER];
      writeProblem(response, result, requestIdOf(typeof given === 'string' ? given : undefined));
      return;
    }
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(result));
  }

  async #resultOf(
    request: IncomingMessage,
    path: string | undefined,
  ): Promise<
    | Failure
    | { readonly status: 'ok' }
    | { readonly founded: boolean; readonly members: number | undefined }
  > {
    const { method, headers } = request;
    if (path === '/livez') return { status: 'ok' };
    if (path === '/readyz') return NO_STORE;
    const caller = this.#tokens?.admit(headers.authorization);
    if (isFailure(caller)) {
      // `kvstore init` needs the token, so its refusal is final.
      if (path === INIT_ROUTE) return caller;
      // A password or JWT cannot be verified until the store exists. Answer UNAVAILABLE, so that
      // the client retries instead of concluding that its credentials are wrong.
      return USER_CREDENTIALS.test(headers.authorization ?? '') ? NO_STORE : caller;
    }
    if (method !== 'POST' || path !== INIT_ROUTE) {
      const isForeign = this.#allowedHosts?.foreignHost(senderHeadOf(request)) !== undefined;
      return isForeign ? NO_STORE_FOR_HOST : this.#waiting.refusal();
    }
    // Prevent cross-site request forgery: a page of another site can send a POST without a
    // preflight.
    if (headers.origin !== undefined) {
      return failure(
        'PERMISSION_DENIED',
        'A store cannot be created from a browser: run kvstore init.',
      );
    }
    const result = await this.#waiting.init();
    return isFailure(result) ? result : { founded: result.founded, members: result.members };
  }
}
