/**
 * One of etcd's watch streams: any number of store watches that share an `Outbox`, the queue of
 * responses. Creations and cancellations are answered in the order of their requests, because
 * clients match them by order.
 *
 * A progress response has a revision but no events. A client that reconnects can resume from that
 * revision, even if its keys have not changed for a long time. There are two kinds:
 *   - A periodic one for a single watch, if the client has enabled it (`#notifyProgress`).
 *   - The answer to a progress request, for the whole stream (`#answerProgress`).
 *
 * Invariants
 *   1. A watch gets `created`, then every event of its range from its start on, once and in order,
 *      until `canceled`.
 *   2. A progress response with revision R follows every event up to R, and precedes all later
 *      ones. With the id `NO_WATCH` this holds for all watches of the stream. R is never 0.
 *   3. A transient failure ends the stream, which clients resume. So do credentials that expire
 *      during a watch. Any other failure, and a rate limit at creation, cancels only its watch.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Watch, WatchedRevision, WatchRange } from '@kvstore/cluster-client';
import { errorRow, type Failure, failure, isFailure, Limits } from '@kvstore/contract';
import type { WatchMemory, WatchOutput } from '@kvstore/service';
import type { Change } from '@kvstore/state-machine';
import { Backoff, compareBytes, crash, prefixEnd, type Revision } from '@kvstore/std';
import { LRUCache } from 'lru-cache';
import { Outbox, type OutboxLimits, type Recipient } from './outbox.ts';
import {
  type CreateRequest,
  NO_WATCH,
  type StreamOutput,
  type StreamRequest,
  type StreamResponse,
} from './watch-messages.ts';
import type { History, WatchSource } from './watch-source.ts';

interface StreamWatch extends Recipient, Omit<CreateRequest, 'key' | 'rangeEnd'> {
  readonly hasServerAssignedId: boolean;
  /** If the stream broke, the client would resume this watch after this revision. */
  resumeAfter: number;
  /** If true, the outbox drops the watch's later responses, even a cancellation by the store. */
  hasFailed: boolean;
  /** The underlying watch on the store. Undefined once the watch has ended. */
  storeWatch: Watch | undefined;
}

const MIB = 1024 * 1024;
/** The size limit of queued requests. Each counts as its keys plus `REQUEST_OVERHEAD_BYTES`. */
const QUEUED_REQUEST_BYTES_MAX = 4 * MIB;
const REQUEST_OVERHEAD_BYTES = 256;
const RETIRED_IDS_MAX = 1_000;
/**
 * A progress request is dropped if the watches have not caught up within this time. Clients retry,
 * as they must with etcd.
 */
const PROGRESS_WAIT_MS = 2_000;
const POLL = { pauseMsMin: 1, pauseMsMax: 50 };

export class WatchStream {
  readonly #source: WatchSource;
  readonly #output: StreamOutput;
  readonly #outbox: Outbox<StreamWatch>;
  readonly #failureOf: (error: unknown) => Failure;
  readonly #watches = new Map<bigint, StreamWatch>();
  /**
   * The ids of watches that the server has canceled. As in etcd, such an id stays
   * taken until the client cancels the watch too. Only the newest `RETIRED_IDS_MAX` are kept.
   */
  readonly #retiredIds = new LRUCache<bigint, true>({
    maxSize: RETIRED_IDS_MAX,
    sizeCalculation: () => 1,
  });
  readonly #paused = new Set<StreamWatch>();
  #nextId = 0n;
  /** The highest revision of the store that this stream has seen. */
  #highestRevision = 0;
  #requestQueueTail: Promise<void> = Promise.resolve();
  #queuedRequestBytes = 0;
  #isAnsweringProgress = false;
  /** Set while a progress request waits for the next pass of the loop in `#answerProgress`. */
  #isProgressRequested = false;
  /** Set while a request waits for room in the outbox. */
  #outboxSpace: PromiseWithResolvers<void> | undefined;
  #isClosed = false;

  /** `failureOf` converts an unexpected exception to the failure that ends the stream. */
  constructor(
    source: WatchSource,
    output: StreamOutput,
    failureOf: (error: unknown) => Failure,
    limits = limitsOf(source.memory),
  ) {
    this.#source = source;
    this.#output = output;
    this.#failureOf = failureOf;
    this.#outbox = new Outbox(
      source,
      output,
      {
        onRoomAvailable: () => this.#onOutboxRoom(),
        onWatchFailed: (watch, why, revision) => this.#onEventFailed(watch, why, revision),
        onUnexpectedError: (error) => this.end(failureOf(error)),
      },
      limits,
    );
  }

  /**
   * Queues a request. Requests are handled one at a time, and only when the outbox has room. The
   * answer to a progress request is not awaited, so it does not hold up the later requests.
   */
  receive(request: StreamRequest): void {
    const keyBytes = request.kind === 'create' ? request.key.length + request.rangeEnd.length : 0;
    this.#queuedRequestBytes += REQUEST_OVERHEAD_BYTES + keyBytes;
    if (this.#queuedRequestBytes > QUEUED_REQUEST_BYTES_MAX) return this.end(tooManyRequests());
    this.#requestQueueTail = this.#endStreamOnError(
      this.#requestQueueTail.then(async () => {
        if (this.#outbox.isFull && !this.#isClosed) {
          this.#outboxSpace = Promise.withResolvers();
          await this.#outboxSpace.promise;
        }
        this.#queuedRequestBytes -= REQUEST_OVERHEAD_BYTES + keyBytes;
        if (this.#isClosed) return;
        if (request.kind === 'create') await this.#create(request);
        else if (request.kind === 'cancel') this.#cancel(request.id);
        else this.#endStreamOnError(this.#answerProgress()).catch(crash);
      }),
    );
  }

  /** Call when the output has room again. */
  resume(): void {
    this.#outbox.resume();
  }

  /** Call when the client has disconnected. */
  close(): void {
    this.#isClosed = true;
    this.#outbox.close();
    this.#outboxSpace?.resolve();
    for (const watch of this.#watches.values()) this.#closeStoreWatch(watch);
  }

  end(why: Failure): void {
    if (this.#isClosed) return;
    this.close();
    this.#output.end(why);
  }

  #endStreamOnError(work: Promise<void>): Promise<void> {
    return work.catch((error: unknown) => this.end(this.#failureOf(error)));
  }

  async #create({ key, rangeEnd, ...request }: CreateRequest): Promise<void> {
    const history = await this.#readHistory();
    if (this.#isClosed) return;
    if (isFailure(history)) return this.#refuseCreation(history);
    const { currentRevision, oldest } = history;
    const range = rangeOf(this.#source.namespace, key, rangeEnd);
    // The three refusals below use etcd's own messages.
    if (request.startRevision < 0) {
      return this.#refuseCreation('etcdserver: mvcc: required revision has been compacted');
    }
    if (range === undefined) return this.#refuseCreation('mvcc: watcher range is empty');
    if (request.id !== 0n && this.#isTaken(request.id)) {
      return this.#refuseCreation('mvcc: duplicate watch ID provided on the WatchStream');
    }
    // A start revision of 0 means "from now on", and an id of 0 lets the server choose the id.
    const startRevision = request.startRevision || currentRevision + 1;
    const id = request.id || this.#nextFreeId();
    const watch: StreamWatch = {
      ...request,
      id,
      startRevision,
      hasServerAssignedId: request.id === 0n,
      createdAtRevision: currentRevision,
      resumeAfter: startRevision - 1,
      hasFailed: false,
      storeWatch: undefined,
    };
    if (startRevision < oldest) return this.#cancelAsCompacted(watch, currentRevision, oldest);
    // A watch from a future revision opens now, and skips the events before its start.
    const after = Math.min(startRevision - 1, currentRevision) as Revision;
    const why = await this.#openStoreWatch(watch, range, after, currentRevision);
    if (why === undefined) return;
    if (why.code !== 'REVISION_COMPACTED') return this.#refuseCreation(why);
    // Despite the check of `oldest` above: history may have been dropped since it was read.
    this.#cancelAsCompacted(watch, currentRevision, oldestWatchableRevision(why, startRevision));
  }

  /** As in etcd, a watch of compacted revisions is first created and then canceled. */
  #cancelAsCompacted(watch: StreamWatch, currentRevision: Revision, compactRevision: number): void {
    this.#registerAndSendCreated(watch, currentRevision);
    this.#retire(watch);
    this.#outbox.add({
      id: watch.id,
      revision: currentRevision,
      isCanceled: true,
      compactRevision,
    });
  }

  /**
   * Resolves when the watch is open and its `created` response is queued, or with the failure that
   * prevented this.
   */
  #openStoreWatch(
    watch: StreamWatch,
    range: WatchRange,
    after: Revision,
    currentRevision: Revision,
  ): Promise<Failure | undefined> {
    const { promise, resolve } = Promise.withResolvers<Failure | undefined>();
    let hasStarted = false;
    const output: WatchOutput = {
      connection: this.#output.connection,
      // Without a format, the store's watch reserves no memory for messages. The outbox does that
      // itself.
      format: undefined,
      open: () => {
        hasStarted = true;
        if (this.#isClosed) this.#closeStoreWatch(watch);
        else this.#registerAndSendCreated(watch, currentRevision);
        resolve(undefined);
      },
      changes: (revision) => this.#deliver(watch, revision),
      progress: (revision) => this.#notifyProgress(watch, revision),
      // A failure before the watch has started is returned to `#create`. A later one cancels the
      // watch.
      end: (why, delivered = after) => {
        if (!hasStarted) return resolve(why);
        const response = this.#cancelForFailure(watch, why, delivered + 1);
        if (response !== undefined) this.#outbox.add(response, watch);
      },
    };
    const storeWatch = this.#source.watch(range, after, output);
    if (isFailure(storeWatch)) resolve(storeWatch);
    else watch.storeWatch = storeWatch;
    return promise;
  }

  #registerAndSendCreated(watch: StreamWatch, currentRevision: Revision): void {
    this.#watches.set(watch.id, watch);
    if (watch.hasServerAssignedId) this.#nextId = watch.id + 1n;
    this.#outbox.add({ id: watch.id, revision: currentRevision, isCreated: true });
  }

  /**
   * Refuses to create a watch, with one response that is both `created` and `canceled`. A transient
   * failure ends the stream instead.
   */
  #refuseCreation(why: string | Failure): void {
    // RATE_LIMITED is retryable, but does not count as transient here: a watch that exceeds its
    // user's limit must not end the stream's other watches.
    const isTransient =
      typeof why !== 'string' && errorRow(why.code).retryable && why.code !== 'RATE_LIMITED';
    if (isTransient) return this.end(why);
    const refusal = { isCreated: true, isCanceled: true, cancelReason: why } as const;
    this.#outbox.add({ id: NO_WATCH, revision: this.#highestRevision, ...refusal });
  }

  /** etcd does not answer for an id that it does not know. */
  #cancel(id: bigint): void {
    const watch = this.#watches.get(id);
    if (watch !== undefined) this.#closeStoreWatch(watch);
    const wasKnown = this.#watches.delete(id) || this.#retiredIds.delete(id);
    if (!wasKnown) return;
    this.#outbox.add({ id, revision: this.#highestRevision, isCanceled: true });
  }

  /**
   * Queues the events of one revision. Returns false if the outbox is now full, which pauses the
   * store's watch until `#onOutboxRoom`.
   */
  #deliver(watch: StreamWatch, watched: WatchedRevision): boolean {
    const { revision } = watched;
    if (revision < watch.startRevision) return true;
    const wanted = filterChanges(watch, watched);
    if (wanted.length === 0) return true;
    watch.resumeAfter = revision;
    this.#highestRevision = Math.max(this.#highestRevision, revision);
    if (this.#outbox.addEvents(watch, revision, wanted)) return true;
    this.#paused.add(watch);
    return false;
  }

  /** Wakes the waiting request, and resumes the paused watches. */
  #onOutboxRoom(): void {
    this.#outboxSpace?.resolve();
    const paused = [...this.#paused];
    this.#paused.clear();
    for (const { storeWatch } of paused) storeWatch?.resume();
  }

  /**
   * Queues the periodic progress response of one watch, if the client has enabled such responses.
   * Progress requests cover the whole stream, and go to `#answerProgress` instead. The reported
   * revision must not be 0 (invariant 2), and must not move the client's resume position back.
   */
  #notifyProgress(watch: StreamWatch, revision: Revision): void {
    if (!watch.withProgress || this.#outbox.isFull) return;
    if (revision < Math.max(1, watch.resumeAfter)) return;
    watch.resumeAfter = revision;
    this.#outbox.add({ id: watch.id, revision }, watch);
  }

  /**
   * Answers a progress request. All requests that arrive while it is being answered share one
   * further answer.
   */
  async #answerProgress(): Promise<void> {
    this.#isProgressRequested = true;
    if (this.#isAnsweringProgress) return;
    this.#isAnsweringProgress = true;
    while (this.#isProgressRequested && !this.#isClosed) {
      this.#isProgressRequested = false;
      const history = await this.#readHistory();
      if (history.kind === 'history') await this.#sendProgress(this.#highestRevision);
    }
    this.#isAnsweringProgress = false;
  }

  /**
   * Waits until every watch has caught up with the given revision, then reports the revision that
   * all watches have reached. Gives up after `PROGRESS_WAIT_MS`.
   */
  async #sendProgress(currentRevision: number): Promise<void> {
    const endMs = performance.now() + PROGRESS_WAIT_MS;
    const backoff = new Backoff(POLL);
    while (!this.#isClosed && performance.now() < endMs) {
      // As in etcd, a stream without watches has no progress.
      if (this.#watches.size === 0) return;
      const revision = this.#reportableRevision(currentRevision);
      if (revision !== undefined && !this.#outbox.isFull) {
        this.#highestRevision = Math.max(this.#highestRevision, revision);
        return this.#outbox.add({ id: NO_WATCH, revision });
      }
      await sleep(backoff.nextMs());
    }
  }

  /** The revision that all watches have reached, or undefined while that is too low to report. */
  #reportableRevision(currentRevision: number): number | undefined {
    let reachedByAll = Infinity;
    let lowestReportable = Math.max(1, currentRevision);
    for (const { storeWatch, resumeAfter } of this.#watches.values()) {
      reachedByAll = Math.min(reachedByAll, storeWatch?.delivered ?? 0);
      // After a reconnect, a client resumes every watch from the reported revision. If that
      // revision were below a watch's `resumeAfter`, the watch could get events twice.
      lowestReportable = Math.max(lowestReportable, resumeAfter);
    }
    return reachedByAll >= lowestReportable ? reachedByAll : undefined;
  }

  /** Reads the store's current and oldest revisions, and updates `#highestRevision`. */
  async #readHistory(): Promise<History | Failure> {
    const history = await this.#source.history();
    if (history.kind === 'history')
      this.#highestRevision = Math.max(this.#highestRevision, history.currentRevision);
    return history;
  }

  /** Called when the outbox fails to build an event. */
  #onEventFailed(watch: StreamWatch, why: Failure, revision: number): StreamResponse | undefined {
    watch.hasFailed = true;
    return this.#cancelForFailure(watch, why, revision);
  }

  /**
   * Cancels a failed watch, and returns its `canceled` response. Returns undefined if the failure
   * ends the whole stream instead.
   */
  #cancelForFailure(
    watch: StreamWatch,
    why: Failure,
    firstUndelivered: number,
  ): StreamResponse | undefined {
    // Expired credentials end the whole stream, because clients then log in again and resume. They
    // would abandon a watch that is canceled.
    const isExpired = why.code === 'UNAUTHENTICATED';
    if (isExpired || errorRow(why.code).retryable) {
      this.end(isExpired ? failure('UNAVAILABLE', why.detail) : why);
      return undefined;
    }
    this.#retire(watch);
    const canceled = { id: watch.id, revision: this.#highestRevision, isCanceled: true } as const;
    if (why.code !== 'REVISION_COMPACTED') return { ...canceled, cancelReason: why };
    return { ...canceled, compactRevision: oldestWatchableRevision(why, firstUndelivered) };
  }

  /** Removes a watch that the server has canceled, and keeps its id taken. */
  #retire(watch: StreamWatch): void {
    this.#closeStoreWatch(watch);
    // The client may already have canceled the watch, and even reused its id.
    if (this.#watches.get(watch.id) !== watch) return;
    this.#watches.delete(watch.id);
    this.#retiredIds.set(watch.id, true);
  }

  #closeStoreWatch(watch: StreamWatch): void {
    watch.storeWatch?.close();
    watch.storeWatch = undefined;
    this.#paused.delete(watch);
  }

  #isTaken(id: bigint): boolean {
    return id === NO_WATCH || this.#watches.has(id) || this.#retiredIds.has(id);
  }

  #nextFreeId(): bigint {
    while (this.#isTaken(this.#nextId)) this.#nextId += 1n;
    return this.#nextId;
  }
}

/** The fragment size equals etcd's request size limit. */
function limitsOf({ readsMax, messageBytesMax }: WatchMemory): OutboxLimits {
  return {
    batchEventsMax: readsMax,
    queueBytesMax: 2 * MIB,
    fragmentBytes: 1.5 * MIB,
    responseBytesMax: Math.min(128 * MIB, messageBytesMax),
  };
}

/** Applies the watch's filters. Watches with the same filters share the resulting list. */
function filterChanges(
  { withPuts, withDeletes }: StreamWatch,
  watched: WatchedRevision,
): readonly Change[] {
  if (withPuts && withDeletes) return watched.changes;
  if (!withPuts && !withDeletes) return [];
  return watched.renderCached(withPuts ? putsOf : deletesOf);
}

function putsOf({ changes }: WatchedRevision): readonly Change[] {
  return changes.filter(({ record }) => record.kind === 'value');
}

function deletesOf({ changes }: WatchedRevision): readonly Change[] {
  return changes.filter(({ record }) => record.kind === 'tombstone');
}

/**
 * Converts etcd's `key` and `range_end`. An empty `end` means a single key, and an `end` of one
 * zero byte means no upper bound. Returns undefined for an empty range. Bounds are truncated to the
 * maximum key length plus one byte, which keeps their order among keys.
 */
export function rangeOf(
  namespace: string,
  requestedKey: Uint8Array,
  end: Uint8Array,
): WatchRange | undefined {
  const truncate = (bound: Uint8Array) =>
    Uint8Array.from(bound.subarray(0, Limits.keyBytesMax + 1));
  // An empty key stands for the smallest possible key, a single zero byte.
  const key = requestedKey.length === 0 ? Uint8Array.of(0) : requestedKey;
  const from = truncate(key);
  if (end.length === 0) return { namespace, kind: 'key', key: from };
  if (end.length === 1 && end[0] === 0) {
    // If `key` is also one zero byte, the range is the whole namespace, because no key is empty.
    // Such a range gets an empty `from`, so that the permissions for the whole namespace apply.
    const isAll = compareBytes(key, end) === 0;
    return { namespace, kind: 'range', from: isAll ? new Uint8Array(0) : from, to: undefined };
  }
  if (compareBytes(key, end) >= 0) return undefined;
  const afterPrefix = prefixEnd(from, from.length);
  const isPrefix = afterPrefix !== undefined && compareBytes(afterPrefix, end) === 0;
  const isKeyTruncated = from.length < key.length;
  if (isPrefix && !isKeyTruncated) return { namespace, kind: 'prefix', prefix: from };
  return { namespace, kind: 'range', from, to: truncate(end) };
}

/**
 * Returns the first revision at which a new watch can start. Called when reading `firstUndelivered`
 * has failed with `REVISION_COMPACTED`, so the result is above that revision. The result is also
 * above the store's `oldest`, because only later changes can be watched.
 */
function oldestWatchableRevision({ extra }: Failure, firstUndelivered: number): number {
  return Math.max(firstUndelivered, Number(extra?.['oldest'] ?? 0)) + 1;
}

function tooManyRequests(): Failure {
  const detail = `More than ${QUEUED_REQUEST_BYTES_MAX} bytes of requests wait on this watch stream. Read its responses before sending more.`;
  return failure('OVERLOADED', detail);
}
