/**
 * One of the watches on a WebSocket. While the socket's send buffer is full, the next revision
 * waits here. That revision is encoded only when there is room.
 *
 * The watch calls the methods of `WatchOutput` (`open`, `changes`, `progress`, `end`), which write
 * to the client. The owner of the socket calls the others, which control the watch.
 */
import type { ValueForm } from '@kvstore/api';
import type { WatchedRevision } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import { problemOf } from '@kvstore/nest-kit';
import { JSON_FORMS, type Watching, type WatchOutput } from '@kvstore/service';
import type { Revision } from '@kvstore/std';
import type { OpenSocket } from '../websocket/open-socket.ts';

export type SubscriptionId = string | number;

interface Owner {
  /** Queues the subscription. The owner must call its `tryResume` when the socket has room. */
  onSubscriptionPaused(subscription: Subscription): void;
  onSubscriptionEnded(subscription: Subscription): void;
}

export class Subscription implements WatchOutput {
  readonly format: WatchOutput['format'];
  readonly id: SubscriptionId;
  readonly connection: OpenSocket;
  readonly #owner: Owner;
  /** Whether a value with a JSON content type is sent as text or as JSON. */
  readonly #valueForm: ValueForm;
  #watching: Watching | undefined;
  #pending: WatchedRevision | undefined;
  #lastSentRevision: Revision | undefined;

  constructor(id: SubscriptionId, socket: OpenSocket, owner: Owner, valueForm: ValueForm) {
    this.format = JSON_FORMS[valueForm].format;
    this.#valueForm = valueForm;
    this.id = id;
    this.connection = socket;
    this.#owner = owner;
  }

  /** Attaches the running watch, which must have been started with this subscription as its output. */
  attachWatch(watching: Watching): void {
    this.#watching = watching;
  }

  close(): void {
    this.#watching?.close();
  }

  /**
   * Sends the pending revision and resumes the watch. Returns false if the socket is full again, in
   * which case the caller must retry after the next drain.
   */
  tryResume(): boolean {
    const next = this.#pending;
    if (next !== undefined) this.#watching?.runGuarded(() => this.#sendChange(next));
    this.#pending = undefined;
    if (this.connection.isFull) return false;
    this.#watching?.resume();
    return true;
  }

  open(revision: Revision, store?: string): void {
    this.#lastSentRevision = revision;
    this.#sendMessage('subscribed', { revision, store });
  }

  /** Returns false to pause the watch until `tryResume` succeeds. */
  changes(revision: WatchedRevision): boolean {
    if (this.connection.isFull) this.#pending = revision;
    else this.#sendChange(revision);
    // Check again, because the change that was just sent may have filled the buffer.
    if (!this.connection.isFull) return true;
    this.#owner.onSubscriptionPaused(this);
    return false;
  }

  /** Sends nothing if data is pending: that data will show the client that the connection is alive. */
  progress(revision: Revision): void {
    if (this.#pending === undefined && !this.connection.isFull)
      this.#sendMessage('progress', { revision });
  }

  end(why: Failure, deliveredRevision: Revision | undefined): void {
    this.#owner.onSubscriptionEnded(this);
    const op = why.code === 'REVISION_COMPACTED' ? 'compacted' : 'error';
    // Tell the client where to resume. If a revision is pending, `deliveredRevision` includes it
    // although it was never sent, so report the last sent revision instead.
    const revision = this.#pending === undefined ? deliveredRevision : this.#lastSentRevision;
    this.#sendMessage(op, { revision, ...problemOf(why, this.connection.requestId) });
  }

  #sendMessage(op: string, body: object): void {
    this.connection.send(JSON.stringify({ op, id: this.id, ...body }));
  }

  #sendChange(revision: WatchedRevision): void {
    const start = `{"op":"change","id":${JSON.stringify(this.id)},`;
    this.connection.sendParts(start, revision.renderCached(REST_OF_CHANGE[this.#valueForm]));
    this.#lastSentRevision = revision.revision;
  }
}

/**
 * Encodes a change as JSON without its opening brace. All subscriptions share these bytes, and each
 * prepends its own `op` and `id`.
 */
const REST_OF_CHANGE: Readonly<Record<ValueForm, (watched: WatchedRevision) => Buffer>> = {
  text: (watched) => watched.renderCached(JSON_FORMS.text.encode).subarray(1),
  json: (watched) => watched.renderCached(JSON_FORMS.json.encode).subarray(1),
};
