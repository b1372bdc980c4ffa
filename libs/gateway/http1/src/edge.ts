/**
 * The hot edge: a fast path that serves the busiest routes directly on the sockets that `node:http`
 * accepts. At the first request for any other route, the socket is handed over to `node:http` with
 * its unread bytes. The edge owns what its connections share: the parser, the flush at the end of
 * the event-loop turn, and the timer for their timeouts.
 */
import type { Socket } from 'node:net';
import { ResponseHeadEndings } from './answer.ts';
import { Http1Connection, type ConnectionOwner, type RefusalCode } from './connection.ts';
import { HeadParser, type HeadSyntax, type RequestHead } from './head-parser.ts';
import { HTTP1_LIMITS, type Http1Limits } from './limits.ts';
import type { Http1Request } from './request.ts';

export interface Http1Options extends Pick<HeadSyntax, 'methods' | 'prefix' | 'fields'> {
  /**
   * Whether the edge serves this request. Returning false hands the connection over. Called before
   * the body has arrived, possibly more than once.
   */
  readonly serves: (target: string, head: RequestHead) => boolean;
  /** Like `serves`, but called once the body has arrived. By default every body is served. */
  readonly servesBody?: ConnectionOwner['servesBody'];
  /**
   * Called once per request, in order within a connection. It may respond now or later, and must
   * not throw.
   */
  readonly handler: (request: Http1Request) => void;
  /** Passes the socket to `node:http` for good, at a request boundary. */
  readonly handOver: (socket: Socket) => void;
  /**
   * Called for a request that was not received completely. May send a response, and must close the
   * socket.
   */
  readonly refuse: (code: RefusalCode, socket: Socket) => void;
  readonly limits?: Partial<Http1Limits>;
}

export class Http1Edge implements ConnectionOwner {
  readonly limits: Http1Limits;
  readonly headParser: HeadParser;
  readonly serves: (target: string, head: RequestHead) => boolean;
  readonly servesBody: ConnectionOwner['servesBody'];
  readonly handler: (request: Http1Request) => void;
  readonly refuse: (code: RefusalCode, socket: Socket) => void;
  readonly #passToNodeHttp: (socket: Socket) => void;
  readonly #headEndings: ResponseHeadEndings;
  readonly #connections = new Set<Http1Connection>();
  #toFlush: Http1Connection[] = [];
  /** Set only while there are connections, so that an idle server can sleep. */
  #ticker: NodeJS.Timeout | undefined;
  #draining = false;

  constructor(options: Http1Options) {
    this.limits = { ...HTTP1_LIMITS, ...options.limits };
    this.headParser = new HeadParser({ ...options, ...this.limits });
    this.serves = options.serves;
    this.servesBody = options.servesBody ?? (() => true);
    this.handler = options.handler;
    this.refuse = options.refuse;
    this.#passToNodeHttp = options.handOver;
    this.#headEndings = new ResponseHeadEndings(this.limits.idleMsMax);
  }

  /** The number of connections that have not been handed over. */
  get connectionCount(): number {
    return this.#connections.size;
  }

  /** Serves a socket from its first byte on. */
  accept(socket: Socket): void {
    if (this.#draining) {
      this.#passToNodeHttp(socket);
      return;
    }
    this.#connections.add(new Http1Connection(socket, this, performance.now()));
    this.#ticker ??= setInterval(() => this.#tick(), this.limits.tickMs).unref();
  }

  /**
   * Closes idle connections now, and the others once their requests are answered. New connections
   * are handed over.
   */
  drain(): void {
    this.#draining = true;
    for (const connection of this.#connections) connection.drain();
  }

  /** Ends all connections at once. */
  destroyConnections(): void {
    for (const connection of this.#connections) connection.destroy();
  }

  /**
   * Returns the final lines of a response head. `last` is true if the connection closes after this
   * response.
   */
  headEnding(last: boolean): string {
    return this.#headEndings.endingAt(Date.now(), last);
  }

  /**
   * Flushes the connection at the end of this event-loop turn. The first call in a turn schedules
   * one flush for all connections.
   */
  scheduleFlush(connection: Http1Connection): void {
    this.#toFlush.push(connection);
    if (this.#toFlush.length === 1) setImmediate(this.#flush);
  }

  handOver(connection: Http1Connection, socket: Socket): void {
    this.forgetConnection(connection);
    this.#passToNodeHttp(socket);
  }

  /** Forgets a connection that has closed or was handed over. */
  forgetConnection(connection: Http1Connection): void {
    this.#connections.delete(connection);
    if (this.#connections.size > 0) return;
    clearInterval(this.#ticker);
    this.#ticker = undefined;
  }

  readonly #flush = (): void => {
    const connections = this.#toFlush;
    this.#toFlush = [];
    const nowMs = performance.now();
    for (const connection of connections) connection.flush(nowMs);
  };

  #tick(): void {
    const nowMs = performance.now();
    // Read what has arrived first, so that a long turn of this thread does not count against a peer.
    setImmediate(() => {
      for (const connection of this.#connections) connection.tick(nowMs);
    });
  }
}
