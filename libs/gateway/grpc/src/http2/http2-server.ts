/**
 * Accepts HTTP/2 connections, and owns what they share: the flush at the end of each event-loop
 * turn, the timeout timer, and the connection limit. The listening port speaks cleartext HTTP/2
 * with prior knowledge, unless `onConnection` intercepts the socket. Other duplex streams, such as
 * TLS sockets, are passed to `accept`.
 */
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { crash, LISTEN_BACKLOG } from '@kvstore/std';
import type { RequestHandler } from './connection.ts';
import { HTTP2_LIMITS, type Http2Limits } from './limits.ts';
import { Http2Session, type SessionOwner } from './session.ts';

const TICK_MS = 500;

export class Http2Server implements SessionOwner {
  readonly onError: (error: unknown) => void;
  readonly #handler: RequestHandler<unknown>;
  readonly #limits: Http2Limits;
  readonly #onTick: () => void;
  readonly #onDrop: () => void;
  readonly #server: Server;
  readonly #sessions = new Set<Http2Session>();
  /** Set only while there are connections, so that an idle server can sleep. */
  #ticker: NodeJS.Timeout | undefined;
  #toFlush: Http2Session[] = [];
  /** The `resolve` callbacks of pending `close` calls. */
  readonly #closeWaiters: (() => void)[] = [];
  #closing = false;

  /**
   * `onTick` is called with the first connection, and twice a second while there are connections.
   * `onDrop` is called for each connection that is closed at once because there are already
   * `connectionsMax`.
   */
  constructor(
    handler: RequestHandler<unknown>,
    limits: Partial<Http2Limits> = {},
    onTick: () => void = () => undefined,
    onDrop: () => void = () => undefined,
    onUnexpectedError: (error: unknown) => void = crash,
  ) {
    this.onError = onUnexpectedError;
    this.#handler = handler;
    this.#onTick = onTick;
    this.#onDrop = onDrop;
    this.#limits = { ...HTTP2_LIMITS, ...limits };
    this.#server = createServer({ noDelay: true });
  }

  /**
   * Resolves with the port. Rejects with the system's error. `onConnection` gets each connection,
   * and passes it to `accept` when ready.
   */
  async listen(
    host: string,
    port: number,
    onConnection = (socket: Socket): void => this.accept(socket),
  ): Promise<number> {
    this.#server.on('connection', onConnection);
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(port, host, LISTEN_BACKLOG, () => {
        this.#server.off('error', reject);
        resolve();
      });
    });
    return (this.#server.address() as AddressInfo).port;
  }

  /** Serves an existing connection. The stream must never reuse the memory of a chunk that it has emitted. */
  accept(socket: Duplex): void {
    if (this.#closing || this.#sessions.size >= this.#limits.connectionsMax) {
      socket.destroy();
      if (!this.#closing) this.#onDrop();
      return;
    }
    this.#sessions.add(new Http2Session(socket, this.#handler, this.#limits, this));
    if (this.#ticker !== undefined) return;
    this.#ticker = setInterval(() => this.#tick(), TICK_MS).unref();
    this.#onTick();
  }

  /** Stops accepting, waits up to `graceMs` for the streams, then closes the connections. */
  async close(graceMs: number): Promise<void> {
    this.#closing = true;
    if (this.#server.listening) this.#server.close();
    if (this.#sessions.size > 0) {
      const graceTimer = setTimeout(() => this.#destroySessions(), graceMs);
      await new Promise<void>((resolve) => {
        this.#closeWaiters.push(resolve);
        for (const session of this.#sessions) session.drain();
      });
      clearTimeout(graceTimer);
    }
  }

  /**
   * Flushes the session at the end of this event-loop turn. The first session of a turn schedules
   * the flush for all.
   */
  scheduleFlush(session: Http2Session): void {
    this.#toFlush.push(session);
    if (this.#toFlush.length === 1) setImmediate(this.#flush);
  }

  onSessionClosed(session: Http2Session): void {
    this.#sessions.delete(session);
    if (this.#sessions.size > 0) return;
    clearInterval(this.#ticker);
    this.#ticker = undefined;
    for (const resolve of this.#closeWaiters.splice(0)) resolve();
  }

  readonly #flush = (): void => {
    const sessions = this.#toFlush;
    this.#toFlush = [];
    for (const session of sessions) session.flush();
  };

  #tick(): void {
    const nowMs = performance.now();
    // Read what has arrived first, so that a long turn of this thread does not count against a peer.
    setImmediate(() => {
      for (const session of this.#sessions) session.tick(nowMs);
      this.#onTick();
    });
  }

  #destroySessions(): void {
    for (const session of this.#sessions) session.destroy();
  }
}
