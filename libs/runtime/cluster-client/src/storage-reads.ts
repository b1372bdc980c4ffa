/**
 * Sends reads to storages: first to the gateway's preferred storage (its home), and to another if
 * the home does not answer or lags. Key reads are batched, and queries are sent individually. A
 * reply that shows newer access rules than the gateway has is held until the gateway has fetched
 * them.
 *
 * Only a few range queries are in flight at a time. The rest wait in a queue here. Without that
 * limit, a busy gateway would send its home so many queries that some time out. The gateway would
 * take the timeouts for a failure of its home, and switch to a remote storage. A range query that
 * may have to wait for its revision is exempt from the limit.
 *
 * A ReadIndex round is one `read-index` request to the leader, shared by several linearizable
 * reads. The "backlog" consists of the queued range queries whose round is complete. While there is
 * a backlog, a round for further range queries is postponed, because they could not be sent anyway.
 */
import {
  type Bus,
  BusError,
  decodeQueryReply,
  encodeQueryRequest,
  type FrameCodec,
  FrameKind,
  Limits,
  type OpenedAnswer,
  openQueryReply,
  type Payload,
  READ,
  type ReadReply,
  ReadStatus,
  StorageOperation,
  type Subjects,
  unwrapReadReply,
} from '@kvstore/contract';
import {
  type Clock,
  DecodeError,
  type LogIndex,
  type NodeId,
  revision,
  type Revision,
} from '@kvstore/std';
import type { AccessView } from './access-view.ts';
import type { BatchLimits } from './batch-limits.ts';
import { getResultOf, overloaded, queryAnswerOf, readFailed } from './read-results.ts';
import type { Routing } from './routing.ts';
import {
  failRead,
  recordTried,
  settleGet,
  settleQuery,
  type WaitingGet,
  type WaitingQuery,
  type WaitingRead,
} from './waiting-read.ts';

export interface StorageReadsOptions {
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly routing: Routing;
  readonly clock: Clock;
  readonly access: AccessView;
  readonly batchLimits: BatchLimits;
  readonly onFatal: (error: unknown) => void;
}

/** `Reader`, which passes reads to `StorageReads`, and runs their ReadIndex rounds. */
export interface ReadSource {
  /** Takes back reads that no storage has answered. */
  retryLater(reads: readonly WaitingRead[], minIndex: LogIndex): void;
  /** Called when the backlog is empty, so that a postponed ReadIndex round can start. */
  onBacklogSent(): void;
}

/** The position that a storage must reach before it answers, and how long it may wait. */
interface WaitCondition {
  readonly minIndex: LogIndex;
  readonly minRevision: Revision;
  readonly waitMs: number;
}

interface Reply {
  readonly status: ReadStatus;
  readonly revision: Revision;
}

/** How one kind of read is sent and answered. */
interface Exchange<Answer extends Reply> {
  /**
   * True for a read that fetches the access rules. Other replies are held until the gateway's rules
   * are current, but holding this reply would deadlock.
   */
  readonly fetchesAccessRules?: boolean;
  /** Whether the read is a range query that takes one of the `RANGES_IN_FLIGHT_MAX` slots. */
  readonly holdsRangeSlot?: boolean;
  frame(waitCondition: WaitCondition): Payload;
  /** Decodes the storage's reply. Returns undefined if its frame is refused. Throws `DecodeError`. */
  open(payload: Payload): OpenedAnswer<Answer> | undefined;
  /** Handles the answer of a storage that served the read. */
  resolve(answer: Answer): void;
}

/** Timeout of one attempt, after which another storage is asked. */
const ATTEMPT_MS_MAX = 250;
/** Allowance for the reply's transit, added to the storage's wait time. */
const REPLY_MS = 20;
/**
 * Limit on range queries in flight: enough to keep a storage busy, and few enough that the slowest
 * pages are all read within an attempt.
 */
const RANGES_IN_FLIGHT_MAX = 32;
/**
 * A batch of key reads ends when its keys reach this size. The rest of a frame is for namespaces
 * and revisions.
 */
const BATCH_KEY_BYTES = Limits.frameBytesMax / 2;

export class StorageReads {
  readonly #options: StorageReadsOptions;
  readonly #source: ReadSource;
  /** The newest revision that a storage has answered with. */
  #newestSeenRevision: Revision = revision(0);
  /** The queued range queries, in order. `Reader` limits their number and times them out. */
  #queuedRanges: { readonly read: WaitingQuery; readonly minIndex: LogIndex }[] = [];
  #rangesInFlight = 0;

  constructor(options: StorageReadsOptions, source: ReadSource) {
    this.#options = options;
    this.#source = source;
  }

  /**
   * Whether all these reads are range queries that would only queue up behind the backlog. If so,
   * the caller postpones their ReadIndex round.
   */
  wouldQueue(reads: readonly WaitingRead[]): boolean {
    return this.#hasBacklog && reads.every((read) => this.#needsRangeSlot(read));
  }

  /**
   * Sends or queues the reads. A storage answers them once it has applied `minIndex`. A read that
   * waits for a revision above any seen so far is sent separately, so that it does not delay other
   * reads.
   */
  send(reads: readonly WaitingRead[], minIndex: LogIndex): void {
    let batch: WaitingGet[] = [];
    let keyBytes = 0;
    for (const read of reads) {
      if (read.settled) continue;
      if (read.kind === 'query') {
        if (this.#needsRangeSlot(read)) this.#queuedRanges.push({ read, minIndex });
        else this.#sendQuery(read, minIndex, /* holdsRangeSlot */ false);
        continue;
      }
      if (read.minRevision > this.#newestSeenRevision) {
        this.#sendGets([read], minIndex);
        continue;
      }
      batch.push(read);
      keyBytes += read.request.key.length;
      if (batch.length === this.#options.batchLimits.readsMax || keyBytes >= BATCH_KEY_BYTES) {
        this.#sendGets(batch, minIndex);
        batch = [];
        keyBytes = 0;
      }
    }
    if (batch.length > 0) this.#sendGets(batch, minIndex);
    // Drop the queries that have timed out in the queue. The queue is scanned only if its oldest
    // query is one of them.
    if (this.#queuedRanges[0]?.read.settled)
      this.#queuedRanges = this.#queuedRanges.filter(({ read }) => !read.settled);
    this.#sendQueuedRanges();
  }

  /**
   * Whether range queries from a ReadIndex round are still queued. Queries that need no round, such
   * as eventual and lease reads, do not count. Otherwise a steady stream of them could postpone the
   * next round forever.
   */
  get #hasBacklog(): boolean {
    return this.#queuedRanges.some(({ read }) => read.isLinearizable && !read.mayUseLease);
  }

  /**
   * Whether the read takes one of the `RANGES_IN_FLIGHT_MAX` slots. Only range queries do. One
   * that may have to wait for its revision takes none, because it would block the slot while idle.
   */
  #needsRangeSlot(read: WaitingRead): boolean {
    const isRange = read.kind === 'query' && read.query.kind === 'range';
    return isRange && read.minRevision <= this.#newestSeenRevision;
  }

  #sendQueuedRanges(): void {
    while (this.#rangesInFlight < RANGES_IN_FLIGHT_MAX) {
      const next = this.#queuedRanges.shift();
      if (next === undefined) return;
      if (next.read.settled) continue;
      this.#sendQuery(next.read, next.minIndex, /* holdsRangeSlot */ true);
    }
  }

  #sendGets(gets: readonly WaitingGet[], minIndex: LogIndex): void {
    const { frames, routing } = this.#options;
    const reads = gets.map(({ request }) => request);
    this.#attempt(gets, minIndex, {
      frame: ({ minRevision, waitMs }) =>
        frames.wrap(READ, routing.term, { minIndex, minRevision, waitMs, reads }),
      open: (payload) => openNonEmptyReadReply(frames, payload),
      resolve: (reply) => this.#resolveGets(gets, reply, minIndex),
    });
  }

  /** A storage answers only as many reads as its time and one frame allow. The rest are sent again. */
  #resolveGets(gets: readonly WaitingGet[], reply: ReadReply, minIndex: LogIndex): void {
    for (const [index, answer] of reply.answers.entries()) {
      const get = gets[index];
      if (get !== undefined) settleGet(get, getResultOf(answer, get.request, reply.revision));
    }
    if (reply.answers.length < gets.length) this.send(gets.slice(reply.answers.length), minIndex);
  }

  #sendQuery(read: WaitingQuery, minIndex: LogIndex, holdsRangeSlot: boolean): void {
    const { frames, routing } = this.#options;
    const { query } = read;
    this.#attempt([read], minIndex, {
      fetchesAccessRules: query.kind === 'access',
      holdsRangeSlot,
      frame: (waitCondition) =>
        frames.seal(FrameKind.query, routing.term, encodeQueryRequest({ ...waitCondition, query })),
      open: (payload) => {
        const opened = openQueryReply(frames, payload);
        if (opened === undefined) return undefined;
        const reply = decodeQueryReply(opened.body);
        const { status, revision: replyRevision } = reply;
        // `overloaded()` is only a placeholder: `resolve` is not called unless the query was
        // served.
        const answer = status === ReadStatus.served ? queryAnswerOf(query, reply) : overloaded();
        return {
          accessRevision: opened.accessRevision,
          body: { status, revision: replyRevision, answer },
        };
      },
      resolve: ({ answer }) => settleQuery(read, answer),
    });
  }

  /**
   * Makes one attempt at one storage, and handles the result:
   *   - No answer, or the storage is behind: the reads go back to their source for a retry.
   *   - The storage is overloaded or could not read: the reads fail.
   *   - Served: `exchange.resolve` gets the answer.
   *
   * In each case, a range query that holds a slot then frees it for the next one in the queue.
   */
  #attempt<Answer extends Reply>(
    reads: readonly WaitingRead[],
    minIndex: LogIndex,
    exchange: Exchange<Answer>,
  ): void {
    const { routing, onFatal } = this.#options;
    const storages = routing.storagesByPreference();
    // Prefer a storage that none of these reads has tried yet. Their `tried` lists may differ,
    // because a batch may mix retries from several attempts. The last resort, `fallbackStorage`, is
    // the local storage of a node that is cut off from the cluster.
    const untried = storages.find((each) => !reads.some(({ tried }) => tried.includes(each)));
    const storage = untried ?? storages[0] ?? routing.fallbackStorage;
    if (storage === undefined) {
      this.#source.retryLater(reads, minIndex);
      return;
    }
    const { holdsRangeSlot = false } = exchange;
    if (holdsRangeSlot) this.#rangesInFlight += 1;
    this.#request(storage, this.#waitConditionOf(reads, minIndex), exchange).then((answer) => {
      if (answer === undefined) this.#recordNoAnswer(storage, holdsRangeSlot);
      else routing.recordSuccess(storage);
      if (answer === undefined || answer.status === ReadStatus.behind) {
        // The queued range queries would fare no better at this storage, so they skip it too.
        const queued = holdsRangeSlot ? this.#queuedRanges.map(({ read }) => read) : [];
        const notYetTried = queued.filter(({ tried }) => !tried.includes(storage));
        recordTried([...reads, ...notYetTried], storage, storages.length);
        this.#source.retryLater(reads, minIndex);
      } else if (answer.status === ReadStatus.overloaded) {
        for (const read of reads) failRead(read, overloaded());
      } else if (answer.status === ReadStatus.failed) {
        for (const read of reads) failRead(read, readFailed());
      } else {
        if (answer.revision > this.#newestSeenRevision) this.#newestSeenRevision = answer.revision;
        exchange.resolve(answer);
      }
      if (holdsRangeSlot) this.#releaseRangeSlot();
    }, onFatal);
  }

  #recordNoAnswer(storage: NodeId, holdsRangeSlot: boolean): void {
    const { routing } = this.#options;
    // The local storage shares this thread, so a range query that times out there means that the
    // thread is busy. Switching to a remote storage would only add to the thread's work.
    const isThreadBusy = holdsRangeSlot && routing.isLocalStorage(storage);
    if (!isThreadBusy) routing.recordFailure(storage);
  }

  #releaseRangeSlot(): void {
    this.#rangesInFlight -= 1;
    if (this.#queuedRanges.length === 0) return;
    this.#sendQueuedRanges();
    if (!this.#hasBacklog) this.#source.onBacklogSent();
  }

  /** The highest revision and the longest wait that any of the reads needs. */
  #waitConditionOf(reads: readonly WaitingRead[], minIndex: LogIndex): WaitCondition {
    let minRevision = revision(0);
    let deadlineMs = 0;
    for (const read of reads) {
      if (read.minRevision > minRevision) minRevision = read.minRevision;
      deadlineMs = Math.max(deadlineMs, read.deadlineMs);
    }
    const leftMs = Math.ceil(deadlineMs - this.#options.clock.monotonicMs());
    return { minIndex, minRevision, waitMs: Math.max(1, Math.min(leftMs, ATTEMPT_MS_MAX)) };
  }

  /** Returns undefined if the storage gives no valid reply in time. */
  async #request<Answer extends Reply>(
    storage: NodeId,
    waitCondition: WaitCondition,
    exchange: Exchange<Answer>,
  ): Promise<Answer | undefined> {
    const { bus, subjects, access } = this.#options;
    const frame = exchange.frame(waitCondition);
    try {
      const subject = subjects.storage(storage, StorageOperation.read);
      const answer = exchange.open(
        await bus.request(subject, frame, waitCondition.waitMs + REPLY_MS),
      );
      if (answer === undefined) return undefined;
      // Hold the reply until this gateway has the storage's access rules.
      const hasNewerRules =
        answer.accessRevision > access.revision && exchange.fetchesAccessRules !== true;
      if (hasNewerRules) await access.waitForRevision(answer.accessRevision);
      return answer.body;
    } catch (error) {
      if (error instanceof BusError || error instanceof DecodeError) return undefined;
      throw error;
    }
  }
}

/**
 * A successful reply must answer at least one read. Otherwise the storage would be asked for the
 * rest forever.
 */
function openNonEmptyReadReply(
  frames: FrameCodec,
  payload: Payload,
): OpenedAnswer<ReadReply> | undefined {
  const reply = unwrapReadReply(frames, payload);
  const isEmpty = reply?.body.status === ReadStatus.served && reply.body.answers.length === 0;
  return isEmpty ? undefined : reply;
}
