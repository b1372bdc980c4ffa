/**
 * A public port on which the main thread accepts connections, and passes each to a gateway thread
 * before its first byte is read. That thread therefore also handles TLS.
 */
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { HTTP2_LIMITS } from '@kvstore/grpc';
import { type GatewayThread, listenError } from '@kvstore/lifecycle';
import { type EventLog, rarely } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { httpLimits } from '@kvstore/nest-kit';
import { ConnectionRoom } from '@kvstore/process';
import { LISTEN_BACKLOG } from '@kvstore/std';
import { ConnectionCounts } from './connection-counts.ts';
import type { PortName } from './ports.ts';

interface SharedPortParts {
  readonly thread: GatewayThread;
  /** If undefined, the protocol's default applies. */
  readonly connectionsMax: number | undefined;
  /** Throws if the socket cannot be transferred. */
  readonly transfer: (threadIndex: number, socket: Socket) => void;
  readonly metrics: MetricRegistry;
  readonly log: EventLog;
}

export class SharedPort {
  readonly #name: PortName;
  readonly #parts: SharedPortParts;
  readonly #counts: ConnectionCounts;
  readonly #connectionsMax: number;
  readonly #room: ConnectionRoom;
  readonly #servers: Server[] = [];
  readonly #logFull: () => void;
  readonly #logTransferFailure: (error: unknown) => void;

  constructor(name: PortName, parts: SharedPortParts) {
    const { thread, log } = parts;
    const defaults = name === 'http' ? httpLimits : HTTP2_LIMITS;
    this.#name = name;
    this.#parts = parts;
    this.#counts = new ConnectionCounts(thread, name);
    this.#connectionsMax = parts.connectionsMax ?? defaults.connectionsMax;
    this.#room = new ConnectionRoom(log);
    this.#logFull = rarely(() => {
      const full = `${this.#connectionsMax} connections are open on ${name}_port: new connections are closed`;
      const remedy = 'let clients share connections, raise max_connections, or add a gateway';
      log.event('error', full, { remedy });
    });
    this.#logTransferFailure = rarely((err: unknown) => {
      const remedy = 'raise the limit of open files';
      log.event('error', 'a connection could not be passed to a gateway thread', { err, remedy });
    });
  }

  /** Resolves with the bound port. Throws `StartError`. */
  async listen(host: string, port: number): Promise<number> {
    const bound = await this.#bind(host, port).catch((error: unknown) => {
      throw listenError(error, `${this.#name}_port`, host, port);
    });
    // Bind every available address of `localhost`, as Fastify does with a single thread.
    if (host === 'localhost' && this.#name === 'http') {
      const all = await lookup(host, { all: true });
      const others = all.filter(({ address }) => address !== bound.address);
      await Promise.allSettled(others.map(({ address }) => this.#bind(address, bound.port)));
    }
    this.#counts.registerMetrics(this.#parts.metrics);
    return bound.port;
  }

  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
  }

  async #bind(host: string, port: number): Promise<AddressInfo> {
    const server = createServer({ pauseOnConnect: true }, (socket) => this.#dispatch(socket));
    await once(server.listen(port, host, LISTEN_BACKLOG), 'listening');
    this.#servers.push(server);
    return server.address() as AddressInfo;
  }

  #dispatch(socket: Socket): void {
    if (!this.#room.admit(socket)) return;
    // Choose the thread with the fewest connections. The result is undefined if the port is at its
    // limit.
    const threadIndex = this.#counts.assign(this.#connectionsMax);
    if (threadIndex === undefined) {
      socket.destroy();
      return this.#logFull();
    }
    try {
      transferOrClose(socket, () => this.#parts.transfer(threadIndex, socket));
    } catch (error) {
      this.#counts.release(threadIndex);
      socket.destroy();
      this.#logTransferFailure(error);
    }
  }
}

/**
 * A transfer duplicates the file descriptor. If no descriptor is free, Node.js silently drops the
 * message, and leaves the handle open but detached from its socket. This function then closes the
 * handle and throws.
 */
function transferOrClose(socket: Socket, transfer: () => void): void {
  const { _handle: handle } = socket as Socket & { _handle: { fd: number; close(): void } };
  transfer();
  // A successful transfer has closed the handle.
  if (handle.fd < 0) return;
  handle.close();
  throw new Error('all file descriptors are in use');
}
