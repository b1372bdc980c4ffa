/**
 * Delivers key changes once and in order, for `for await`. A watch resumes automatically after an
 * interruption. Unconsumed events are buffered up to a limit. Beyond that, the watch pauses, and
 * later resumes from the store's history.
 *
 * With the option `current`, the watch first delivers a snapshot: all existing entries, as of one
 * revision. If such a watch cannot resume from history, it takes another snapshot and delivers only
 * the differences. It also starts over if it finds a different or restored store, in which the
 * revisions that it knows mean nothing. A watch without `current` fails instead.
 *
 * A watch starts in one of three ways:
 *   - Without `current`, it just subscribes on the socket.
 *   - With `current` on a live query or one key, it subscribes, and the store sends
 *     the snapshot.
 *   - With `current` on a key range, it lists the range, then subscribes from the listing's
 *     revision. During the listing, a temporary subscription holds its place on the socket.
 *
 * With `current` and a `fromRevision` above 0, it resumes as the protocol does: it delivers the
 * changes after that revision or, if history lacks them, a whole snapshot. Its first snapshot is
 * then not delivered. It only fills `KnownKeys`, so that a later gap can be bridged with deletes.
 * A reader with `onReset` needs no such deletes, so that snapshot is skipped.
 */
import {
  checkBoolean,
  checkCount,
  checkFunction,
  checkOptions,
  invalid,
  type Rules,
} from '../../model/checks.ts';
import { Entry } from '../../model/entry.ts';
import { KvError } from '../../model/errors.ts';
import { checkSignal } from '../../model/options.ts';
import type { JsonPage } from '../../model/page.ts';
import { deferred } from '../../runtime/deferred.ts';
import { sleep } from '../../runtime/timer.ts';
import { EventQueue } from './event-queue.ts';
import {
  eventOf,
  hasAllValues,
  type JsonEvent,
  type WatchBatch,
  type WatchEvent,
  withLoadedValues,
} from './events.ts';
import { KnownKeys } from './known-keys.ts';
import { LIVE_QUERY_RULES, liveQueryFields, type LiveQueryOptions } from './live-query.ts';
import { SnapshotListing } from './snapshot-listing.ts';
import type { Subscriber } from './subscriber.ts';
import type { SnapshotPageFlags, Subscription } from './subscription.ts';
import type { KeySelector } from './watched-keys.ts';

export interface WatchOptions extends LiveQueryOptions {
  /**
   * Delivers the existing entries first, as puts, and then the changes. After an outage longer than
   * the history retention, the watch reports the current entries and the deleted keys: intermediate
   * states are missed, but never the latest one.
   */
  readonly current?: boolean;
  /**
   * Delivers the changes after this revision. 0 means all retained history. By default, the watch
   * starts from now. With `current`, the changes come in place of the existing entries, unless the
   * revision is 0 or history lacks them.
   */
  readonly fromRevision?: number;
  /**
   * With `current`: called and awaited before the watch delivers all existing entries. Drop the
   * keys that you have from an earlier watch, because those that are gone get no delete.
   */
  readonly onReset?: () => unknown;
  /** Includes the previous entry in each event. */
  readonly previous?: boolean;
  /** Ends the watch. */
  readonly signal?: AbortSignal;
  /**
   * Values above 320 KiB are not read: `entry.size` says how large they are, and `entry.stream()`
   * reads them.
   */
  readonly omitLarge?: boolean;
}

/** The range to watch, and the parts of the client that a watch uses. */
export interface WatchSource {
  readonly subscriber: Subscriber;
  /** Aborts when the client closes, which also ends the watch. */
  readonly closing: AbortSignal;
  /** The same for a client of `withToken`. */
  readonly borrowerClosing: AbortSignal | undefined;
  readonly namespace: string;
  readonly range: KeySelector;
  /**
   * Lists the range in pages, all at one revision. Each page's timeout is extended by `extraMs`.
   */
  readonly list: (extraMs: number) => AsyncIterable<JsonPage>;
  /** Reads the large value that an entry omits, and returns the entry with that value. */
  readonly loadLargeValue: (entry: Entry) => Promise<Entry>;
}

const RULES: Rules = {
  ...LIVE_QUERY_RULES,
  current: checkBoolean,
  fromRevision: checkCount,
  onReset: checkFunction,
  previous: checkBoolean,
  signal: checkSignal,
  omitLarge: checkBoolean,
};

/** Marks the place in the queue at which `onReset` is called. It makes a batch even without events. */
const RESET = { type: 'reset', revision: 0 } as const;

/** The delay before retrying the read of a large value. */
const RETRY_DELAY_MS = 200;

export class Watch<Value = unknown>
  implements AsyncIterableIterator<WatchEvent<Value>, undefined>, AsyncDisposable
{
  /**
   * Resolves once the watch is established, with the revision at which it starts. Every later write
   * is delivered.
   */
  readonly ready: Promise<number>;
  readonly #source: WatchSource;
  readonly #options: WatchOptions;
  readonly #readyDeferred = deferred<number>();
  /**
   * Shared with the socket, which advances `fromRevision` to each revision that it receives.
   * Subscribing with this object again therefore resumes the watch.
   */
  readonly #subscription: Subscription;
  /**
   * The keys delivered so far, so that a repeated snapshot yields only differences. Undefined means
   * that the option `current` is off.
   */
  readonly #knownKeys: KnownKeys | undefined;
  /**
   * Whether the snapshot arrives on the socket instead of being listed. A live query needs this,
   * because a listing lacks `order`. So does one key, whose reader may not be allowed to
   * list.
   */
  readonly #isSnapshotOnSocket: boolean;
  /** Set while the keys are learned. The watch then resumes from this revision. */
  #resumesFrom: number | undefined;
  /**
   * The revision of the last change or snapshot received on the socket. Used only to notice that
   * the store's revisions have gone back.
   */
  #lastSocketRevision = 0;
  /**
   * Whether a rejection of the subscription as invalid points to a different or restored store. It
   * does if the store has accepted the subscription before, or if the revision is the caller's.
   */
  #mayBeOtherStore: boolean;
  #convert: ((event: WatchEvent) => Promise<WatchEvent<Value>>) | undefined;
  #onConnection: ((isConnected: boolean) => void) | undefined;
  #subscriptionId: number | undefined;
  readonly #queue = new EventQueue<WatchEvent<Value> | typeof RESET>(() => this.#resumeIfPaused());
  readonly #listing: SnapshotListing;
  /**
   * The revision of the last change or whole snapshot that was queued. Used only for the revision
   * that is reported while a snapshot is read.
   */
  #queuedRevision: number;
  #error: unknown;
  #isDone = false;
  /** Whether the watch has unsubscribed because the queue was full. An empty queue resumes it. */
  #isPaused = false;

  constructor(source: WatchSource, options: WatchOptions) {
    checkOptions(options, RULES);
    const { current = false, fromRevision = 0, onReset } = options;
    if (onReset !== undefined && !current) throw invalid('onReset needs the option current');
    this.#source = source;
    this.#options = options;
    this.#queuedRevision = fromRevision;
    this.#knownKeys = current ? new KnownKeys() : undefined;
    this.#mayBeOtherStore = fromRevision > 0;
    const startsWithSnapshot = current && (fromRevision === 0 || onReset === undefined);
    if (startsWithSnapshot && fromRevision > 0) this.#resumesFrom = fromRevision;
    const liveQuery = liveQueryFields(options);
    const canList = liveQuery === undefined && source.range.key === undefined;
    this.#isSnapshotOnSocket = !canList && current;
    this.ready = this.#readyDeferred.promise;
    // Avoid an unhandled rejection. A program that does not await `ready` gets the failure when it
    // reads.
    this.ready.catch(() => undefined);
    this.#subscription = {
      selector: {
        ...source.range,
        ...liveQuery,
        ...(this.#isSnapshotOnSocket && { current: true }),
      },
      namespace: source.namespace,
      includesPrevious: options.previous === true,
      fromRevision: startsWithSnapshot ? undefined : options.fromRevision,
      hasBegun: false,
      storeId: undefined,
      onSubscribed: (revision) => this.#onSubscribed(revision),
      onChange: (revision, events, snapshot) =>
        snapshot
          ? this.#onSnapshotPage(revision, events, snapshot)
          : this.#onChanges(revision, events),
      onProgress: (revision) => this.#advanceTo(revision),
      onInterrupted: () => this.#onConnection?.(false),
      onFailure: (error) => this.#onSubscriptionFailed(error),
    };
    this.#listing = new SnapshotListing({
      subscription: this.#subscription,
      list: source.list,
      isDone: () => this.#isDone,
      subscribe: (probe) => this.#replaceSubscription(probe),
      onStart: (isOtherStore) => this.#onListingStart(isOtherStore),
      onPage: (page, isFirst) => this.#onListedPage(page, isFirst),
      onEnd: (revision) => this.#onListingEnd(revision),
      onFailure: (error) => this.#fail(error),
    });
    const stopSignals = [source.closing, source.borrowerClosing, options.signal];
    for (const signal of stopSignals)
      signal?.addEventListener('abort', this.#abort, { once: true });
    const needsListing = startsWithSnapshot && !this.#isSnapshotOnSocket;
    const aborted = stopSignals.find((signal) => signal?.aborted);
    if (options.signal?.aborted === true) this.close();
    else if (aborted !== undefined) this.#fail(aborted.reason);
    else if (needsListing) this.#listing.begin();
    else this.#subscribe();
  }

  /**
   * Makes `watch` pass each event through `convert`. Used by collections (typed views of the keys
   * under a prefix).
   */
  static converted<Value>(
    watch: Watch,
    convert: (event: WatchEvent) => Promise<WatchEvent<Value>>,
  ): Watch<Value> {
    const typed = watch as Watch<Value>;
    typed.#convert = convert;
    return typed;
  }

  /**
   * Tells a view when its watch is interrupted, and when it is subscribed. Reports may repeat. With
   * `skipsHistory`, a live query returns with a new snapshot, which always makes one batch.
   */
  static onConnection<Value>(
    watch: Watch<Value>,
    listener: (isConnected: boolean) => void,
    { skipsHistory = false } = {},
  ): void {
    watch.#onConnection = listener;
    watch.#subscription.skipsHistory = skipsHistory;
  }

  /** All changes up to this revision have been delivered. */
  get revision(): number {
    return this.#queue.revision ?? this.#resumesFrom ?? this.#subscription.fromRevision ?? 0;
  }

  async next(): Promise<IteratorResult<WatchEvent<Value>, undefined>> {
    for (;;) {
      const event = this.#queue.take();
      if (event !== undefined) {
        if (event.type === 'reset') {
          await this.#resetReader();
          continue;
        }
        const needsNoPreparation = hasAllValues(event) && this.#convert === undefined;
        return { value: needsNoPreparation ? event : await this.#prepareEvent(event), done: false };
      }
      if (this.#error !== undefined) throw this.#error;
      if (this.#isDone) return { value: undefined, done: true };
      await this.#queue.waitForEvents();
    }
  }

  /**
   * Delivers all events that have arrived so far as one batch, for a view that must never show half
   * of a transaction or of a snapshot. With `current`, the first batch is the whole snapshot, even
   * an empty one, or the first changes of a watch that resumes. Use this method instead of iterating
   * over the watch.
   */
  async *batches(): AsyncGenerator<WatchBatch<Value>, void, undefined> {
    let events: WatchEvent<Value>[] = [];
    let mustYieldEvenIfEmpty = this.#knownKeys !== undefined;
    let mustReset = false;
    try {
      for (;;) {
        // Each pass moves the queued events to `events`, and yields them unless a snapshot is still
        // arriving. If there is nothing to move or yield, the pass waits for more events.
        const isSnapshotComplete = this.#knownKeys?.isSnapshotPending !== true;
        const arrived = this.#queue.takeAll();
        const { revision } = this;
        for (const event of arrived) {
          if (event.type === 'reset') mustReset = true;
          else events.push(await this.#prepareEvent(event));
        }
        if (isSnapshotComplete && (mustYieldEvenIfEmpty || mustReset || events.length > 0)) {
          if (mustReset) await this.#resetReader();
          yield { revision, events };
          events = [];
          mustReset = false;
          mustYieldEvenIfEmpty = false;
        } else if (arrived.length === 0) {
          if (this.#error !== undefined) throw this.#error;
          if (this.#isDone) return;
          await this.#queue.waitForEvents();
        }
      }
    } finally {
      this.close();
    }
  }

  /** If `onReset` fails, the watch ends at once: the reader still has its former keys. */
  async #resetReader(): Promise<void> {
    try {
      await this.#options.onReset?.();
    } catch (error) {
      this.#fail(error);
      this.#queue.clear();
      this.#subscription.fromRevision = undefined;
      throw error;
    }
  }

  /** Fetches any large values that the event omits, then applies `#convert`. */
  async #prepareEvent(event: WatchEvent<Value>): Promise<WatchEvent<Value>> {
    const withValues = hasAllValues(event) ? event : await this.#withLargeValues(event);
    return this.#convert ? this.#convert(withValues) : withValues;
  }

  /**
   * Fetches the large values that the event omits. A value may be overwritten and compacted away
   * before it is fetched. So an unreadable value does not fail the watch: its entry carries the
   * error instead.
   */
  async #withLargeValues(event: WatchEvent<Value>): Promise<WatchEvent<Value>> {
    const readLargeValue = async (entry: Entry): Promise<Entry> => {
      for (;;) {
        try {
          return await this.#source.loadLargeValue(entry);
        } catch (thrown) {
          if (!KvError.is(thrown)) throw thrown;
          if (!thrown.retryable || this.#isDone)
            return new Entry(entry.toJSON(), { readError: thrown });
          await sleep(RETRY_DELAY_MS, this.#source.closing);
        }
      }
    };
    return withLoadedValues(event, readLargeValue);
  }

  /** Also called by `break` in `for await`. */
  return(): Promise<IteratorResult<WatchEvent<Value>, undefined>> {
    this.close();
    return Promise.resolve({ value: undefined, done: true });
  }

  close(): void {
    if (this.#isDone) return;
    this.#isDone = true;
    this.#source.closing.removeEventListener('abort', this.#abort);
    this.#source.borrowerClosing?.removeEventListener('abort', this.#abort);
    this.#options.signal?.removeEventListener('abort', this.#abort);
    if (this.#subscriptionId !== undefined) this.#source.subscriber.remove(this.#subscriptionId);
    // This has no effect if `ready` is already settled.
    this.#readyDeferred.reject(new KvError('UNAVAILABLE', 'the watch was closed'));
    this.#queue.wakeAll();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  readonly #abort = (): void => this.close();

  #subscribe(): void {
    if (!this.#isDone) this.#replaceSubscription(this.#subscription);
  }

  #replaceSubscription(subscription: Subscription): void {
    this.#subscriptionId = this.#source.subscriber.add(subscription, this.#subscriptionId);
  }

  /**
   * Unsubscribes when the queue is full, keeping a position in the store's history instead of
   * buffering more events.
   */
  #pauseIfFull(): void {
    if (!this.#queue.isFull || this.#subscriptionId === undefined) return;
    this.#source.subscriber.remove(this.#subscriptionId);
    this.#subscriptionId = undefined;
    this.#isPaused = true;
  }

  #resumeIfPaused(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#subscribe();
  }

  #onSubscribed(revision: number): void {
    this.#mayBeOtherStore = true;
    this.#onConnection?.(true);
    // With a snapshot on the socket, revision 0 means that the store is not resuming the watch, and
    // will send a snapshot. `ready` then resolves after the last page.
    if (this.#isSnapshotOnSocket && revision === 0) return this.#beginSnapshot();
    this.#advanceTo(revision);
    this.#readyDeferred.resolve(revision);
    this.#queue.wakeReaders();
  }

  /** The store reports revision 0 during a snapshot. */
  #advanceTo(revision: number): void {
    if (revision > 0) this.#knownKeys?.advanceTo(revision);
  }

  #onChanges(revision: number, events: readonly JsonEvent[]): void {
    this.#lastSocketRevision = revision;
    this.#queuedRevision = revision;
    for (const event of events) this.#knownKeys?.recordChange(event);
    this.#advanceTo(revision);
    this.#queue.push(events.map((event) => eventOf(event, revision) as WatchEvent<Value>));
    this.#pauseIfFull();
  }

  #onSnapshotPage(
    revision: number,
    events: readonly JsonEvent[],
    { first, last }: SnapshotPageFlags,
  ): void {
    const known = this.#knownKeys as KnownKeys;
    if (this.#resumesFrom !== undefined) {
      known.learn(events, revision, first === true);
      if (last) this.#resume();
      return;
    }
    // A snapshot that is older than what was already received may come from a different or restored
    // store.
    if (last && revision < this.#lastSocketRevision) return this.#restartFromSnapshot();
    if (first) this.#beginSnapshot();
    this.#enqueueSnapshot(known.recordSnapshotPage(events));
    if (last) {
      this.#lastSocketRevision = revision;
      this.#enqueueSnapshot(known.endSnapshot(revision));
      this.#queuedRevision = revision;
      this.#readyDeferred.resolve(revision);
    }
    this.#pauseIfFull();
  }

  /** Subscribes from the caller's revision, once the keys are learned. */
  #resume(): void {
    this.#subscription.fromRevision = this.#resumesFrom;
    this.#resumesFrom = undefined;
    this.#subscribe();
  }

  #beginSnapshot(): void {
    if (this.#resumesFrom !== undefined) return;
    const known = this.#knownKeys as KnownKeys;
    if (!known.matchesReader) {
      this.#forgetPosition();
      if (this.#options.onReset !== undefined) this.#enqueueSnapshot([RESET]);
    }
    if (this.#subscription.skipsHistory === true) this.#enqueueSnapshot([RESET]);
    known.beginSnapshot();
  }

  /** Makes `revision` 0 until the next snapshot has been read. */
  #forgetPosition(): void {
    this.#knownKeys?.forgetRevisions();
    this.#queuedRevision = 0;
    // A snapshot on the socket brings its own revisions.
    if (!this.#isSnapshotOnSocket) this.#subscription.fromRevision = undefined;
  }

  /**
   * Starts over with a new snapshot, because the known revisions may be from a different or
   * restored store.
   */
  #restartFromSnapshot(): void {
    this.#forgetPosition();
    this.#lastSocketRevision = 0;
    this.#subscription.fromRevision = undefined;
    this.#subscription.storeId = undefined;
    this.#subscribe();
  }

  #enqueueSnapshot(events: readonly (WatchEvent | typeof RESET)[]): void {
    // Freeze the reported revision until the snapshot has been read. `#queuedRevision` caps it,
    // because the socket may already have advanced `fromRevision` to the snapshot's revision.
    this.#queue.pushSnapshot(
      events as readonly WatchEvent<Value>[],
      Math.min(this.revision, this.#queuedRevision),
    );
  }

  /**
   * A watch with `current` recovers with a new snapshot if its start revision is no longer usable.
   * Any other failure ends the watch.
   */
  #onSubscriptionFailed(error: unknown): void {
    this.#subscriptionId = undefined;
    if (this.#knownKeys === undefined) return this.#fail(error);
    const hasGap = KvError.is(error, 'REVISION_COMPACTED');
    if (hasGap) this.#onConnection?.(false);
    if (this.#isSnapshotOnSocket) return hasGap ? this.#restartFromSnapshot() : this.#fail(error);
    if (hasGap) return this.#listing.begin();
    if (!KvError.is(error, 'INVALID_ARGUMENT') || !this.#mayBeOtherStore) return this.#fail(error);
    // The invalid argument is the start revision, which comes from a different or restored store.
    // Start over with a new listing. If the cause is another one, the probe fails too.
    this.#mayBeOtherStore = false;
    this.#forgetPosition();
    return this.#listing.begin();
  }

  #fail(error: unknown): void {
    this.#error = error;
    this.#readyDeferred.reject(error);
    this.close();
  }

  #onListingStart(isOtherStore: boolean): void {
    if (isOtherStore && this.#resumesFrom === undefined) this.#forgetPosition();
    this.#beginSnapshot();
  }

  /** Queues puts for the keys that are new or changed. */
  #onListedPage({ revision, entries }: JsonPage, isFirst: boolean): Promise<void> | undefined {
    const known = this.#knownKeys as KnownKeys;
    if (this.#resumesFrom === undefined) this.#enqueueSnapshot(known.recordSnapshotPage(entries));
    else known.learn(entries, revision, isFirst);
    return this.#queue.waitForRoom();
  }

  /** Queues deletes for the keys that are gone, and subscribes from the listing's revision. */
  #onListingEnd(revision: number): void {
    if (this.#resumesFrom !== undefined) return this.#resume();
    this.#enqueueSnapshot((this.#knownKeys as KnownKeys).endSnapshot(revision));
    this.#queuedRevision = revision;
    this.#subscription.fromRevision = revision;
    this.#subscribe();
  }
}
