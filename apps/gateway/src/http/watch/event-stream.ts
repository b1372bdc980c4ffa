/**
 * Streams a watch as server-sent events (HTML, 9.2): `open`, then `change` for each revision, and
 * `progress` while idle. The id of these events is their revision, so a browser that reconnects
 * resumes where it left off. A watch that fails ends with `compacted` or `failed`.
 *
 * Invariant: no event has an id from which a client would resume beyond a change that it has missed.
 *
 * The HTTP response begins with the first write. Until then, the request can still be refused with
 * an error status.
 *
 * A watch with the option `current` starts with a snapshot of the existing keys. For such a watch,
 * `hasStoreInIds` is set, and event ids have the form `REVISION@STORE`. A client that reconnects to
 * a different store can then be recognized, and gets a new snapshot.
 */
import type { ValueForm } from '@kvstore/api';
import type { WatchedRevision } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import { type HttpReply, type HttpRequest, problemOf } from '@kvstore/nest-kit';
import {
  encodeRevisionJson,
  JSON_FORMS,
  SMALL_MESSAGE_BYTES,
  type WatchOutput,
} from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import { EventResponse } from './event-response.ts';

/** The id of a `compacted` event. A request that resumes from it is refused, so `EventSource` gives up. */
export const ENDED_ID = 'ended';

const RETRY_MS = 1_000;
const EVENT_END = Buffer.from('\n\n');

interface EventStreamOptions {
  readonly hasStoreInIds?: boolean;
  readonly valueForm?: ValueForm;
  /** How long the client may take to read the end of the stream before the connection is closed. */
  readonly lingerMs?: number;
}

export class EventStream implements WatchOutput {
  readonly format: WatchOutput['format'];
  readonly connection: EventResponse;
  readonly #request: HttpRequest;
  readonly #onOpened: (why: Failure | undefined) => void;
  readonly #hasStoreInIds: boolean;
  readonly #valueForm: ValueForm;
  #idSuffix = '';

  /**
   * `onOpened` is called with undefined when the stream has begun, or with the reason if the
   * request must be refused. Both `open` and `end` call `onOpened`, and only the first call counts.
   */
  constructor(
    request: HttpRequest,
    reply: HttpReply,
    onOpened: (why: Failure | undefined) => void,
    { hasStoreInIds = false, valueForm = 'text', lingerMs }: EventStreamOptions = {},
  ) {
    this.format = JSON_FORMS[valueForm].format;
    this.#valueForm = valueForm;
    this.#request = request;
    this.connection = new EventResponse(request, reply, lingerMs);
    this.#onOpened = onOpened;
    this.#hasStoreInIds = hasStoreInIds;
  }

  open(revision: Revision, store?: string): void {
    if (this.#hasStoreInIds && store !== undefined) this.#idSuffix = `@${store}`;
    const event = eventOf('open', this.#idOf(revision), JSON.stringify({ revision, store }));
    this.#write(`retry: ${RETRY_MS}\n${event}`);
    if (this.#request.raw.method === 'HEAD') this.connection.end();
    this.#onOpened(undefined);
  }

  /**
   * Returns false to pause the watch until the connection drains. `renderCached` encodes a revision
   * once for all watchers.
   */
  changes(watched: WatchedRevision): boolean {
    const json = watched.renderCached(JSON_FORMS[this.#valueForm].encode);
    // With the default id and value form, the whole event is the same for all watchers. A small
    // event is then cached and written in one piece.
    if (this.#idSuffix === '' && this.#valueForm === 'text' && json.length <= SMALL_MESSAGE_BYTES)
      return this.#write(watched.renderCached(changeEvent));
    // Write in parts, so that all watchers share the JSON without copying it.
    this.#write(headOf('change', this.#idOf(watched.revision)));
    this.#write(json);
    return this.#write(EVENT_END);
  }

  progress(revision: Revision): void {
    // Skip this event if data is buffered: that data will show the client that the connection is
    // alive.
    if (this.connection.unsentBytes > 0) return;
    this.#write(eventOf('progress', this.#idOf(revision), JSON.stringify({ revision })));
  }

  /**
   * Ends the watch in one of three ways:
   *   - If its revision is compacted, with a `compacted` event, which ends the watch for good.
   *   - Otherwise, if the response has begun, with a `failed` event.
   *   - Otherwise without an event: the failure goes to `onOpened`, which refuses the request.
   */
  end(why: Failure, deliveredRevision: Revision | undefined): void {
    const isCompacted = why.code === 'REVISION_COMPACTED' && why.extra?.['oldest'] !== undefined;
    if (!this.connection.hasBegun && !isCompacted) {
      this.#onOpened(why);
      return;
    }
    const problem = JSON.stringify({
      revision: deliveredRevision,
      ...problemOf(why, this.#request.id),
    });
    if (isCompacted) this.#write(eventOf('compacted', ENDED_ID, problem));
    else this.#write(`event: failed\ndata: ${problem}\n\n`);
    this.connection.end();
    this.#onOpened(undefined);
  }

  /**
   * Reports a failure to open the watch as an event, because an `EventSource` stops reconnecting
   * after an HTTP error status. Writing the `retry` line begins the response, so that `end` sends
   * an event instead of refusing the request.
   */
  askToReconnect(why: Failure): void {
    this.#write(`retry: ${RETRY_MS}\n`);
    this.end(why, undefined);
  }

  #idOf(revision: Revision): string {
    return `${revision}${this.#idSuffix}`;
  }

  /** Returns whether the connection has room for more. The text is written in either case. */
  #write(text: string | Buffer): boolean {
    this.connection.write(text);
    return !this.connection.isFull;
  }
}

function changeEvent(watched: WatchedRevision): Buffer {
  return Buffer.concat([
    Buffer.from(headOf('change', watched.revision)),
    watched.renderCached(encodeRevisionJson),
    EVENT_END,
  ]);
}

/** JSON has no line breaks, so the event needs only one `data` line. */
function eventOf(name: string, id: Revision | string, data: string): string {
  return `${headOf(name, id)}${data}\n\n`;
}

function headOf(name: string, id: Revision | string): string {
  return `id: ${id}\nevent: ${name}\ndata: `;
}
