/**
 * Accepts WebSocket connections, checks that their peers are still there, and closes them all when
 * the gateway stops. The library is loaded with the first connection.
 */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { REQUEST_ID_HEADER, requestIdOf } from '@kvstore/nest-kit';
import type { WebSocketServer } from 'ws';
import { OpenSocket, type SocketHandler } from './open-socket.ts';
import { identityOfSocket, protocolOf } from './socket-credentials.ts';

export const GRAPHQL_PROTOCOL = 'graphql-transport-ws';

/** Large enough for a GraphQL document of 64 Ki characters. */
const MESSAGE_BYTES_MAX = 256 * 1024;
/**
 * The interval at which each socket pings its peer, or closes if it has been silent or idle for too
 * long.
 */
const TICK_MS = 20_000;
const GOING_AWAY = 1001;

/** Creates the protocol handler for an opened socket. */
export type SocketHandlerFactory = (socket: OpenSocket) => SocketHandler;

export class WebSockets {
  readonly #sockets = new Set<OpenSocket>();
  readonly #onError: (error: unknown) => void;
  readonly #tickMs: number;
  #server: WebSocketServer | undefined;
  #ticker: NodeJS.Timeout | undefined;
  #isStopped = false;

  /** `onError` gets the exception of a handler, whose socket is then closed. */
  constructor(onError: (error: unknown) => void, tickMs = TICK_MS) {
    this.#onError = onError;
    this.#tickMs = tickMs;
  }

  get size(): number {
    return this.#sockets.size;
  }

  /** Upgrades an HTTP request to a WebSocket, and attaches a handler from `handlerFactory`. */
  async upgrade(
    request: IncomingMessage,
    connection: Duplex,
    head: Buffer,
    handlerFactory: SocketHandlerFactory | Promise<SocketHandlerFactory>,
  ): Promise<void> {
    // Needed until the library adds its own listener: without a listener, an error would end the
    // process.
    connection.on('error', () => connection.destroy());
    try {
      const [server, createHandler] = await Promise.all([
        this.#server ?? newServer(),
        handlerFactory,
      ]);
      this.#server = server;
      server.handleUpgrade(request, connection, head, (socket) => {
        const givenRequestId = request.headers[REQUEST_ID_HEADER];
        const id = requestIdOf(typeof givenRequestId === 'string' ? givenRequestId : undefined);
        const openSocket = new OpenSocket(
          socket,
          connection,
          id,
          identityOfSocket(request),
          this.#onError,
        );
        this.#add(openSocket);
        connection.on('close', () => this.#remove(openSocket));
        openSocket.setHandler(createHandler(openSocket));
        if (this.#isStopped) openSocket.close(GOING_AWAY, STOPPING);
      });
    } catch (error) {
      connection.destroy();
      throw error;
    }
  }

  /**
   * Closes all sockets. Call this after their subscriptions and requests have ended. Peers have
   * `graceMs` to complete the close handshake.
   */
  stop(graceMs: number): void {
    this.#isStopped = true;
    for (const socket of this.#sockets) socket.close(GOING_AWAY, STOPPING);
    setTimeout(() => {
      for (const socket of this.#sockets) socket.disconnect();
    }, graceMs).unref();
  }

  #add(socket: OpenSocket): void {
    this.#sockets.add(socket);
    this.#ticker ??= setInterval(() => {
      for (const each of this.#sockets) each.tick();
    }, this.#tickMs).unref();
  }

  #remove(socket: OpenSocket): void {
    this.#sockets.delete(socket);
    if (this.#sockets.size > 0) return;
    clearInterval(this.#ticker);
    this.#ticker = undefined;
  }
}

const STOPPING = 'the gateway is stopping';

async function newServer(): Promise<WebSocketServer> {
  const { WebSocketServer: Server } = await import('ws');
  return new Server({
    noServer: true,
    clientTracking: false,
    // Compression needs several hundred KiB per socket.
    perMessageDeflate: false,
    maxPayload: MESSAGE_BYTES_MAX,
    handleProtocols: (offered) =>
      offered.has(GRAPHQL_PROTOCOL) ? GRAPHQL_PROTOCOL : protocolOf(offered),
  });
}
