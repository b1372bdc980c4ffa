/**
 * Fills the queue of a watch from the store. It has one position: all changes up to that revision
 * have been queued.
 *
 *   state            the feed                                          next
 *   learning         reads the keys of a reader that resumes           following
 *   snapshot         queues the existing entries                       following, snapshot-paused
 *   following        queues the changes after its position             snapshot, paused
 *   paused           has unsubscribed, because the queue is full       following
 *   snapshot-paused  the same, within a snapshot on the socket         snapshot
 *   ended            has failed or was stopped, from any other state
 *
 * Only a watch with `current` takes snapshots: at its start, after a gap in history, and in a different
 * or restored store. `KnownKeys` turns a later snapshot into the differences. A reader that resumes has
 * keys of its own, which the feed first learns, unless the reader drops them in `onReset`.
 *
 * A key range is listed, so that a slow reader slows the snapshot down. The store sends the other
 * snapshots on the socket: a listing lacks the `order` of a live query, and the reader of one key may
 * not be allowed to list.
 *
 * Invariant: the position never advances within a snapshot, whose entries are not in revision order.
 */
import { KvError } from '../../model/errors.ts';
import type { JsonPage } from '../../model/page.ts';
import { timeField } from '../../model/read-time.ts';
import { type Chunk, EventQueue } from './event-queue.ts';
import { bytesOf, eventOf, type JsonEvent } from './events.ts';
import { KnownKeys } from './known-keys.ts';
import { liveQueryFields } from './live-query.ts';
import { SnapshotListing } from './snapshot-listing.ts';
import type { Subscriber } from './subscriber.ts';
import type { SnapshotPageFlags, Subscription } from './subscription.ts';
import type { WatchOptions } from './watch-options.ts';
import type { KeySelector } from './watched-keys.ts';

export interface FeedSource {
  readonly subscriber: Subscriber;
  readonly namespace: string;
  readonly range: KeySelector;
  /** Lists the range in pages, all at one revision. Each page's timeout is extended by `extraMs`. */
  readonly list: (extraMs: number) => AsyncIterable<JsonPage>;
}

type State = 'learning' | 'snapshot' | 'following' | 'paused' | 'snapshot-paused' | 'ended';

export class WatchFeed {
  readonly queue = new EventQueue(() => this.#resumeIfPaused());
  onConnection: ((isConnected: boolean) => void) | undefined;
  /** If true, a live query begins each attempt with a snapshot. */
  skipsHistory = false;
  readonly #ready = Promise.withResolvers<number>();
  readonly #subscriber: Subscriber;
  readonly #onFailure: (error: unknown) => void;
  readonly #subscription: Subscription;
  readonly #listing: SnapshotListing;
  readonly #snapshots: 'none' | 'listed' | 'on-socket';
  readonly #knownKeys = new KnownKeys();
  #state: State;
  /** Undefined until the store names a revision, and again once the feed has found another store. */
  #position: number | undefined;
  #subscriptionId: number | undefined;
  /**
   * Whether a rejection of the subscription as invalid points to a different or restored store. It
   * does if the store has accepted the subscription before, or if the revision is the caller's.
   */
  #mayBeOtherStore: boolean;
  /** A watch with `current` that resumes announces its start with an empty batch. */
  #announcesStart: boolean;

  constructor(source: FeedSource, options: WatchOptions, onFailure: (error: unknown) => void) {
    const { current = false, fromRevision, onReset, previous = false } = options;
    const liveQuery = liveQueryFields(options);
    const canList = liveQuery === undefined && source.range.key === undefined;
    this.#subscriber = source.subscriber;
    this.#onFailure = onFailure;
    if (current) this.#snapshots = canList ? 'listed' : 'on-socket';
    else this.#snapshots = 'none';
    this.#position = fromRevision;
    this.#mayBeOtherStore = Boolean(fromRevision);
    this.#announcesStart = current;
    if (current && !fromRevision) this.#state = 'snapshot';
    else this.#state = current && onReset === undefined ? 'learning' : 'following';
    const selector = {
      ...source.range,
      ...liveQuery,
      ...(this.#snapshots === 'on-socket' && { current: true }),
      namespace: source.namespace,
      previous,
    };
    // The store names the revision of `time` when it accepts the subscription.
    const startTime = timeField(options.time);
    const start = () =>
      this.#position === undefined ? startTime : { from_revision: this.#position };
    this.#subscription = {
      request: () =>
        this.#state === 'following' && !this.skipsHistory ? { ...selector, ...start() } : selector,
      hasBegun: false,
      storeId: undefined,
      onSubscribed: (revision) => this.#onSubscribed(revision),
      onChange: (revision, events, snapshot) =>
        snapshot
          ? this.#onSocketPage(revision, events, snapshot)
          : this.#onChanges(revision, events),
      onProgress: (revision) => this.#advanceTo(revision),
      onInterrupted: () => this.onConnection?.(false),
      onFailure: (error) => this.#onSubscriptionFailed(error),
    };
    this.#listing = new SnapshotListing({
      subscription: this.#subscription,
      list: source.list,
      isDone: () => this.hasEnded,
      subscribe: (probe) => this.#subscribe(probe),
      onStart: (isOtherStore) => this.#onListingStart(isOtherStore),
      onPage: (page, isFirst) => this.#onListedPage(page, isFirst),
      waitForRoom: (revision) => this.#waitForRoom(revision),
      onEnd: (revision) => this.#onListingEnd(revision),
      onFailure,
    });
  }

  get ready(): Promise<number> {
    return this.#ready.promise;
  }

  get position(): number {
    return this.#position ?? 0;
  }

  get hasEnded(): boolean {
    return this.#state === 'ended';
  }

  start(): void {
    if (this.#snapshots === 'listed' && this.#state !== 'following') this.#listing.begin();
    else this.#subscribe();
  }

  /** The queue keeps its events. `reason` rejects `ready`, unless that is settled. */
  stop(reason: unknown): void {
    this.#state = 'ended';
    this.#unsubscribe();
    this.#ready.reject(reason);
    this.queue.wake();
  }

  #subscribe(subscription = this.#subscription): void {
    if (this.hasEnded) return;
    this.#subscriptionId = this.#subscriber.add(subscription, this.#subscriptionId);
  }

  #unsubscribe(): void {
    if (this.#subscriptionId !== undefined) this.#subscriber.remove(this.#subscriptionId);
    this.#subscriptionId = undefined;
  }

  /** The store's history holds what the queue has no room for. */
  #pauseIfFull(): void {
    if (!this.queue.isFull) return;
    this.#state = this.#state === 'snapshot' ? 'snapshot-paused' : 'paused';
    this.#unsubscribe();
    // A program that awaits `ready` before it reads would otherwise wait forever.
    this.#ready.resolve(this.position);
  }

  #resumeIfPaused(): void {
    if (this.#state !== 'paused' && this.#state !== 'snapshot-paused') return;
    this.#state = this.#state === 'paused' ? 'following' : 'snapshot';
    this.#subscribe();
  }

  #onSubscribed(revision: number): void {
    this.#mayBeOtherStore = true;
    this.onConnection?.(true);
    if (this.#state === 'learning' || this.hasEnded) return;
    // Revision 0 means that the store is not resuming the watch, and will send a snapshot.
    if (this.#snapshots === 'on-socket' && revision === 0) return this.#beginSnapshot();
    this.#advanceTo(revision);
    if (this.#announcesStart) this.#enqueue({ revisionAfter: revision, isAnnounced: true });
    this.#announcesStart = false;
    this.#ready.resolve(revision);
  }

  #advanceTo(revision: number): void {
    if (this.#state !== 'following') return;
    this.#position = revision;
    this.#knownKeys.advanceTo(revision);
  }

  #onChanges(revision: number, events: readonly JsonEvent[]): void {
    if (this.#snapshots !== 'none') for (const event of events) this.#knownKeys.recordChange(event);
    this.#advanceTo(revision);
    this.queue.push({
      events: events.map((event) => eventOf(event, revision)),
      bytes: bytesOf(events),
      revisionBefore: revision - 1,
      revisionAfter: revision,
    });
    this.#pauseIfFull();
  }

  #onSocketPage(revision: number, events: readonly JsonEvent[], flags: SnapshotPageFlags): void {
    const { first = false, last = false } = flags;
    if (this.#state === 'learning') {
      this.#knownKeys.learn(events, revision, first);
      if (last) this.#follow();
      return;
    }
    // A snapshot that is older than the position may come from a different or restored store.
    if (last && revision < this.position) return this.#startOver();
    if (first) this.#beginSnapshot();
    this.#enqueuePage(events);
    if (last) {
      this.#endSnapshot(revision);
      this.#ready.resolve(revision);
    }
    this.#pauseIfFull();
  }

  #onListingStart(isOtherStore: boolean): void {
    if (this.#state === 'learning') return;
    if (isOtherStore) this.#forgetPosition();
    this.#beginSnapshot();
  }

  #onListedPage({ revision, entries }: JsonPage, isFirst: boolean): void {
    if (this.#state === 'learning') this.#knownKeys.learn(entries, revision, isFirst);
    else this.#enqueuePage(entries);
  }

  async #waitForRoom(revision: number): Promise<void> {
    if (!this.queue.isFull) return;
    // As in `#pauseIfFull`.
    this.#ready.resolve(revision);
    await this.queue.changed();
  }

  #onListingEnd(revision: number): void {
    if (this.#state === 'snapshot') this.#endSnapshot(revision);
    this.#follow();
  }

  #follow(): void {
    this.#state = 'following';
    this.#subscribe();
  }

  #beginSnapshot(): void {
    this.#state = 'snapshot';
    this.#announcesStart = false;
    if (!this.#knownKeys.matchesReader) {
      this.#forgetPosition();
      this.#enqueue({ isReset: true, isAnnounced: true });
    }
    this.#knownKeys.beginSnapshot();
  }

  /** Queues puts for the keys that are new or changed. */
  #enqueuePage(entries: JsonPage['entries']): void {
    const events = this.#knownKeys.recordSnapshotPage(entries);
    if (events.length > 0) this.#enqueue({ events, bytes: bytesOf(entries) });
  }

  /** Queues deletes for the keys that are gone. */
  #endSnapshot(revision: number): void {
    const events = this.#knownKeys.endSnapshot(revision);
    this.#enqueue({ events, revisionAfter: revision, isAnnounced: this.skipsHistory });
    this.#state = 'following';
    this.#position = revision;
  }

  #enqueue(chunk: Partial<Chunk>): void {
    const empty = { events: [], bytes: 0, revisionBefore: this.position, revisionAfter: undefined };
    this.queue.push({ ...empty, ...chunk });
  }

  /** Revisions mean nothing in a different or restored store. */
  #forgetPosition(): void {
    this.#knownKeys.forgetRevisions();
    this.#position = undefined;
  }

  /** Asks for a snapshot on the socket, from whichever store answers. */
  #startOver(): void {
    if (this.hasEnded) return;
    this.#state = 'snapshot';
    this.#forgetPosition();
    this.#subscription.storeId = undefined;
    this.#subscribe();
  }

  /** A watch with `current` takes a new snapshot if its position is unusable. Any other failure ends it. */
  #onSubscriptionFailed(error: unknown): void {
    this.#subscriptionId = undefined;
    if (this.#snapshots === 'none') return this.#onFailure(error);
    if (KvError.is(error, 'REVISION_COMPACTED')) {
      this.onConnection?.(false);
      return this.#snapshots === 'listed' ? this.#listAgain() : this.#startOver();
    }
    const mayBeOtherStore = this.#mayBeOtherStore && KvError.is(error, 'INVALID_ARGUMENT');
    if (this.#snapshots !== 'listed' || !mayBeOtherStore) return this.#onFailure(error);
    // If the invalid argument is not the position, the probe of the listing fails too.
    this.#mayBeOtherStore = false;
    this.#forgetPosition();
    return this.#listAgain();
  }

  #listAgain(): void {
    if (this.hasEnded) return;
    this.#state = 'snapshot';
    this.#listing.begin();
  }
}
