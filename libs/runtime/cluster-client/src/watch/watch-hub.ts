/**
 * Fans changes out to all watchers of one gateway thread. A single long poll fetches the next
 * changes from the gateway's preferred storage, however many watchers there are. Each change goes
 * to the watchers whose range contains it.
 *
 * A watcher that is behind makes its own reads until it has caught up (`watcher.ts`). Those reads
 * go through the hub's `read`, which limits how many run at once. The watcher then joins the hub as
 * a listener. A listener that the hub dismisses goes back to reading by itself. In this file, a
 * sink is a `WatchSink`, the receiver of one watch's changes.
 *
 * The hub polls, and has a position, only while it has listeners. The first listener to join sets
 * the position. A periodic sweep ends the watchers whose clients have stopped reading.
 *
 * Invariants
 *   1. While any watcher is listening, the hub's position (`delivered`) never decreases, and every
 *      listening watcher has received all revisions up to it.
 *   2. A watcher joins at `delivered` or above, so it misses nothing; it skips revisions that it
 *      already has.
 *   3. The long poll buffers one revision, and so does `largeRevisions`, which serves the watchers
 *      that are behind. All other revisions are buffered by the sinks, which signal when full.
 */
import { type Failure, failure, Limits } from '@kvstore/contract';
import type { Change, ChangesQuery } from '@kvstore/state-machine';
import {
  type Clock,
  type Random,
  type Revision,
  Semaphore,
  SharedCount,
  type Timer,
  type Timers,
} from '@kvstore/std';
import { LINEARIZABLE, type QueryAnswer, type QueryOptions } from '../kv-cluster.ts';
import { Audience, type Listener } from './audience.ts';
import type { ChangeSource } from './change-source.ts';
import { LargeRevisions } from './large-revisions.ts';
import { LiveQueries } from './live/live-queries.ts';
import { readMatchingChanges } from './live/matching-changes.ts';
import { Revisions } from './revisions.ts';
import type { WatcherQuery, WatchRange } from './watch-range.ts';
import type { Watch, WatchRequest, WatchSink } from './watch.ts';
import { positionAfter, Watcher } from './watcher.ts';

export interface WatchHubOptions {
  readonly source: ChangeSource;
  /** Counts the watchers of all threads of the gateway. */
  readonly watcherCount?: SharedCount | undefined;
  /** The limit of that count. Default: `Limits.watchersMax`. */
  readonly watchersMax?: number | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly onFatal: (error: unknown) => void;
}

/** Limit on concurrent catch-up reads. Each answer may be 384 KiB. */
const CATCH_UP_READS_MAX = 16;
const READ_TIMEOUT_MS = 5_000;
/** The long-poll wait time. Short, because it bounds the delay when a storage dies silently. */
const LONG_POLL_MS = 500;
const RETRY_PAUSE_MS = 100;
/**
 * The hub pauses between polls, so that changes accumulate and share socket writes. The pause grows
 * with the number of watchers that were just notified: 5 ms for 50 watchers. If none was, it grows
 * with the number of revisions read.
 */
const GATHER_MS_PER_WATCHER = 0.1;
const GATHER_MS_MAX = 10;
/**
 * Time slice for notifications. Notifying thousands of watchers takes long, and other requests wait
 * for the same thread.
 */
const SLICE_MS = 5;
/**
 * After this many consecutive replies from storages that are behind `delivered`, the hub gives up
 * its position and dismisses its listeners. The store may have gone back to an earlier revision,
 * and now have a different history.
 */
const LAGGING_REPLIES_MAX = 10;
/** A client that reads nothing for this long counts as gone. */
export const STALLED_MS_MAX = 60_000;
const SWEEP_MS = 5_000;

export class WatchHub {
  /** Reads revisions that do not fit in one response, for watchers that are catching up. */
  readonly largeRevisions = new LargeRevisions((query) => this.read(query, undefined));
  readonly #options: WatchHubOptions;
  /** The listeners of ordinary watches, by key range. */
  readonly #audience = new Audience();
  /** The listeners of live queries, which are watches on the results of an index query. */
  readonly #liveQueries: LiveQueries;
  readonly #watchers = new Set<Watcher>();
  readonly #allThreadsWatcherCount: SharedCount;
  readonly #catchUpSlots = new Semaphore(CATCH_UP_READS_MAX);
  #delivered = 0 as Revision;
  #timeSliceStartMs = 0;
  #isPolling = false;
  /**
   * True if the changes after `delivered` cannot be read and all listeners were dismissed. The next
   * watcher to join sets the position.
   */
  #isPositionLost = false;
  #sweeper: Timer | undefined;
  #stopReason: Failure | undefined;

  constructor(options: WatchHubOptions) {
    this.#options = options;
    this.#allThreadsWatcherCount = options.watcherCount ?? new SharedCount();
    this.#liveQueries = new LiveQueries(options.source, options.random);
  }

  /** Every listening watcher has received all changes up to this revision. */
  get delivered(): Revision {
    return this.#delivered;
  }

  get hasPosition(): boolean {
    return this.#isPolling && !this.#isPositionLost;
  }

  get nowMs(): number {
    return this.#options.clock.monotonicMs();
  }

  /** The number of watchers on this thread only. */
  get watcherCount(): number {
    return this.#watchers.size;
  }

  watch(request: WatchRequest, sink: WatchSink): Watch {
    const watcher = new Watcher(this, request, sink);
    const { watchersMax = Limits.watchersMax } = this.#options;
    const isFull = this.#allThreadsWatcherCount.add(1) > watchersMax;
    const refusal = this.#stopReason ?? (isFull ? tooManyWatchers(watchersMax) : undefined);
    // A refused watcher is added and counted too. `removeWatcher` undoes both when it ends.
    this.#watchers.add(watcher);
    if (this.#stopReason === undefined) {
      this.#sweeper ??= this.#options.timers.every(SWEEP_MS, () => this.#sweep());
    }
    // Deferred, so that the caller has the watch before the sink's `open` or `end` is called.
    this.#runDeferred(async () =>
      refusal === undefined ? watcher.catchUp() : watcher.end(refusal),
    );
    return watcher;
  }

  stop(reason: Failure): void {
    this.#stopReason = reason;
    this.#sweeper?.cancel();
    for (const watcher of this.#watchers) watcher.end(reason);
  }

  /** Runs a watcher's work asynchronously. Any error is fatal. */
  #runDeferred(work: () => Promise<void>): void {
    Promise.resolve().then(work).catch(this.#options.onFatal);
  }

  resume(watcher: Watcher): void {
    this.#runDeferred(() => watcher.catchUp());
  }

  removeWatcher(watcher: Watcher): void {
    if (this.#watchers.delete(watcher)) this.#allThreadsWatcherCount.add(-1);
    if (this.#watchers.size > 0) return;
    this.#sweeper?.cancel();
    this.#sweeper = undefined;
  }

  /**
   * Performs one catch-up read for a watcher. `firstReadTimeoutMs` is set only for the watcher's
   * first read, which is linearizable. `match` is set for a live query.
   */
  read(
    { match, ...query }: WatcherQuery,
    firstReadTimeoutMs: number | undefined,
  ): Promise<QueryAnswer<ChangesQuery>> {
    const { source } = this.#options;
    const runQuery = (options: QueryOptions, limitMs: number) =>
      match === undefined
        ? source.query(query, options, limitMs)
        : readMatchingChanges(source, match, query, options, limitMs);
    return this.#catchUpSlots.run(() => {
      if (firstReadTimeoutMs !== undefined) return runQuery(LINEARIZABLE, firstReadTimeoutMs);
      // Read at least up to the hub's position, so that the watcher can join afterwards.
      const minRevision = this.#isPolling ? this.#delivered : (0 as Revision);
      const options = { consistency: { kind: 'session', minRevision }, minRevision } as const;
      return runQuery(options, READ_TIMEOUT_MS);
    });
  }

  /**
   * Waits for `ms`. The default, used after a failure, is randomized so that thousands of watchers
   * do not retry at once.
   */
  pause(ms = RETRY_PAUSE_MS + this.#options.random.below(RETRY_PAUSE_MS * 4)): Promise<void> {
    return new Promise((resolve) => {
      this.#options.timers.after(ms, resolve);
    });
  }

  /**
   * Adds a listener that has received all changes up to `listenerRevision`. Returns false if that
   * is behind the hub's position. A hub that is idle or has lost its position adopts the listener's
   * revision.
   */
  join(range: WatchRange, listener: Listener, listenerRevision: Revision): boolean {
    if (!this.hasPosition) this.#delivered = listenerRevision;
    this.#isPositionLost = false;
    if (listenerRevision < this.#delivered) return false;
    if (range.kind === 'prefix' && range.match)
      this.#liveQueries.add(range.prefix, range.match, listener, listenerRevision);
    else this.#audience.add(range, listener);
    if (!this.#isPolling) this.#runDeferred(() => this.#pollChanges());
    this.#isPolling = true;
    return true;
  }

  leave(range: WatchRange, listener: Listener): void {
    if (range.kind === 'prefix' && range.match)
      this.#liveQueries.remove(range.prefix, range.match, listener);
    else this.#audience.remove(range, listener);
  }

  /**
   * Polls for as long as there are listeners. A reply with changes is delivered. After any other
   * reply (no changes, no answer, or changes that cannot be read), polling restarts from
   * `delivered`. If the hub cannot continue from there, it dismisses all listeners.
   */
  async #pollChanges(): Promise<void> {
    const { source } = this.#options;
    // A reply may end within a revision. The assembler keeps that part until the rest arrives.
    let assembler = new Revisions();
    let nextRead = positionAfter(this.#delivered);
    let laggingReplies = 0;
    while (this.#audience.size > 0 || !this.#liveQueries.isEmpty) {
      const askedMs = this.nowMs;
      const reply = await source.nextChanges(nextRead, LONG_POLL_MS);
      if (reply.kind === 'changes') {
        laggingReplies = 0;
        const completeRevisions = assembler.assemble(reply.result);
        const notifiedMax = await this.#deliverAll(completeRevisions);
        nextRead = reply.result.next;
        // `taken` counts the changes of `nextRead.revision` that were already read.
        const isBetweenRevisions = nextRead.taken === 0;
        if (isBetweenRevisions) this.#delivered = (nextRead.revision - 1) as Revision;
        const gatherMs = gatherPauseMs(notifiedMax, completeRevisions.length);
        if (gatherMs > 0) await this.pause(gatherMs);
        continue;
      }
      // Drop any partial revision, because another storage may split it at a different point.
      assembler = new Revisions();
      const isStorageBehind = reply.kind === 'none' && reply.revision < this.#delivered;
      laggingReplies = isStorageBehind ? laggingReplies + 1 : 0;
      if (reply.kind === 'unreadable' || laggingReplies === LAGGING_REPLIES_MAX) {
        this.#isPositionLost = true;
        this.#audience.dismissAll();
        this.#liveQueries.dismissAll();
      }
      // Avoid a busy loop: a storage that is not serving reports "no changes" immediately.
      if (this.nowMs - askedMs < LONG_POLL_MS / 2) await this.pause();
      nextRead = positionAfter(this.#delivered);
    }
    this.#isPolling = false;
  }

  /**
   * Delivers the revisions in order. Returns the largest number of watchers notified for any one
   * revision.
   */
  async #deliverAll(revisions: readonly (readonly Change[])[]): Promise<number> {
    if (!this.#liveQueries.isEmpty) await this.#liveQueries.loadPreviousTerms(revisions);
    let notifiedMax = 0;
    for (const changes of revisions)
      notifiedMax = Math.max(notifiedMax, await this.#deliver(changes));
    this.#liveQueries.releasePreviousTerms();
    return notifiedMax;
  }

  /**
   * Delivers one revision, and then yields to the event loop if `SLICE_MS` is used up. Returns the
   * number of watchers notified.
   */
  async #deliver(changes: readonly Change[]): Promise<number> {
    const revision = changes[0]?.record.modRevision as Revision;
    const notifiedCount =
      this.#audience.deliver(revision, changes) + this.#liveQueries.deliver(revision, changes);
    this.#delivered = revision;
    if (this.nowMs - this.#timeSliceStartMs < SLICE_MS) return notifiedCount;
    await new Promise<void>((resolve) => this.#options.timers.endOfTurn(resolve));
    this.#timeSliceStartMs = this.nowMs;
    return notifiedCount;
  }

  /** Dismisses the live queries whose index was removed, and ends the watchers that have stalled. */
  #sweep(): void {
    if (!this.#liveQueries.isEmpty)
      this.#runDeferred(() => this.#liveQueries.dismissRemovedIndexes());
    for (const watcher of this.#watchers) {
      if (watcher.isPausedFor(this.nowMs, STALLED_MS_MAX)) watcher.end(stalledReader());
    }
  }
}

/** Returns the pause before the next poll. See `GATHER_MS_PER_WATCHER`. */
function gatherPauseMs(notifiedWatchers: number, revisionsRead: number): number {
  // If no watcher was notified, each revision counts as one watcher. Otherwise the hub would poll a
  // busy store without a pause, for changes that no watcher wants.
  const load = notifiedWatchers > 0 ? notifiedWatchers : revisionsRead;
  return Math.min(GATHER_MS_MAX, Math.floor(load * GATHER_MS_PER_WATCHER));
}

export function tooManyWatchers(watchersMax: number): Failure {
  const remedy = watchersMax < Limits.watchersMax ? 'raise its memory limit, or add' : 'add';
  const detail = `this gateway has ${watchersMax} watchers; close some, ${remedy} a gateway`;
  return failure('OVERLOADED', detail, { retryAfterMs: SWEEP_MS });
}

export function stalledReader(): Failure {
  const detail = `the client has read nothing for ${STALLED_MS_MAX / 1_000} s, or the watch has waited that long for memory; watch again from the last revision received`;
  return failure('OVERLOADED', detail);
}
