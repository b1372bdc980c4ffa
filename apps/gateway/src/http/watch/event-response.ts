/** An HTTP response that carries server-sent events of any kind. The first write sends the headers. */
import type { ServerResponse } from 'node:http';
import { type HttpReply, type HttpRequest, REQUEST_ID_HEADER } from '@kvstore/nest-kit';
import type { WatchConnection } from '@kvstore/service';
import { EVENT_STREAM } from '../accept.ts';

/** Sending pauses while a client has more unread bytes than this. */
const UNREAD_BYTES_MAX = 256 * 1024;
/**
 * How long a client may take to read the end of the stream. Without a limit, its unread data would
 * stay in memory.
 */
const LINGER_MS = 30_000;

export class EventResponse implements WatchConnection {
  readonly #requestId: string;
  readonly #reply: HttpReply;
  readonly #response: ServerResponse;
  readonly #lingerMs: number;

  constructor(request: HttpRequest, reply: HttpReply, lingerMs = LINGER_MS) {
    this.#requestId = request.id;
    this.#reply = reply;
    this.#response = reply.raw;
    this.#lingerMs = lingerMs;
  }

  get hasBegun(): boolean {
    return this.#response.headersSent;
  }

  /** True for a TLS socket, which copies each message to encrypt it. */
  get copiesMessages(): boolean {
    return 'encrypted' in this.#response.req.socket;
  }

  get unsentBytes(): number {
    return this.#response.destroyed ? 0 : this.#response.writableLength;
  }

  /** The response emits `drain` when this becomes false. */
  get isFull(): boolean {
    return this.unsentBytes > UNREAD_BYTES_MAX;
  }

  write(events: string | Buffer): void {
    if (!this.hasBegun) this.#begin();
    this.#response.write(events);
    // Node holds writes back until the end of the event loop turn. Flush now, or one large event
    // would make even a fast client look slow.
    if (this.isFull) this.#response.socket?.uncork();
  }

  end(): void {
    this.#response.end();
    const linger = setTimeout(() => this.#response.destroy(), this.#lingerMs).unref();
    this.#response.on('close', () => clearTimeout(linger));
  }

  /** Answers with an error status in place of the stream, after which `EventSource` gives up. */
  refuse(status: number, json: string): void {
    this.#reply.hijack();
    const headers = { 'content-type': 'application/json', [REQUEST_ID_HEADER]: this.#requestId };
    this.#response.writeHead(status, headers).end(json);
  }

  disconnect(): void {
    this.#response.destroy();
  }

  #begin(): void {
    this.#reply.hijack();
    this.#response.writeHead(200, {
      'content-type': EVENT_STREAM,
      'cache-control': 'no-store, no-transform',
      // Tells nginx to forward events immediately instead of buffering them.
      'x-accel-buffering': 'no',
      [REQUEST_ID_HEADER]: this.#requestId,
    });
  }
}
