/**
 * One watch of a client, in any protocol: opening, changes, progress, end. The protocol provides an
 * output that writes to its connection, and calls `resume` when the connection has room again.
 *
 * The changes come from an underlying watch on the store (`#underlying`), which calls this class's
 * `open`, `deliver` and `end`. Those methods form a `WatchSink`, which is unrelated to stored
 * sinks. Changes pass through `#queue`, where they wait while the connection is full.
 *
 * Besides a plain watch on keys, there are these variants:
 *   - `current` begins with a snapshot of the keys.
 *   - A live query watches an index query, and has to look up the index first.
 *   - With a `limit`, only the first keys of the range or the query are watched.
 *   - A watch may keep a lease alive. With `leaseOnly`, it does nothing else.
 *
 * Where a plain watch would lose its position and end, a `current` or `leaseOnly` watch can start
 * over: its underlying watch is replaced while the client stays connected.
 *
 * Invariants
 *   1. A client that reads gets a message at most `progressMs` after the last one. But with
 *      `leaseOnly`, progress is sent only while the last renewal is recent.
 *   2. All revisions belong to the store whose id was passed to the output's `open`.
 *   3. An exception in the output ends only this watch. It does not reach the watch hub or other
 *      watches.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Failure, failure, FailureException, orThrow } from '@kvstore/contract';
import type {
  Delivered,
  KvCluster,
  Watch,
  WatchedRevision,
  WatchRequest,
  WatchSink,
} from '@kvstore/cluster-client';
import { assert, type LogTimeMs, type Revision, type Share } from '@kvstore/std';
import type { GuardedTimes } from '../access/history/guarded-times.ts';
import { ChangeQueue } from './change-queue.ts';
import { CurrentWatch } from './current-watch.ts';
import type { LeaseRenewal } from './lease-renewal.ts';
import type { WatchMemory } from './memory/watch-memory.ts';
import { isOutage, isPositionLost } from './outage.ts';
import { RegionWatch, type WatchExpiryLimit } from './region-watch.ts';
import { withReversedOrder } from './reversed-order.ts';
import type { LiveQueryResolver, WatchTarget } from './watch-target.ts';
import type { WatchOutput } from './watch-output.ts';
import { WindowWatch } from './window/window-watch.ts';

export interface WatchingParts {
  /** If set, the watch never opens, and ends with this failure. */
  readonly refusal?: Failure | undefined;
  /** Charges the opening, or a page of a snapshot. Returns a failure if a rate limit is exceeded. */
  readonly charge?: () => Failure | undefined;
  readonly client: KvCluster;
  readonly times?: GuardedTimes | undefined;
  readonly share?: Share | undefined;
  readonly memory: WatchMemory;
  readonly timeoutMs: number;
  readonly expiryLimit?: WatchExpiryLimit | undefined;
  readonly resolveLiveQuery?: LiveQueryResolver | undefined;
  readonly renewal?: LeaseRenewal | undefined;
  /** Logs an exception, and converts it for the client. */
  failureOf(error: unknown): Failure;
  /** Called after `end` or `close`. May be called twice. */
  onClosed(): void;
}

const RETRY_MS = 500;
/** How long a watch with `waitsForStore` waits for its rate limit. Others wait for their timeout. */
const RATE_LIMIT_WAIT_MS_MAX = 60_000;
const NOT_STARTED: Watch = {
  delivered: undefined,
  resume: () => undefined,
  close: () => undefined,
};

export class Watching implements WatchSink {
  readonly #dependencies: WatchingParts;
  readonly #output: WatchOutput;
  readonly #target: WatchTarget;
  readonly #queue: ChangeQueue;
  #underlying = NOT_STARTED;
  /** The revision after which the watch begins. For a time, `#prepare` looks it up. */
  #after: Revision | undefined;
  #storeId: string | undefined;
  /** The charge for the opening covers one page of a snapshot. */
  #hasPrepaidPage = true;
  /** Sends the progress messages. Undefined until the output is opened. */
  #progressTimer: NodeJS.Timeout | undefined;

  constructor(parts: WatchingParts, target: WatchTarget, output: WatchOutput) {
    this.#dependencies = parts;
    this.#output = output;
    this.#target = target;
    this.#after = target.after;
    this.#queue = new ChangeQueue(parts.client, target, output, parts.memory, {
      onRoomAvailable: () => this.#underlying.resume(),
      onTooLarge: (watched, bytesMax) => this.#onTooLarge(watched, bytesMax),
      onError: (error) => this.#endWithError(error),
    });
    const { refusal } = parts;
    // Deferred, so that the protocol has the watch before being notified that it has ended.
    if (refusal !== undefined) queueMicrotask(() => this.end(refusal, undefined));
    else this.#start();
  }

  /** Everything up to this revision has reached the output. */
  get delivered(): Revision | undefined {
    return this.#queue.isEmpty ? this.#underlying.delivered : this.#queue.lastSent;
  }

  /** Called when the connection has room again. */
  resume(): void {
    this.runGuarded(() => this.#queue.resume());
  }

  /**
   * Releases the watch's resources without notifying the client. Called when the client has
   * disconnected, and by `end`.
   */
  close(): void {
    clearInterval(this.#progressTimer);
    this.#dependencies.renewal?.stop();
    this.#queue.close();
    this.#underlying.close();
    this.#dependencies.onClosed();
  }

  /** Ends the watch at its current position, and sends the reason to the client. */
  endAtCurrentPosition(why: Failure): void {
    this.end(why, this.delivered);
  }

  /** Called by the underlying watch once it is established. The changes after `revision` follow. */
  open(revision: Revision): void {
    // A replacement of the underlying watch calls this method again, but the output is opened only
    // once.
    if (this.#hasOpenedOutput) return;
    this.#storeId = this.#target.store?.id;
    // A client that resumes passes its last revision (`after`), and the id of the store that the
    // revision came from (`afterStore`). Without an id, the revision is assumed to come from this
    // store.
    const { after, afterStore = this.#storeId, progressMs } = this.#target;
    const hasResumed = revision > 0 && revision === after;
    if (hasResumed && afterStore !== this.#storeId) return this.#onRevisionOfOtherStore();
    this.#queue.lastSent = revision;
    this.#progressTimer = setInterval(
      () => this.runGuarded(() => this.#sendProgress()),
      progressMs,
    ).unref();
    this.runGuarded(() => this.#output.open(revision, this.#storeId));
  }

  /** Queues the changes of one revision. Any result but true pauses the underlying watch. */
  deliver(revision: WatchedRevision): Delivered {
    if (this.#endIfStoreReplaced()) return false;
    this.#progressTimer?.refresh();
    try {
      const isReversed = this.#target.reverse === true;
      return this.#queue.add(isReversed ? revision.renderCached(withReversedOrder) : revision);
    } catch (error) {
      this.#endWithError(error);
      return false;
    }
  }

  /**
   * Ends the watch, and drops the queued changes. The output is given the last revision that was
   * actually sent, so a watch that resumes from there receives the dropped changes.
   */
  end(why: Failure, delivered: Revision | undefined): void {
    if (this.#queue.isClosed) return;
    const sent = this.#queue.isEmpty ? delivered : this.#queue.lastSent;
    this.close();
    try {
      this.#output.end(why, sent);
    } catch (error) {
      // Called only to log the error. The output has failed, so nothing more can be sent to the
      // client.
      this.#dependencies.failureOf(error);
      this.#output.connection.disconnect();
    }
  }

  get #hasOpenedOutput(): boolean {
    return this.#progressTimer !== undefined;
  }

  /**
   * A plain watch starts at once. A watch on an index or from a time, or one that renews a lease,
   * needs `#prepare` first.
   */
  #start(): void {
    const { charge, renewal } = this.#dependencies;
    const rateLimited = charge?.();
    const { liveQuery, afterTime } = this.#target;
    const isPlain = liveQuery === undefined && afterTime === undefined && renewal === undefined;
    if (isPlain && rateLimited === undefined) this.#underlying = this.#startUnderlying(this.#after);
    else this.#prepareAndStart(rateLimited).catch((error: unknown) => this.#endWithError(error));
  }

  /**
   * A page opens many watches at once, and most clients take a refusal as final. So a watch waits
   * for its turn. Throws `FailureException` if that takes too long.
   */
  async #waitForRateLimit(firstRefusal: Failure): Promise<void> {
    const { charge, timeoutMs } = this.#dependencies;
    let leftMs = this.#target.waitsForStore === true ? RATE_LIMIT_WAIT_MS_MAX : timeoutMs;
    let refusal: Failure | undefined = firstRefusal;
    while (refusal !== undefined) {
      const pauseMs = Math.max(refusal.retryAfterMs ?? 0, RETRY_MS);
      leftMs -= pauseMs;
      if (leftMs < 0) throw new FailureException(refusal);
      await sleep(pauseMs, undefined, { ref: false });
      refusal = this.#queue.isClosed ? undefined : charge?.();
    }
  }

  #chargePage(): Failure | undefined {
    if (!this.#hasPrepaidPage) return this.#dependencies.charge?.();
    this.#hasPrepaidPage = false;
    return undefined;
  }

  async #prepareAndStart(rateLimited: Failure | undefined): Promise<void> {
    if (rateLimited !== undefined) await this.#waitForRateLimit(rateLimited);
    while (!this.#queue.isClosed) {
      const isPrepared = await this.#prepare();
      if (isPrepared) break;
      await sleep(RETRY_MS);
    }
    if (!this.#queue.isClosed) this.#underlying = this.#startUnderlying(this.#after);
  }

  /**
   * Looks up the revision of the time and the index of the live query, and starts renewing the
   * lease, as far as the watch has them. Returns false if there is an outage and the watch should retry.
   */
  async #prepare(): Promise<boolean> {
    const { timeoutMs, renewal, memory } = this.#dependencies;
    const { liveQuery, afterTime, waitsForStore = false } = this.#target;
    try {
      if (afterTime !== undefined) this.#after ??= await this.#revisionAt(afterTime);
      if (liveQuery !== undefined)
        await memory.indexLookups.run(() => this.#lookUpIndex(liveQuery));
      await renewal?.start(timeoutMs, (error) => this.#endWithError(error));
      return true;
    } catch (error) {
      if (!waitsForStore || !(error instanceof FailureException)) throw error;
      // NOT_PRIMARY counts as an outage, but is not retried here: the client has to move to the
      // other region.
      if (isOutage(error.failure) && error.failure.code !== 'NOT_PRIMARY') return false;
      throw error;
    }
  }

  async #revisionAt(time: LogTimeMs): Promise<Revision> {
    const { times, timeoutMs } = this.#dependencies;
    assert(times !== undefined, 'a watch from a time needs `times`');
    const { range, consistency = { kind: 'linearizable' } } = this.#target;
    const request = { time, namespace: range.namespace, reads: 'changes' } as const;
    const options = { consistency, minRevision: undefined };
    return orThrow(await times.resolve(request, options, timeoutMs)).revision;
  }

  /** The time limit begins here, so that a burst of live queries is served however long it takes. */
  async #lookUpIndex(liveQuery: NonNullable<WatchTarget['liveQuery']>): Promise<void> {
    if (this.#queue.isClosed) return;
    const { client, timeoutMs, resolveLiveQuery } = this.#dependencies;
    assert(resolveLiveQuery !== undefined, 'no feature resolves live queries');
    this.#queue.range = await resolveLiveQuery(liveQuery, client, timeoutMs);
  }

  /**
   * Creates an underlying watch for the changes after revision `after`, or from now on if that is
   * undefined.
   */
  #startUnderlying(after: Revision | undefined): Watch {
    const { client, share, memory, timeoutMs, expiryLimit } = this.#dependencies;
    const { range } = this.#queue;
    const { current: startsWithSnapshot = false, limit, reverse = false } = this.#target;
    // With `waitsForStore`, the start waits through an outage instead of failing. A watch that is
    // already open always waits.
    const waitsForStore = this.#target.waitsForStore === true || this.#hasOpenedOutput;
    const { consistency } = this.#target;
    const request = { range, after, timeoutMs, waitsForStore, consistency };
    if (this.#target.leaseOnly === true) return client.watch(request, this.#leaseOnlySink());
    const chargePage = () => this.#chargePage();
    const onError = (error: unknown): void => this.#endWithError(error);
    const openWatch = (from: WatchRequest, sink: WatchSink): Watch =>
      limit === undefined
        ? client.watch(from, sink)
        : new WindowWatch(
            { client, share, memory, chargePage, onError },
            from,
            { limit, reverse },
            sink,
          );
    const snapshotOptions = {
      client,
      openWatch,
      limit: limit ?? Infinity,
      reverse,
      readLimiter: memory.snapshotReads,
      chargePage,
      onError,
    };
    const startWatch = (sink: WatchSink): Watch =>
      startsWithSnapshot
        ? new CurrentWatch(snapshotOptions, request, sink)
        : openWatch(request, sink);
    // With two regions, a key that expires here may still exist in the primary. `RegionWatch` holds
    // back expiry events until this region knows whether it may report them.
    return expiryLimit ? new RegionWatch(startWatch, this, expiryLimit) : startWatch(this);
  }

  #restartFromNow(): void {
    this.#underlying.close();
    this.#underlying = this.#startUnderlying(undefined);
  }

  /**
   * Returns the sink for a watch that only keeps a lease alive. Such a watch covers no keys, so it
   * cannot miss a change. After a gap in history, it therefore restarts at the present revision
   * instead of ending.
   */
  #leaseOnlySink(): WatchSink {
    return {
      open: (revision) => this.open(revision),
      deliver: () => true,
      end: (why, delivered) => {
        const hadOpened = delivered !== undefined;
        if (hadOpened && isPositionLost(why)) this.#restartFromNow();
        else this.end(why, delivered ?? this.#queue.lastSent);
      },
    };
  }

  /** Runs code that calls the output. An exception ends this watch. */
  runGuarded(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#endWithError(error);
    }
  }

  #endWithError(error: unknown): void {
    this.end(this.#dependencies.failureOf(error), this.#queue.lastSent);
  }

  /**
   * Handles changes that are too large for one message. There are three cases:
   *   - For a page of a snapshot, the watch ends with VALUE_TOO_LARGE.
   *   - Otherwise, a watch that began with a snapshot (`current`) starts over with a new one.
   *   - Any other watch ends with REVISION_COMPACTED, so that the client lists the keys again.
   */
  #onTooLarge({ revision, snapshot }: WatchedRevision, limit: number): void {
    const { lastSent } = this.#queue;
    const cause = `more than ${limit} bytes, which is this node's limit for one message of a watch`;
    if (snapshot !== undefined) {
      const detail = `A page of the snapshot has ${cause}. Select fewer fields, or raise the node's memory limit.`;
      this.end(failure('VALUE_TOO_LARGE', detail, { extra: { limit } }), lastSent);
    } else if (this.#target.current === true) {
      this.#restartFromNow();
    } else {
      const detail = `The events of revision ${revision} have ${cause}. List the keys, and watch from the revision of the listing.`;
      this.end(
        failure('REVISION_COMPACTED', detail, { extra: { oldest: revision, limit } }),
        lastSent,
      );
    }
  }

  /**
   * Handles a resume revision that belongs to another store. A watch that asks for a snapshot
   * (`current`) starts over with one, and any other watch ends.
   */
  #onRevisionOfOtherStore(): void {
    const { current: startsWithSnapshot, afterStore } = this.#target;
    if (startsWithSnapshot === true) return this.#restartFromNow();
    this.#underlying.close();
    const detail = `The revision belongs to the store ${afterStore}, and this is the store ${this.#storeId}. List the keys, and watch from the revision of the listing.`;
    this.end(failure('REVISION_COMPACTED', detail), undefined);
  }

  /**
   * Ends the watch if the gateway now serves a different store. The client then reconnects, and
   * learns the new store's id. Returns true if the watch was ended.
   */
  #endIfStoreReplaced(): boolean {
    if (this.#target.store?.id === this.#storeId) return false;
    this.end(
      failure('UNAVAILABLE', 'This gateway serves another store now.'),
      this.#queue.lastSent,
    );
    return true;
  }

  /**
   * Tells the client up to which revision it has all changes. These messages also prevent proxies
   * from closing a quiet connection.
   */
  #sendProgress(): void {
    if (this.#endIfStoreReplaced()) return;
    const { delivered } = this;
    if (delivered === undefined) return;
    if (this.#target.leaseOnly === true && this.#dependencies.renewal?.isRecent !== true) return;
    this.#queue.lastSent = delivered;
    this.#output.progress(delivered);
  }
}
