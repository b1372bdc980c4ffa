/**
 * The TCP and TLS transport under the NATS client: our implementation of its `Transport` interface, one instance for each dial.
 *
 * The client's own transport is not used, because the bus needs the socket. The bus writes payloads
 * without a copy, bounds buffered bytes, counts received bytes, and drops a dead connection without
 * waiting for its buffers to drain.
 */
import { on, once } from 'node:events';
import { connect as dial, type Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { connectTls, type DialOptions, dialOptions, type ReadTls } from '@kvstore/outbound';
import { assert } from '@kvstore/std';
import { checkOptions, type ConnectionOptions, type Server, type Transport } from 'nats';
import { readServerGreeting, startTls } from './nats-tls.ts';

/** The client passes the options of a connection to each of its transports. */
export interface TransportOptions extends ConnectionOptions {
  readonly servers: string[];
  /** The server's certificate may name any of these servers. Default: `servers`. */
  readonly certifiedServers?: readonly string[];
  readonly readTls?: ReadTls | undefined;
  /**
   * How the host names of servers are resolved, and which of the resulting addresses are refused.
   * By default none is refused.
   */
  readonly dial?: DialOptions;
  /** Called with the socket of each dial that reaches a server. */
  readonly onSocket?: (socket: Socket) => void;
}

export class SocketTransport implements Transport {
  readonly lang = 'kvstore';
  readonly version = '';
  readonly #ended = new AbortController();
  readonly #closed = Promise.withResolvers<void>();
  #socket: Socket | undefined;
  /** The received chunks. Undefined before the transport connects, and after `discard`. */
  #incoming: AsyncIterableIterator<Uint8Array> | undefined;

  get isClosed(): boolean {
    return this.#ended.signal.aborted;
  }

  async connect({ hostname, port, tlsName }: Server, options: TransportOptions): Promise<void> {
    const { signal } = this.#ended;
    const lookupOptions = options.dial ?? dialOptions();
    let socket = this.#adoptSocket(dial({ host: hostname, port, noDelay: true, ...lookupOptions }));
    // A server begins with an INFO line, which says whether to use TLS. The bytes read here are
    // later passed to the NATS client as its first chunk.
    const { info, bytes } = await readServerGreeting(socket, signal);
    checkOptions(info, options);
    if (info.tls_required === true || info.tls_available === true) {
      const { certifiedServers: servers = options.servers, readTls } = options;
      const tlsTarget = { socket, host: tlsName || hostname };
      socket = this.#adoptSocket(
        readTls === undefined ? connectTls(tlsTarget) : startTls(tlsTarget, servers, readTls()),
      );
      await once(socket, 'secureConnect', { signal });
    }
    this.#incoming = chunks(bytes, on(socket, 'data', { close: ['close'] }));
    options.onSocket?.(socket);
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<Uint8Array> {
    assert(
      this.#incoming !== undefined,
      'the transport must be connected before the client reads from it',
    );
    return this.#incoming;
  }

  isEncrypted(): boolean {
    return this.#socket instanceof TLSSocket;
  }

  send(frame: Uint8Array): void {
    if (this.#socket?.writable === true) this.#socket.write(frame);
  }

  /** Resolves when a connection is lost or closed. A failed dial is reported by `connect` alone. */
  closed(): Promise<void> {
    return this.#closed.promise;
  }

  async close(): Promise<void> {
    this.disconnect();
  }

  /** Drops what has not been sent. */
  disconnect(): void {
    this.#ended.abort();
    this.#socket?.destroy();
    if (this.#incoming !== undefined) this.#closed.resolve();
  }

  /** Like `disconnect`, but `closed` does not resolve. */
  discard(): void {
    this.#incoming = undefined;
    this.disconnect();
  }

  #adoptSocket(socket: Socket): Socket {
    this.#socket = socket;
    // Errors need no handling here, because a `close` event follows each.
    return socket.on('error', () => undefined).on('close', () => this.disconnect());
  }
}

/** Replaces the socket's own iterator, which copies all buffered chunks into one. */
async function* chunks(
  first: Uint8Array,
  events: AsyncIterable<Uint8Array[]>,
): AsyncIterableIterator<Uint8Array> {
  yield first;
  try {
    for await (const [chunk] of events) yield chunk as Uint8Array;
  } catch {
    // The socket has failed, which `closed` reports.
  }
}
