/**
 * The connections to one origin, which all clients of a thread share, as they share those of `fetch`.
 * The lanes of each client bound how many are in use.
 *
 * Invariants
 *   1. a connection carries one request at a time, and is reused only after a complete response
 *   2. no connection keeps the process alive: the deadline of its request does
 *   3. long polls have a pool of their own, so that other requests keep their connections when
 *      long polls have taken all file descriptors
 */
import { clearTimeout, nowMs, setTimeout } from '../../runtime/clock.ts';
import { unref } from '../../runtime/timer.ts';
import { REQUESTS_IN_FLIGHT_MAX } from '../lane.ts';
import { builtin, type Bytes, type ConnectOptions, type Socket } from './node.ts';
import type { ResponseHead } from './response-head.ts';
import { type ParsedResponse, ResponseParser } from './response-parser.ts';

export interface Exchange {
  readonly onResponse: (response: ParsedResponse) => void;
  readonly onFailure: (error: Error) => void;
}

/** These four times are those of Node's `fetch`. */
const CONNECT_TIMEOUT_MS = 10_000;
const TCP_KEEP_ALIVE_MS = 60_000;
const IDLE_MS = { default: 4_000, max: 600_000 };
/** An idle connection is given up this long before the server says that it would close it. */
const IDLE_MARGIN_MS = 2_000;
const READ_BUFFER_BYTES = 64 * 1_024;

/** All sockets read into this buffer, because each chunk is parsed before the next read. */
let readBuffer: Bytes | undefined;
/** Has only the pools with an idle connection. The one that was used last comes last. */
const idleByPool = new Map<string, PooledConnection[]>();

export function connectionTo(origin: string, isLongPoll: boolean): PooledConnection {
  const pool = isLongPoll ? `${origin} long polls` : origin;
  const idle = idleByPool.get(pool);
  for (let connection = idle?.pop(); connection !== undefined; connection = idle?.pop()) {
    // The idle timer does not run while a process is frozen or its event loop is blocked.
    if (connection.idleUntil > nowMs()) return connection;
    connection.close();
  }
  return new PooledConnection(origin, pool);
}

export class PooledConnection {
  idleUntil = 0;
  readonly #pool: string;
  readonly #socket: Socket;
  /** The request that waits for the connection to open. */
  #unsent: readonly (string | Uint8Array)[] | undefined = [];
  #exchange: Exchange | undefined;
  #parser: ResponseParser | undefined;
  /** Limits the time to connect, and later the idle time. */
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(origin: string, pool: string) {
    this.#pool = pool;
    const buffer = (readBuffer ??= builtin('buffer').Buffer.allocUnsafe(READ_BUFFER_BYTES));
    const callback = (length: number): void => this.#onChunk(buffer.subarray(0, length));
    this.#socket = openSocket(new URL(origin), { buffer, callback }, () => this.#onOpen())
      .on('error', (error) => this.fail(error))
      .on('end', () => this.#onEnd())
      .on('close', () => this.#onEnd());
    const onTimeout = (): void => this.fail(systemError('ETIMEDOUT', 'connecting took too long'));
    this.#timer = setTimeout(onTimeout, CONNECT_TIMEOUT_MS);
  }

  /** Calls exactly one function of `exchange`, once. */
  send(parts: readonly (string | Uint8Array)[], exchange: Exchange): void {
    this.#exchange = exchange;
    this.#parser = new ResponseParser();
    if (this.#unsent !== undefined) this.#unsent = parts;
    else for (const part of parts) this.#socket.write(part);
  }

  /**
   * Closes the connection, and fails its request. The error says if that was never sent. After a fault
   * of the network, the idle connections are closed too: if a NAT has forgotten them all, each would
   * cost another attempt.
   */
  fail(error: Error, isNetworkFault = true): void {
    const exchange = this.#exchange;
    this.close();
    const wasInUse = exchange !== undefined && this.#unsent === undefined;
    if (wasInUse && isNetworkFault)
      for (const idle of idleByPool.get(this.#pool) ?? []) idle.close();
    exchange?.onFailure(Object.assign(error, { isUnsent: this.#unsent !== undefined }));
  }

  close(): void {
    this.#exchange = undefined;
    this.#parser = undefined;
    clearTimeout(this.#timer);
    this.#socket.destroy();
    const others = idleByPool.get(this.#pool)?.filter((each) => each !== this) ?? [];
    if (others.length === 0) idleByPool.delete(this.#pool);
    else idleByPool.set(this.#pool, others);
  }

  #onOpen(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const parts = this.#unsent ?? [];
    this.#unsent = undefined;
    for (const part of parts) this.#socket.write(part);
  }

  #onChunk(chunk: Bytes): void {
    // Some servers send 408 on an idle connection before they close it.
    if (this.#parser === undefined) return this.close();
    let response: ParsedResponse | undefined;
    try {
      response = this.#parser.push(chunk);
    } catch (error) {
      return this.fail(error as Error);
    }
    if (response !== undefined) this.#finish(response);
  }

  #onEnd(): void {
    const response = this.#parser?.end();
    if (response !== undefined) this.#finish(response);
    else this.fail(systemError('ECONNRESET', 'the other side has closed the connection'));
  }

  #finish(response: ParsedResponse): void {
    const exchange = this.#exchange;
    this.#exchange = undefined;
    this.#parser = undefined;
    // A server may refuse a large body before it has read all of it.
    const isRequestSent = this.#socket.writableLength === 0;
    if (response.isReusable && isRequestSent) this.#keep(idleMsOf(response.head));
    else this.close();
    exchange?.onResponse(response);
  }

  #keep(idleMs: number): void {
    const idle = idleByPool.get(this.#pool);
    if (idleMs <= 0 || idle?.length === REQUESTS_IN_FLIGHT_MAX) return this.close();
    if (idle === undefined) idleByPool.set(this.#pool, [this]);
    else idle.push(this);
    this.idleUntil = nowMs() + idleMs;
    if (this.#timer === undefined) this.#closeWhenIdle();
  }

  /** One timer outlasts many requests, which costs less than a timer for each. */
  #closeWhenIdle(): void {
    this.#timer = undefined;
    if (this.#exchange !== undefined) return;
    const leftMs = this.idleUntil - nowMs();
    if (leftMs <= 0) return this.close();
    this.#timer = setTimeout(() => this.#closeWhenIdle(), leftMs);
    unref(this.#timer);
  }
}

function openSocket(url: URL, onread: ConnectOptions['onread'], onOpen: () => void): Socket {
  const net = builtin('net');
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const socket =
    url.protocol === 'http:'
      ? net.connect({ host, port: Number(url.port || 80), onread }).on('connect', onOpen)
      : builtin('tls')
          .connect({
            host,
            port: Number(url.port || 443),
            ...(net.isIP(host) === 0 && { servername: host }),
            ALPNProtocols: ['http/1.1'],
            onread,
          })
          .on('secureConnect', onOpen);
  return socket.setNoDelay().setKeepAlive(true, TCP_KEEP_ALIVE_MS).unref();
}

function idleMsOf(head: ResponseHead): number {
  const seconds = /\btimeout=(\d+)/i.exec(head.get('keep-alive') ?? '')?.[1];
  if (seconds === undefined) return IDLE_MS.default;
  return Math.min(Number(seconds) * 1_000 - IDLE_MARGIN_MS, IDLE_MS.max);
}

function systemError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
