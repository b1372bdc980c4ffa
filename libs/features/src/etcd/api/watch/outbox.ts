/**
 * The send queue of one etcd watch stream, which carries the responses of several watches.
 *
 * A change cannot always be sent as it arrives. The client may be slow, or the event may need data
 * that must be read first: the key's previous entry, or a value that is stored in chunks. Such a
 * change passes through these stages:
 *   - `#queue` holds it, in an item whose field `to` is the watch.
 *   - A batch takes up to `batchEventsMax` events from the queue, and reads their missing data.
 *   - `#partialEvents` collects the events of one revision, which may span several batches.
 *   - The complete revision is sent, or waits in `#gathered` if it is a past one: from before the
 *     watch was created.
 *
 * Memory is counted in two places. Queued items count against a pool that all streams share
 * (`memory.revisions`). A response that is being built has a reservation (`#memory`), which is
 * enlarged if the response outgrows `fragmentBytes`.
 *
 * Invariants
 *   1. Responses leave in the order in which they were added. So progress never overtakes an event.
 *   2. An event that should have a previous entry is never sent without it: its watch fails
 *      instead.
 *   3. A revision is sent in one response, unless its watch allows splitting it into "fragments".
 *   4. Past revisions that arrive together are "gathered" into one response of up to
 *      `fragmentBytes`. It is sent early if other watches wait for memory.
 *   5. A batch reserves its memory before its values are read, and only while the output has room.
 *      A small last batch needs no reservation.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KvEntry } from '@kvstore/cluster-client';
import {
  errorRow,
  type Failure,
  failure,
  FailureException,
  isFailure,
  Limits,
  orThrow,
} from '@kvstore/contract';
import { SMALL_MESSAGE_BYTES } from '@kvstore/service';
import type { Change } from '@kvstore/state-machine';
import { ResponseMemory } from './response-memory.ts';
import type { CreateRequest, StreamOutput, StreamResponse, WatchEvent } from './watch-messages.ts';
import type { WatchSource } from './watch-source.ts';

export interface Recipient extends Pick<CreateRequest, 'id' | 'withPrevious' | 'allowsFragments'> {
  /**
   * The revision of the store when the watch was created. Revisions up to this one are "past", and
   * later ones are "new".
   */
  readonly createdAtRevision: number;
  /** The events of a failed watch are dropped. */
  readonly hasFailed: boolean;
}

export interface OutboxOwner<Watch extends Recipient> {
  /** Called when the queue has room again after `addEvents` returned false. */
  onRoomAvailable(): void;
  /**
   * Called if an event of `revision` cannot be sent. Must set `hasFailed`, and returns what to send
   * in its place.
   */
  onWatchFailed(recipient: Watch, why: Failure, revision: number): StreamResponse | undefined;
  /** Called with an unexpected exception. */
  onUnexpectedError(error: unknown): void;
}

export interface OutboxLimits {
  /**
   * The most events in a batch. Their previous entries are read concurrently, and each may be up to
   * 320 KiB.
   */
  readonly batchEventsMax: number;
  /**
   * The size limit of the queue, counting `EVENT_BYTES` for each event besides its key and value.
   */
  readonly queueBytesMax: number;
  /**
   * The size above which a response is split into fragments, if its watch allows that. Also the
   * size limit for gathering past revisions (invariant 4).
   */
  readonly fragmentBytes: number;
  /**
   * The size limit of a response with several events. A watch fails if a revision exceeds this
   * limit and cannot be split.
   */
  readonly responseBytesMax: number;
}

/** Events of one revision: all of them, or a slice. */
interface RevisionEvents<Watch> {
  readonly to: Watch;
  readonly revision: number;
  readonly changes: readonly Change[];
  /** False if further slices of the same revision follow. */
  readonly endsRevision: boolean;
  /** The bytes freed when this item is dequeued. The last slice counts for the whole revision. */
  readonly bytes: number;
}

/**
 * Past revisions of one watch, each complete, that are gathered into one response (invariant 4).
 */
interface Gathered<Watch> {
  readonly to: Watch;
  readonly events: WatchEvent[];
  revision: number;
  bytes: number;
}

type Item<Watch> =
  RevisionEvents<Watch> | { readonly to: Watch | undefined; readonly response: StreamResponse };

/**
 * The estimated size of an event without its key and value. A ready-made response in the queue
 * counts as this size too.
 */
const EVENT_BYTES = 256;
/** The smaller estimate for a delete in a response. In the queue, it counts as `EVENT_BYTES`. */
const DELETE_EVENT_BYTES = 128;
const READ_ATTEMPTS_MAX = 10;
const RETRY_PAUSE_MS = 200;

export class Outbox<Watch extends Recipient> {
  readonly #source: WatchSource;
  readonly #output: StreamOutput;
  readonly #owner: OutboxOwner<Watch>;
  readonly #limits: OutboxLimits;
  readonly #memory: ResponseMemory;
  #queue: Item<Watch>[] = [];
  /** The number of events of the first item that earlier batches have taken. */
  #eventsTaken = 0;
  #queuedBytes = 0;
  /** Events of a revision whose response is not complete yet. */
  #partialEvents: WatchEvent[] = [];
  #partialBytes = 0;
  /**
   * Past revisions that share a response. They are sent before anything else, and at the latest
   * when the queue is empty.
   */
  #gathered: Gathered<Watch> | undefined;
  /** Resolved when the output has room again. Undefined unless the output is full. */
  #drainWaiter: PromiseWithResolvers<void> | undefined;
  #isSending = false;
  #isClosed = false;

  constructor(
    source: WatchSource,
    output: StreamOutput,
    owner: OutboxOwner<Watch>,
    limits: OutboxLimits,
  ) {
    this.#source = source;
    this.#output = output;
    this.#owner = owner;
    this.#limits = limits;
    this.#memory = new ResponseMemory(source.memory, output.connection);
  }

  /**
   * The queue is normally full at `queueBytesMax`. Queued bytes also count against a memory pool
   * that all streams share (`memory.revisions`). While that pool is exhausted, the queue is full
   * unless it is empty.
   */
  get isFull(): boolean {
    if (this.#source.memory.revisions.isFull) return this.#queuedBytes > 0;
    return this.#queuedBytes >= this.#limits.queueBytesMax;
  }

  /** Whether everything was sent, and the output has room. */
  get isIdle(): boolean {
    return !this.#isSending && this.#drainWaiter === undefined;
  }

  /**
   * Sends a ready-made response, or queues it unless the outbox is idle. The response is dropped if
   * `recipient` fails before it is sent.
   */
  add(response: StreamResponse, recipient?: Watch): void {
    if (this.isIdle) return this.#send(response);
    this.#enqueue({ to: recipient, response });
  }

  /**
   * Adds the events of one revision. A small, new revision with no data to fetch bypasses an idle
   * queue. If this returns false, add no more events until `onRoomAvailable` is called.
   */
  addEvents(recipient: Watch, revision: number, changes: readonly Change[]): boolean {
    const bytes = inlineBytesOf(changes);
    const isSmall = bytes <= Math.min(SMALL_MESSAGE_BYTES, this.#limits.fragmentBytes);
    const isReadyToSend =
      isSmall && changes.every((change) => !needsPrevious(recipient, change) && !hasChunks(change));
    const isNewRevision = revision > recipient.createdAtRevision;
    if (this.isIdle && isNewRevision && isReadyToSend) {
      const events = changes.map(({ key, record }) => ({ key, record, previous: undefined }));
      this.#send({ id: recipient.id, revision, events });
      return true;
    }
    // Count at most `queueBytesMax`, because the excess is counted elsewhere. A larger revision
    // fills the queue, which pauses its watch. A paused watch keeps memory reserved for the whole
    // revision, in a reservation that all streams share.
    this.#enqueue({
      to: recipient,
      revision,
      changes,
      endsRevision: true,
      bytes: Math.min(bytes, this.#limits.queueBytesMax),
    });
    return !this.isFull;
  }

  /** Call when the output has room again. */
  resume(): void {
    this.#source.memory.backlogs.onDrained(this.#output.connection);
    this.#drainWaiter?.resolve();
    this.#drainWaiter = undefined;
  }

  close(): void {
    this.#addQueuedBytes(-this.#queuedBytes);
    this.#memory.release();
    this.#isClosed = true;
    this.#queue = [];
    this.resume();
  }

  #enqueue(item: Item<Watch>): void {
    if (this.#isClosed) return;
    this.#queue.push(item);
    this.#addQueuedBytes(queuedBytesOf(item));
    if (this.#isSending) return;
    this.#isSending = true;
    // Deferred, so that the revisions that arrive in this event loop turn form one batch.
    Promise.resolve()
      .then(() => this.#sendAll())
      .catch((error: unknown) => this.#owner.onUnexpectedError(error));
  }

  #addQueuedBytes(bytes: number): void {
    this.#queuedBytes += bytes;
    this.#source.memory.revisions.adjustHeldBytes(bytes);
  }

  async #sendAll(): Promise<void> {
    while (this.#queue.length > 0) {
      await this.#drainWaiter?.promise;
      if (!this.#isClosed) await this.#sendBatch();
      if (!this.isFull && this.#queuedBytes <= this.#limits.queueBytesMax / 2)
        this.#owner.onRoomAvailable();
    }
    this.#isSending = false;
  }

  /**
   * Takes a batch from the queue, reserves memory for it, reads its previous entries, and sends its
   * items in order. The memory stays reserved if a response is still unfinished.
   */
  async #sendBatch(): Promise<void> {
    const { batchEventsMax, fragmentBytes } = this.#limits;
    const batch = this.#takeBatch();
    // A response can span several batches, but only its first batch reserves memory: `reserve` has
    // no effect while a reservation is held. So if more items are queued, reserve enough for the
    // largest possible batch.
    const isLastBatch = this.#queue.length === 0;
    const bytes = isLastBatch
      ? worstCaseBytes(batch, fragmentBytes)
      : batchEventsMax * Limits.inlineBytesMax + fragmentBytes;
    if (bytes > SMALL_MESSAGE_BYTES) await this.#memory.reserve(bytes);
    const previousResults = await Promise.all(batch.map((item) => this.#readPrevious(item)));
    for (const [index, item] of batch.entries()) {
      if (this.#drainWaiter !== undefined) await this.#drainWaiter.promise;
      if (this.#gathered !== undefined && !canShareResponse(item, this.#gathered))
        await this.#sendGathered();
      if (this.#isClosed) return;
      this.#addQueuedBytes(-queuedBytesOf(item));
      if (item.to?.hasFailed === true) continue;
      if ('response' in item) this.#send(item.response);
      else await this.#sendEvents(item, previousResults[index] ?? []);
    }
    // `hasWaiters` means that other watches wait for the memory that this stream holds.
    if (isLastBatch || this.#memory.hasWaiters) await this.#sendGathered();
    if (this.#partialEvents.length === 0 && this.#gathered === undefined) this.#memory.release();
  }

  /** Takes whole items, or one slice of a revision with more events than a batch. */
  #takeBatch(): Item<Watch>[] {
    const { batchEventsMax } = this.#limits;
    const [first] = this.#queue;
    if (first !== undefined && 'changes' in first && first.changes.length > batchEventsMax) {
      return [this.#takeSlice(first)];
    }
    let itemCount = 0;
    let eventCount = 0;
    for (const item of this.#queue) {
      eventCount += 'response' in item ? 1 : item.changes.length;
      if (eventCount > batchEventsMax) break;
      itemCount += 1;
    }
    return this.#queue.splice(0, itemCount);
  }

  /** Takes the next slice of the queue's first item. The item is dequeued with its last slice. */
  #takeSlice(first: RevisionEvents<Watch>): RevisionEvents<Watch> {
    const start = this.#eventsTaken;
    const end = start + this.#limits.batchEventsMax;
    const changes = first.changes.slice(start, end);
    const needsMoreSlices = end < first.changes.length && !first.to.hasFailed;
    if (needsMoreSlices) {
      this.#eventsTaken = end;
      return { ...first, changes, endsRevision: false, bytes: 0 };
    }
    this.#eventsTaken = 0;
    this.#queue.shift();
    return { ...first, changes };
  }

  async #readPrevious(item: Item<Watch>): Promise<(KvEntry | Failure | undefined)[]> {
    if ('response' in item || item.to.hasFailed || this.#isClosed) return [];
    const read = async (change: Change): Promise<KvEntry | Failure | undefined> => {
      if (!needsPrevious(item.to, change)) return undefined;
      const found = await this.#withRetries(() => this.#source.readPrevious(change));
      if (found.kind === 'not-found') return historyGone();
      return found.kind === 'found' ? withCopiedValue(found.entry) : found;
    };
    return Promise.all(item.changes.map(read));
  }

  /**
   * Adds the events of one item to `#partialEvents`, and sends fragments on the way if the watch
   * allows them. After the last slice of a revision, a past revision is gathered, and a new one is
   * sent. `previousResults` has the result of `#readPrevious` for each change. A failed read or an
   * oversized response fails the watch.
   */
  async #sendEvents(
    { to: recipient, revision, changes, endsRevision }: RevisionEvents<Watch>,
    previousResults: readonly (KvEntry | Failure | undefined)[],
  ): Promise<void> {
    const { fragmentBytes, responseBytesMax } = this.#limits;
    try {
      for (const [index, change] of changes.entries()) {
        const previousEntry = orThrow(previousResults[index]);
        const bytes = eventBytesOf(change, previousEntry);
        if (recipient.allowsFragments && this.#partialBytes + bytes > fragmentBytes)
          await this.#sendFragment(recipient, revision);
        this.#partialBytes += bytes;
        // A single event is exempt from the limit, so that every value that the store has accepted
        // can be watched.
        if (this.#partialEvents.length > 0 && this.#partialBytes > responseBytesMax)
          throw new FailureException(tooLarge(responseBytesMax));
        // The response has outgrown the batch's reservation, so reserve memory for a response of
        // the maximum size.
        if (this.#partialBytes > fragmentBytes && !this.#isClosed) await this.#memory.enlarge();
        if (this.#isClosed) return;
        this.#partialEvents.push(await this.#eventOf(change, previousEntry));
      }
      if (!endsRevision) {
        // The revision continues in the next batch. If other watches wait for memory, send the
        // events so far as a fragment, so that `#sendBatch` can release the reservation.
        const shouldFreeMemory =
          recipient.allowsFragments &&
          this.#memory.hasWaiters &&
          this.#partialBytes > SMALL_MESSAGE_BYTES;
        if (shouldFreeMemory) await this.#sendFragment(recipient, revision);
        return;
      }
      if (revision <= recipient.createdAtRevision) await this.#gather(recipient, revision);
      else this.#send({ id: recipient.id, revision, events: this.#takePartialEvents() });
    } catch (error) {
      if (!(error instanceof FailureException)) throw error;
      // Discard the events of the failed revision. The gathered revisions before it are complete,
      // and are still sent.
      this.#takePartialEvents();
      await this.#sendGathered();
      const response = this.#owner.onWatchFailed(recipient, error.failure, revision);
      if (response !== undefined) this.#send(response);
    }
  }

  async #sendFragment(recipient: Watch, revision: number): Promise<void> {
    if (this.#partialEvents.length === 0) return;
    await this.#sendGathered();
    this.#send({ id: recipient.id, revision, events: this.#takePartialEvents(), isFragment: true });
    await this.#drainWaiter?.promise;
  }

  async #gather(recipient: Watch, revision: number): Promise<void> {
    const bytes = this.#partialBytes;
    if ((this.#gathered?.bytes ?? 0) + bytes > this.#limits.fragmentBytes)
      await this.#sendGathered();
    const gathered = (this.#gathered ??= { to: recipient, events: [], revision, bytes: 0 });
    for (const event of this.#takePartialEvents()) gathered.events.push(event);
    gathered.revision = revision;
    gathered.bytes += bytes;
  }

  /** Sends what is gathered, and waits until the output has room again. */
  async #sendGathered(): Promise<void> {
    if (this.#gathered === undefined) return;
    const { to: recipient, revision, events } = this.#gathered;
    this.#gathered = undefined;
    this.#send({ id: recipient.id, revision, events });
    await this.#drainWaiter?.promise;
  }

  /** Throws `FailureException`. */
  async #eventOf({ key, record }: Change, previousEntry?: KvEntry): Promise<WatchEvent> {
    return {
      key,
      record: record.kind === 'value' && record.chunks ? await this.#withFullValue(record) : record,
      previous:
        previousEntry?.chunks === undefined
          ? previousEntry
          : await this.#withFullValue(previousEntry),
    };
  }

  async #withFullValue<Entry extends KvEntry>(entry: Entry): Promise<Entry> {
    const value = orThrow(await this.#withRetries(() => this.#source.value(entry)));
    return { ...entry, value };
  }

  async #withRetries<Result extends object>(
    read: () => Promise<Result | Failure>,
  ): Promise<Result | Failure> {
    for (let attempt = 1; ; attempt++) {
      const result = await read();
      const isTransient = isFailure(result) && errorRow(result.code).retryable;
      if (!isTransient || attempt === READ_ATTEMPTS_MAX || this.#isClosed) return result;
      await sleep(RETRY_PAUSE_MS);
    }
  }

  #takePartialEvents(): WatchEvent[] {
    const events = this.#partialEvents;
    this.#partialEvents = [];
    this.#partialBytes = 0;
    return events;
  }

  /**
   * Writes a response. If that fills the output, later responses wait for `resume`.
   */
  #send(response: StreamResponse): void {
    if (this.#isClosed) return;
    const hasRoom = this.#output.send(response);
    if (hasRoom) return;
    this.#drainWaiter = Promise.withResolvers();
    // `backlogs` tracks the connections whose clients are slow to read.
    this.#source.memory.backlogs.recordWrite(this.#output.connection);
  }
}

function queuedBytesOf(item: Item<Recipient>): number {
  return 'response' in item ? EVENT_BYTES : item.bytes;
}

function canShareResponse<Watch extends Recipient>(
  item: Item<Watch>,
  { to: recipient }: Gathered<Watch>,
): boolean {
  return 'changes' in item && item.to === recipient && item.revision <= recipient.createdAtRevision;
}

/** Whether the watch asks for previous entries, and the key existed before the change. */
function needsPrevious({ withPrevious }: Recipient, { record }: Change): boolean {
  return (
    withPrevious && (record.kind === 'tombstone' || record.createRevision < record.modRevision)
  );
}

function hasChunks({ record }: Change): boolean {
  return record.kind === 'value' && record.chunks !== undefined;
}

function inlineBytesOf(changes: readonly Pick<Change, 'key' | 'record'>[]): number {
  let bytes = 0;
  for (const { key, record } of changes) {
    bytes += EVENT_BYTES + key.length + (record.kind === 'value' ? record.value.length : 0);
  }
  return bytes;
}

/** The size of an event in a response, including any values that are stored in chunks. */
function eventBytesOf({ key, record }: Change, previousEntry: KvEntry | undefined): number {
  const valueBytes = ({ chunks, value }: KvEntry): number => chunks?.bytes ?? value.length;
  const changeBytes =
    key.length + (record.kind === 'value' ? EVENT_BYTES + valueBytes(record) : DELETE_EVENT_BYTES);
  return previousEntry === undefined
    ? changeBytes
    : changeBytes + key.length + EVENT_BYTES + valueBytes(previousEntry);
}

/**
 * Upper bound on the memory of a batch. An event counts for at most `fragmentBytes`, because a
 * larger response gets a separate reservation (`enlarge`).
 */
function worstCaseBytes(batch: readonly Item<Recipient>[], fragmentBytes: number): number {
  let bytes = 0;
  for (const item of batch) {
    if ('response' in item) continue;
    for (const change of item.changes) {
      bytes += Math.min(eventBytesOf(change, undefined), fragmentBytes);
      if (needsPrevious(item.to, change)) bytes += Limits.inlineBytesMax;
    }
  }
  return bytes;
}

/**
 * Copies a small value. A view would keep the whole reply buffer alive, including large values from
 * other reads.
 */
function withCopiedValue(entry: KvEntry): KvEntry {
  return entry.value.length > SMALL_MESSAGE_BYTES
    ? entry
    : { ...entry, value: new Uint8Array(entry.value) };
}

function historyGone(): Failure {
  return failure('REVISION_COMPACTED', 'The previous value of a key is not stored any more.');
}

function tooLarge(bytesMax: number): Failure {
  const detail = `The events of one revision have more than ${bytesMax} bytes. Watch with fragment, or without prev_kv. Below 128 MiB, this limit grows with the node's memory.`;
  return failure('VALUE_TOO_LARGE', detail);
}
