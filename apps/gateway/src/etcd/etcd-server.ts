/**
 * The etcd port: gRPC and JSON on one listener, distinguished by ALPN or by the preface of HTTP/2.
 * This folder is loaded only if `etcd_port` is set.
 *
 * A starting gateway cannot serve writes yet. A gRPC client spreads its calls over all open
 * connections, and does not retry failed writes, so some of its writes would fail here. gRPC
 * connections are therefore refused during startup.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { isFailure } from '@kvstore/contract';
import {
  EtcdKeyspace,
  EtcdMetrics,
  EtcdTokens,
  FirstRevision,
  regionFence,
  serveEtcd,
  SpaceAlarm,
} from '@kvstore/features/etcd/api';
import { RpcServer } from '@kvstore/grpc';
import { listenError } from '@kvstore/lifecycle';
import { rarely } from '@kvstore/lifecycle/logs';
import type { Service } from '@kvstore/service';
import { LISTEN_BACKLOG } from '@kvstore/std';
import type { Protocol } from '@kvstore/tls';
import type { EtcdOptions, GatewayOptions } from '../gateway-options.ts';
import { HealthService } from '../grpc/health.ts';
import type { HostGuard } from '../http/host-guard.ts';
import { serveGrpc } from './grpc-edge.ts';
import { JsonEdge } from './json-edge.ts';
import { OpenStreams } from './open-streams.ts';
import { EtcdRoutes } from './routes.ts';

const MiB = 1024 * 1024;
/** The same as etcd's default: its largest request, plus some overhead. */
const MESSAGE_BYTES_MAX = 2 * MiB;
const RESPONSE_BYTES_MAX = 2 ** 31 - 1;
const BUFFERED_BYTES_MAX = 256 * MiB;
const CONNECTIONS_MAX = 10_000;
const FIRST_BYTES_MS_MAX = 10_000;
const KEEP_ALIVE_MS = 72_000;
/**
 * How long a starting gateway that is not ready may refuse gRPC connections. After that it accepts
 * them and serves what it can, such as reads on a full disk.
 */
const STARTING_MS_MAX = 60_000;
const PROBE_TIMEOUT_MS = 1_000;
const HTTP2_PREFACE_START = 'PRI ';

export class EtcdServer {
  readonly #options: GatewayOptions;
  readonly #port: number;
  readonly #streams: OpenStreams;
  readonly #grpc: RpcServer;
  /**
   * Serves JSON, and also owns the listening socket for both protocols, because node:http enforces
   * its timeouts only after its 'listening' event. On a thread without a listening socket,
   * `createAcceptor` emits that event.
   */
  readonly #http: Server;
  readonly #sockets = new Set<Socket>();

  constructor(service: Service, options: GatewayOptions, etcd: EtcdOptions, hostGuard: HostGuard) {
    const { log, metrics, authenticator, thread, grpcLimits = {} } = options;
    const bufferedBytesMax = Math.min(BUFFERED_BYTES_MAX, options.bodiesBytesMax ?? Infinity);
    const keyspace = new EtcdKeyspace(
      etcd.namespace,
      service.identity,
      etcd.leadership,
      etcd.revisionMemory,
    );
    this.#options = options;
    this.#port = etcd.port;
    // If there is a standby region, `regionGate` refuses requests while this region may not serve them.
    const regionGate = regionFence(service);
    this.#streams = new OpenStreams(authenticator, keyspace, regionGate.streamRefusal);
    // Some etcd clients fail on an empty history, so `firstRevision` ensures that the store has at
    // least one change before calls are served.
    const firstRevision = new FirstRevision(regionGate.client ?? options.client, keyspace);
    const tokens = new EtcdTokens(etcd.secret, thread);
    const alarm = new SpaceAlarm(options.client, keyspace, thread);
    const routes = new EtcdRoutes(service, {
      keyspace,
      authenticator,
      tokens,
      alarm,
      metrics,
      firstRevision,
      streams: this.#streams,
    });
    serveEtcd(routes, etcd.clientUrls);
    const whyNotReady = () => service.notReadyReason ?? regionGate.unhealthyReason();
    const health = new HealthService([]);
    this.#grpc = new RpcServer({
      limits: grpcLimits,
      messageBytesMax: MESSAGE_BYTES_MAX,
      responseBytesMax: RESPONSE_BYTES_MAX,
      bufferedBytesMax,
      onError: (error) => log.event('error', 'call failed', { err: error }),
      onTick: () => health.setServing(whyNotReady() === undefined),
    });
    serveGrpc(this.#grpc, routes);
    health.addTo(this.#grpc);
    // Probes whether reads work, and returns the reason if not. The 'compaction' query only reads
    // the oldest retained revision.
    const whyNotReadable = async () => {
      const query = { kind: 'compaction', namespace: etcd.namespace } as const;
      const answer = await options.client.query(
        query,
        keyspace.serializableReadOptions,
        PROBE_TIMEOUT_MS,
      );
      return isFailure(answer) ? answer.detail : undefined;
    };
    const pages = {
      metrics: new EtcdMetrics(etcd.leadership, alarm, thread),
      whyNotReady,
      whyNotReadable,
    };
    const jsonEdge = new JsonEdge(routes, pages, hostGuard, bufferedBytesMax, log);
    const keepAliveTimeout = options.httpLimits?.keepAliveTimeoutMs ?? KEEP_ALIVE_MS;
    // `requestTimeout` is off, because the request of a stream never ends.
    const limits = { requestTimeout: 0, headersTimeout: FIRST_BYTES_MS_MAX, keepAliveTimeout };
    const tcpKeepAlive = { keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS };
    this.#http = createServer({ ...limits, ...tcpKeepAlive }, (request, response) =>
      jsonEdge.serve(request, response),
    );
    this.#http.maxConnections = grpcLimits.connectionsMax ?? CONNECTIONS_MAX;
    const remedy = 'let clients share connections, raise max_connections, or add a gateway';
    const logDropped = (): void =>
      log.event('error', 'too many etcd connections: further ones are closed', { remedy });
    this.#http.on('drop', rarely(logDropped));
    this.#dispatchConnections();
  }

  /** Resolves with the port. Throws `StartError`. */
  async listen(host: string): Promise<number> {
    try {
      await once(this.#http.listen(this.#port, host, LISTEN_BACKLOG), 'listening');
    } catch (error) {
      throw listenError(error, 'etcd_port', host, this.#port);
    }
    return (this.#http.address() as AddressInfo).port;
  }

  /**
   * Used instead of `listen`: returns a function that serves a socket which another thread has
   * accepted. Emitting 'listening' starts the timeouts of node:http. See `HttpApp.createAcceptor`.
   */
  createAcceptor(): (socket: Socket) => void {
    this.#http.emit('listening');
    return (socket) => void this.#http.emit('connection', socket.setKeepAlive(true, KEEP_ALIVE_MS));
  }

  /** Ends the streams, stops accepting, and waits up to `graceMs` for calls in flight. */
  async close(graceMs: number, acceptorConnectionsClosed?: Promise<void>): Promise<void> {
    this.#streams.stop();
    const forceCloseTimer = setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, graceMs);
    // Sweep repeatedly, because a connection becomes idle only when its last response is sent.
    const sweep = setInterval(() => this.#http.closeIdleConnections(), 50);
    await Promise.all([
      new Promise((resolve) => this.#http.close(resolve)),
      this.#grpc.close(graceMs),
      acceptorConnectionsClosed,
    ]);
    clearInterval(sweep);
    clearTimeout(forceCloseTimer);
  }

  /**
   * Replaces the 'connection' listeners of node:http with one that first determines the protocol.
   * An HTTP/2 socket then goes to the gRPC server, and any other socket to the original listeners.
   */
  #dispatchConnections(): void {
    const { tls, proxies, client } = this.#options;
    const http = this.#http;
    const httpListeners = http.listeners('connection');
    const startupDeadlineMs = performance.now() + STARTING_MS_MAX;
    let isStarting = true;
    const serve = (socket: Socket, protocol: Protocol): void => {
      proxies?.registerIfTrusted(socket);
      isStarting &&= client.notReadyReason !== undefined && performance.now() < startupDeadlineMs;
      if (protocol === 'h2' && isStarting) socket.destroy();
      else if (protocol === 'h2') this.#grpc.accept(socket);
      else for (const listener of httpListeners) Reflect.apply(listener, http, [socket]);
    };
    // The protocols are in order of preference. HTTP/2 always goes to the gRPC server, but a client
    // that offers both protocols, such as curl, wants JSON. So HTTP/1.1 comes first.
    const tlsListener = tls?.createListener(['http/1.1', 'h2'], serve);
    http.removeAllListeners('connection').on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
      if (tlsListener === undefined) detectProtocol(socket, serve);
      else tlsListener.accept(socket);
    });
  }
}

/** The bytes read for detection are put back for the server that gets the socket. */
function detectProtocol(socket: Socket, serve: (socket: Socket, protocol: Protocol) => void): void {
  let head = Buffer.alloc(0);
  const destroySocket = (): void => void socket.destroy();
  const timer = setTimeout(destroySocket, FIRST_BYTES_MS_MAX).unref();
  const onData = (chunk: Buffer): void => {
    head = Buffer.concat([head, chunk]);
    if (head.length < HTTP2_PREFACE_START.length) return;
    clearTimeout(timer);
    socket.off('data', onData).off('end', destroySocket).pause().unshift(head);
    const isHttp2 = head.toString('latin1', 0, HTTP2_PREFACE_START.length) === HTTP2_PREFACE_START;
    serve(socket, isHttp2 ? 'h2' : 'http/1.1');
    socket.resume();
  };
  socket.on('data', onData).on('end', destroySocket).on('error', destroySocket);
}
