/**
 * Passes the revisions of one watch to its output. Slow clients could fill the gateway's memory
 * with unsent changes, so all watches share a budget. A `Hold` is a reservation in that budget,
 * which may have to wait before it is granted.
 *
 * There are two kinds of output. One with a `format` has its messages built and reserved here. One
 * without has its own queue and reserves the memory of its messages itself, so it skips step 2
 * below.
 *
 * A small revision goes straight through without any reservation, if nothing is ahead of it and the
 * client keeps up. Any other revision takes these steps:
 *   1. `#admit` reserves memory for the revision, which then waits in the queue.
 *   2. When the output has room, `#buildAndWrite` reserves memory for the message, and builds it.
 *   3. After `#write`, the holds go to `backlogs`, which tracks what each client has yet to read.
 *
 * `watched.renderCached(f)` returns `f(watched)`, computed once for all watches of the revision.
 *
 * A watch may begin with a snapshot of the existing keys, whose pages are passed on like revisions.
 *
 * Invariants
 *   1. Revisions are passed on in order, each once and whole.
 *   2. Every queued revision has reserved memory, except one tiny revision. If the memory is not
 *      granted at once, the revision is declined: the watch keeps only its position, and reads it
 *      again from history once the memory is granted.
 *   3. The memory of a message built in step 2 is reserved from before it is built until the client
 *      has read it.
 */
import {
  type Delivered,
  type KvCluster,
  rangeName,
  type WatchedChange,
  WatchedRevision,
  type WatchRange,
} from '@kvstore/cluster-client';
import type { Revision } from '@kvstore/std';
import { UNRESERVED_BACKLOG_BYTES_MAX } from './memory/backlogs.ts';
import { LARGEST_ENTRY, type MessageFormat, sizesOf } from './memory/event-sizes.ts';
import type { Hold } from './memory/memory-pool.ts';
import type { WatchMemory } from './memory/watch-memory.ts';
import { previousCountOf, SharedMessage } from './shared-message.ts';
import type { WatchOutput } from './watch-output.ts';
import type { WatchTarget } from './watch-target.ts';

export interface QueueOwner {
  /** Called when the queue accepts revisions again. */
  onRoomAvailable(): void;
  /**
   * Called when a revision is too large for any message. It has been dropped, with all revisions
   * queued after it.
   */
  onTooLarge(watched: WatchedRevision, bytesMax: number): void;
  onError(error: unknown): void;
}

interface QueuedRevision {
  readonly watched: WatchedRevision;
  readonly hold: Hold | undefined;
}

const QUEUED_MAX = 16;
/** A message up to this size needs no reservation while its client keeps up. */
export const SMALL_MESSAGE_BYTES = 16 * 1024;
/**
 * A revision up to this size may wait in an otherwise empty queue without a reservation, because it
 * takes no more memory than the watch itself.
 */
const TINY_BYTES = 2 * 1024;
/**
 * Keys and values are views into the storage's reply buffers. A revision is copied before it is
 * queued (`detachedCopy`), so that it does not keep those buffers alive. Above this size it is not
 * copied: it fills most of the buffers, so a copy would free little.
 */
const COPIED_BYTES_MAX = 1024 * 1024;

export class ChangeQueue {
  readonly client: KvCluster;
  /**
   * The watched range. Watches of the same range share their reservations. A live query (a watch of
   * an index) looks up its index and replaces this range before the first revision arrives.
   */
  range: WatchRange;
  isClosed = false;
  /** The last revision reported to the output. */
  lastSent: Revision | undefined;
  readonly #target: WatchTarget;
  readonly #output: WatchOutput;
  readonly #memory: WatchMemory;
  readonly #owner: QueueOwner;
  readonly #queued: QueuedRevision[] = [];
  /**
   * The memory requested for the revision that was declined. `key` is that revision's sharing key
   * (`#sharingKeyOf`). Once the hold is granted, the watch reads the revision again.
   */
  #declined: { readonly key: string | undefined; readonly hold: Hold<WatchedRevision> } | undefined;
  /** The reservations of the message that is being built. Undefined if none is being built. */
  #buildingHolds: Hold[] | undefined;
  /**
   * The reservations (possibly none) of the message that filled the output. Undefined while the
   * output has room.
   */
  #unsentHolds: readonly (Hold | undefined)[] | undefined;
  #isWatchPaused = false;

  constructor(
    client: KvCluster,
    target: WatchTarget,
    output: WatchOutput,
    memory: WatchMemory,
    owner: QueueOwner,
  ) {
    this.client = client;
    this.range = target.range;
    this.#target = target;
    this.#output = output;
    this.#memory = memory;
    this.#owner = owner;
  }

  get isEmpty(): boolean {
    return this.#queued.length === 0;
  }

  /**
   * Returns true if more revisions may follow, and false if the watch must pause after this one.
   * Returns 'declined' if there is no memory for this revision.
   */
  add(watched: WatchedRevision): Delivered {
    if (this.#canBypassQueue(watched)) {
      // An output without a format queues revisions itself, so it gets a copy that keeps no reply
      // buffer alive.
      this.#write(this.#output.format === undefined ? watched.renderCached(detachedCopy) : watched);
    } else {
      const admitted = this.#admit(watched);
      if (admitted === undefined) return 'declined';
      this.#queued.push(admitted);
      this.#sendNext();
    }
    this.#isWatchPaused = this.#mustPauseAfter(watched);
    return !this.#isWatchPaused;
  }

  #mustPauseAfter(watched: WatchedRevision): boolean {
    // Pages of a snapshot go one at a time: the watch pauses until the page is written and the
    // output has room.
    if (watched.snapshot !== undefined) return !this.#isIdle;
    // Even while the output is full, one revision is queued. Otherwise every short delay of the
    // client would make the watch reread the next revision from history.
    const queuedMax = this.#isOutputFull ? 1 : QUEUED_MAX;
    return this.#queued.length >= queuedMax;
  }

  /** Called when the output has room again. */
  resume(): void {
    this.#handOverUnsentHolds();
    // Room means that the client has read something only if the output has a format. Any other
    // output may merely have room in its own queue.
    if (this.#output.format !== undefined) this.#memory.backlogs.onDrained(this.#output.connection);
    this.#sendNext();
  }

  close(): void {
    this.isClosed = true;
    this.#handOverUnsentHolds();
    this.#dropQueued();
  }

  get #isIdle(): boolean {
    return this.isEmpty && !this.#isOutputFull;
  }

  get #isOutputFull(): boolean {
    return this.#unsentHolds !== undefined;
  }

  get #isBuildingMessage(): boolean {
    return this.#buildingHolds !== undefined;
  }

  /**
   * Whether the revision may be written at once, without a reservation. It must be small, no other
   * revision may be ahead of it, and the client must be keeping up.
   */
  #canBypassQueue(watched: WatchedRevision): boolean {
    const { format, connection } = this.#output;
    if (!this.#isIdle || this.#declined !== undefined) return false;
    if (connection.unsentBytes > UNRESERVED_BACKLOG_BYTES_MAX) return false;
    if (format !== undefined)
      return (
        this.#previousEntryCount(watched) === 0 &&
        this.#worstCaseBytes(watched, format) <= SMALL_MESSAGE_BYTES
      );
    return (
      !this.#memory.revisions.isFull &&
      watched.renderCached(sizesOf).heapBytes <= SMALL_MESSAGE_BYTES
    );
  }

  /**
   * Reserves memory for a revision, unless it is tiny, and returns the item to queue. If the memory
   * is not granted at once, declines the revision and returns undefined.
   */
  #admit(watched: WatchedRevision): QueuedRevision | undefined {
    const { heapBytes } = watched.renderCached(sizesOf);
    const declined = this.#declined;
    this.#declined = undefined;
    if (declined === undefined && this.isEmpty && heapBytes <= TINY_BYTES)
      return { watched: watched.renderCached(detachedCopy), hold: undefined };
    const key = this.#sharingKeyOf(watched);
    let hold: Hold<WatchedRevision>;
    if (declined !== undefined && declined.key === key) {
      // This is the declined revision, read again, so reuse the reservation made for it. A snapshot
      // page may have a different size this time.
      hold = declined.hold;
      hold.resize(heapBytes);
    } else {
      declined?.hold.release();
      hold = this.#memory.revisions.hold(heapBytes, key);
    }
    if (hold.isGranted)
      return { watched: hold.getOrCreateValue(() => watched.renderCached(detachedCopy)), hold };
    this.#declined = { key, hold };
    this.#resumeWatchWhenGranted(hold).catch(this.#onError);
    return undefined;
  }

  /**
   * This handler is a field, because a closure created in `#admit` would keep the declined revision
   * in memory.
   */
  readonly #onError = (error: unknown): void => this.#owner.onError(error);

  async #resumeWatchWhenGranted(hold: Hold): Promise<void> {
    await hold.granted;
    if (this.#declined?.hold === hold) this.#owner.onRoomAvailable();
  }

  /**
   * Sends queued revisions until the output is full or the queue is empty. For an output with a
   * format, this starts only one `#buildAndWrite`, which calls this method again when it is done.
   */
  #sendNext(): void {
    const { format } = this.#output;
    while (!this.isClosed && !this.#isBuildingMessage && !this.#isOutputFull) {
      const [next] = this.#queued;
      if (next === undefined) return this.#resumeWatch();
      if (format !== undefined) {
        this.#buildAndWrite(next, format).catch(this.#onError);
        return;
      }
      this.#write(next.watched, next.hold);
      this.#queued.shift();
    }
  }

  #resumeWatch(): void {
    if (!this.#isWatchPaused) return;
    this.#isWatchPaused = false;
    this.#owner.onRoomAvailable();
  }

  /**
   * Builds and writes the message for the first queued revision:
   *   1. Reserves memory for the worst case.
   *   2. Builds the message, which reads the keys' previous entries if the watch asked for them.
   *   3. Adjusts the reservation to the real size.
   *   4. Reserves more if the connection will copy a large message, as TLS does to encrypt it.
   *
   * Watches that need the same message share both the message and its reservation. If the queue is
   * closed during an `await`, `close` releases the reservations.
   */
  async #buildAndWrite(
    { watched, hold: revisionHold }: QueuedRevision,
    format: MessageFormat,
  ): Promise<void> {
    const { messageBytesMax, readsMax } = this.#memory;
    const { previous: withPrevious } = this.#target;
    const bytesMax = Math.min(messageBytesMax, format.bytesMax ?? Infinity);
    const reservedBytes = Math.min(this.#worstCaseBytes(watched, format), bytesMax);
    const key = this.#sharingKeyOf(watched);
    // A snapshot page or a format without a name has no sharing key, so its message is not shared.
    const messageKey = key && format.name && `${format.name} ${withPrevious} ${key}`;
    const hold = this.#memory.holdMessage(reservedBytes, messageKey);
    const holds: Hold[] = [hold];
    this.#buildingHolds = holds;
    await hold.granted;
    if (this.isClosed) return;
    const changesBytes = format.bytesOf(watched.renderCached(sizesOf));
    const sharedMessage = hold.getOrCreateValue(
      () => new SharedMessage(watched, { format, withPrevious, bytesMax, readsMax }),
    );
    // `message` is undefined if it would be too large even without the previous values.
    const message = changesBytes > bytesMax ? undefined : await sharedMessage.getOrBuild(this);
    if (this.isClosed) return;
    if (message === undefined) {
      this.#dropQueued();
      return this.#owner.onTooLarge(watched, bytesMax);
    }
    const messageBytes = changesBytes + format.bytesOf(sharedMessage.previousSizes);
    hold.resize(sharedMessage.previousSizes.heapBytes + messageBytes);
    if (messageBytes > SMALL_MESSAGE_BYTES && this.#output.connection.copiesMessages === true) {
      const copy = this.#memory.copies.hold(messageBytes);
      holds.push(copy);
      await copy.granted;
      if (this.isClosed) return;
    }
    this.#write(message, revisionHold, ...holds);
    this.#queued.shift();
    this.#buildingHolds = undefined;
    this.#sendNext();
  }

  #write(watched: WatchedRevision, ...holds: readonly (Hold | undefined)[]): void {
    const hasRoom = this.#output.changes(watched);
    this.lastSent = watched.revision;
    // Without a hold, this call only lets `backlogs` notice a slow connection.
    this.#memory.backlogs.recordWrite(this.#output.connection);
    // The output counts as full until the holds are handed over: now, or in `resume`.
    this.#unsentHolds = holds;
    if (hasRoom) this.#handOverUnsentHolds();
  }

  /**
   * Hands the last message's reservations to `backlogs`, which releases them once the client has
   * read the message.
   */
  #handOverUnsentHolds(): void {
    for (const hold of this.#unsentHolds ?? [])
      this.#memory.backlogs.recordWrite(this.#output.connection, hold);
    this.#unsentHolds = undefined;
  }

  #dropQueued(): void {
    this.#declined?.hold.release();
    this.#declined = undefined;
    for (const hold of this.#buildingHolds ?? []) hold.release();
    this.#buildingHolds = undefined;
    for (const { hold } of this.#queued.splice(0)) hold?.release();
  }

  /**
   * A watch may ask for the previous entry of each changed key, whose size is unknown until it is
   * read. Returns the size of the message if all those entries have the maximum size.
   */
  #worstCaseBytes(watched: WatchedRevision, format: MessageFormat): number {
    const changesBytes = format.bytesOf(watched.renderCached(sizesOf));
    const previousEntries = this.#previousEntryCount(watched);
    if (previousEntries === 0) return changesBytes;
    return (
      changesBytes + previousEntries * (LARGEST_ENTRY.heapBytes + format.bytesOf(LARGEST_ENTRY))
    );
  }

  #previousEntryCount(watched: WatchedRevision): number {
    return this.#target.previous ? watched.renderCached(previousCountOf) : 0;
  }

  /**
   * Returns a key that is equal for watches that get the same changes. Pages of a snapshot are not
   * shared.
   */
  #sharingKeyOf({ revision, snapshot }: WatchedRevision): string | undefined {
    if (snapshot !== undefined) return undefined;
    const { store, limit, reverse = false } = this.#target;
    return `${store?.id} ${revision} ${limit} ${reverse} ${rangeName(this.range)}`;
  }
}

/**
 * Copies keys and values out of their reply buffer, unless the revision is large.
 */
function detachedCopy(watched: WatchedRevision): WatchedRevision {
  if (watched.renderCached(sizesOf).heapBytes > COPIED_BYTES_MAX) return watched;
  return new WatchedRevision(watched.revision, watched.changes.map(copyOf), watched.snapshot);
}

function copyOf(change: WatchedChange): WatchedChange {
  const { key, record } = change;
  const copy =
    record.kind === 'value' ? { ...record, value: new Uint8Array(record.value) } : record;
  return { ...change, key: new Uint8Array(key), record: copy };
}
