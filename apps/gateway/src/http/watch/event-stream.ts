/**
 * Server-sent events (HTML, 9.2): `open`, then `change` for each revision, and `progress` while
 * there is none. The id of each event is its revision. So a browser that reconnects continues where
 * it was.
 */
import type { ServerResponse } from 'node:http';
import type { WatchedRevision } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import { type HttpReply, type HttpRequest, problemOf, REQUEST_ID_HEADER } from '@kvstore/nest-kit';
import { asJson, type Before, eventsOf, jsonOf, type WatchOutput } from '@kvstore/service';
import type { Revision } from '@kvstore/std';

export const EVENT_STREAM = 'text/event-stream';

/** If a client has not read this much, no further events are sent for now. */
const UNREAD_BYTES_MAX = 256 * 1024;
const RETRY_MS = 1_000;
/**
 * Time for a client to read the end of the stream. Otherwise its unread data would stay in memory.
 */
const LINGER_MS = 30_000;

export class EventStream implements WatchOutput {
  readonly #request: HttpRequest;
  readonly #reply: HttpReply;
  readonly #response: ServerResponse;
  readonly #opened: (why: Failure | undefined) => void;
  readonly #lingerMs: number;
  #isOpen = false;

  /** `opened` is called once, with the reason if the request must be refused. */
  constructor(
    request: HttpRequest,
    reply: HttpReply,
    opened: (why: Failure | undefined) => void,
    lingerMs = LINGER_MS,
  ) {
    this.#lingerMs = lingerMs;
    this.#request = request;
    this.#reply = reply;
    this.#response = reply.raw;
    this.#opened = opened;
  }

  open(revision: Revision): void {
    this.#begin();
    this.#write(`retry: ${RETRY_MS}\n${eventOf('open', revision, JSON.stringify({ revision }))}`);
    if (this.#request.raw.method === 'HEAD') this.#response.end();
    this.#opened(undefined);
  }

  changes(revision: WatchedRevision, before?: Before): boolean {
    return this.#write(
      before === undefined ? revision.as(changeEvent) : eventWith(revision, before),
    );
  }

  progress(revision: Revision): void {
    // Waiting data also shows the client that the connection is alive.
    if (this.#response.writableLength > 0) return;
    this.#write(eventOf('progress', revision, JSON.stringify({ revision })));
  }

  /**
   * Browsers reconnect by themselves. If history is missing, the event says so, and the browser
   * continues after the gap.
   */
  end(why: Failure, told: Revision | undefined): void {
    const oldest = why.code === 'REVISION_COMPACTED' ? why.extra?.['oldest'] : undefined;
    if (!this.#isOpen && oldest === undefined) {
      this.#opened(why);
      return;
    }
    this.#begin();
    const problem = JSON.stringify({ revision: told, ...problemOf(why, this.#request.id) });
    if (oldest !== undefined) this.#write(eventOf('compacted', oldest as Revision, problem));
    else this.#write(`event: failed\ndata: ${problem}\n\n`);
    this.#response.end();
    const linger = setTimeout(() => this.#response.destroy(), this.#lingerMs).unref();
    this.#response.on('close', () => clearTimeout(linger));
    this.#opened(undefined);
  }

  /** Reports why the watch did not open as an event, because an `EventSource` gives up on an error status. */
  askToReconnect(why: Failure): void {
    this.#begin();
    this.#write(`retry: ${RETRY_MS}\n`);
    this.end(why, undefined);
  }

  #begin(): void {
    if (this.#isOpen) return;
    this.#isOpen = true;
    this.#reply.hijack();
    this.#response.writeHead(200, {
      'content-type': EVENT_STREAM,
      'cache-control': 'no-store, no-transform',
      // nginx then passes events on at once instead of buffering them.
      'x-accel-buffering': 'no',
      [REQUEST_ID_HEADER]: this.#request.id,
    });
  }

  #write(text: string | Buffer): boolean {
    const response = this.#response;
    response.write(text);
    if (response.writableLength <= UNREAD_BYTES_MAX) return true;
    // Why uncorked: Node keeps written data until the end of the turn, and a large value would
    // count as unread for every client.
    response.socket?.uncork();
    return response.writableLength <= UNREAD_BYTES_MAX;
  }
}

function changeEvent(watched: WatchedRevision): Buffer {
  return Buffer.from(eventOf('change', watched.revision, watched.as(asJson)));
}

function eventWith(watched: WatchedRevision, before: Before): string {
  const { revision } = watched;
  return eventOf('change', revision, jsonOf(revision, eventsOf(watched, before)));
}

/** JSON has no line breaks, so the event needs only one `data` line. */
function eventOf(name: string, revision: Revision, data: string): string {
  return `id: ${revision}\nevent: ${name}\ndata: ${data}\n\n`;
}
