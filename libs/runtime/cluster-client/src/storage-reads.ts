/**
 * Sends reads to storages: first to the gateway's preferred storage (its home), and to another if
 * the home does not answer or lags. Key reads are batched, and queries are sent individually. A
 * reply that shows newer access rules than the gateway has is held until the gateway has fetched
 * them.
 *
 * Queries take turns (`QueryTurns`). A query whose answer is overdue is also sent to another storage,
 * if there is one, and the first answer counts.
 *
 * A ReadIndex round is one request for the leader's commit index, shared by several linearizable
 * reads. The "backlog" consists of the queued scans whose round is complete. While there is a
 * backlog, a round for further scans is postponed, because they could not be sent anyway.
 *
 * Invariants
 *   1. A storage gets no second copy of a query until the first is answered, or counts as lost.
 *   2. An early answer is used only if its storage had applied the index that is confirmed later.
 */
import {
  type Bus,
  BusError,
  decodeQueryReply,
  EARLY_READ,
  EARLY_READ_REPLY,
  encodeQueryRequest,
  type Failure,
  type FrameCodec,
  FrameKind,
  Limits,
  type OpenedAnswer,
  openQueryReply,
  type Payload,
  READ,
  type ReadBatch,
  type ReadReply,
  ReadStatus,
  StorageOperation,
  type Subjects,
  unwrapReadReply,
} from '@kvstore/contract';
import type { Query } from '@kvstore/state-machine';
import {
  type Clock,
  DecodeError,
  logIndex,
  type LogIndex,
  type NodeId,
  revision,
  type Revision,
} from '@kvstore/std';
import type { AccessView } from './access-view.ts';
import type { BatchLimits } from './batch-limits.ts';
import type { QueryAnswer } from './kv-cluster.ts';
import { QueryTurns, type Turn } from './query-turns.ts';
import { EarlyReadPace } from './read-index/early-read-pace.ts';
import { getResultOf, overloaded, queryAnswerOf, readFailed } from './read-results.ts';
import type { Routing } from './routing.ts';
import {
  failRead,
  recordTried,
  settleGet,
  settleQuery,
  type WaitingGet,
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

/** A batch of gets that was sent to one storage. */
interface SentGets {
  readonly gets: readonly WaitingGet[];
  readonly minIndex: LogIndex;
  readonly storage: NodeId;
  readonly storageCount: number;
}

/** A query that was sent to one storage. */
interface Copy {
  readonly turn: Turn;
  readonly storage: NodeId;
  readonly storageCount: number;
  overdueAtMs: number;
}

/** Timeout of one attempt, after which another storage is asked. */
const ATTEMPT_MS_MAX = 250;
/** Allowance for the reply's transit, added to the storage's wait time. */
const REPLY_MS = 20;
/** A query to another process counts as lost after this time, or after half of its remaining time. */
const LOST_MS = 1_000;
/**
 * A batch of key reads ends when its keys reach this size. The rest of a frame is for namespaces
 * and revisions.
 */
const BATCH_KEY_BYTES = Limits.frameBytesMax / 2;

export class StorageReads {
  readonly #options: StorageReadsOptions;
  readonly #source: ReadSource;
  readonly #turns = new QueryTurns((turn) => this.#sendQuery(turn));
  /** The unanswered copies that still hold their turn. */
  readonly #awaited = new Set<Copy>();
  readonly #earlyPace = new EarlyReadPace();

  constructor(options: StorageReadsOptions, source: ReadSource) {
    this.#options = options;
    this.#source = source;
  }

  /**
   * Whether all these reads are scans that would only queue up behind the backlog. If so, the
   * caller postpones their ReadIndex round.
   */
  wouldQueue(reads: readonly WaitingRead[]): boolean {
    return this.#turns.hasBacklog && reads.every((read) => this.#turns.isScan(read));
  }

  /** Whether the read needs a revision that no storage has shown yet. */
  awaitsRevision({ minRevision }: WaitingRead): boolean {
    return minRevision > this.#turns.newestSeenRevision;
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
        this.#turns.add({ read, minIndex });
        continue;
      }
      if (this.awaitsRevision(read)) {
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
  }

  /**
   * Asks a storage for a few gets before their index is known. Returns the function to call with
   * that index, or undefined if nothing was sent.
   */
  sendEarly(reads: readonly WaitingRead[]): ((minIndex: LogIndex) => void) | undefined {
    const { frames, routing, batchLimits, onFatal } = this.#options;
    const isPlainGet = (read: WaitingRead): read is WaitingGet =>
      read.kind === 'get' && !this.awaitsRevision(read);
    if (reads.length > batchLimits.readsMax || !reads.every(isPlainGet)) return undefined;
    const storages = routing.storagesByPreference();
    const storage = this.#storageFor(reads, storages);
    if (storage === undefined || !this.#earlyPace.takeTurn()) return undefined;
    const batch = this.#batchOf(reads, logIndex(0));
    const frame = frames.wrap(EARLY_READ, routing.term, batch);
    const open = (payload: Payload) => unlessEmpty(frames.unwrap(payload, EARLY_READ_REPLY)?.body);
    const replied = this.#request(storage, frame, batch.waitMs + REPLY_MS, open);
    replied.catch(onFatal);
    return (minIndex) => {
      replied.then((reply) => {
        const isUnusable =
          reply !== undefined &&
          (reply.applied < minIndex || reply.clusterTag !== routing.clusterTag);
        if (isUnusable) {
          this.#earlyPace.recordMiss();
          this.send(reads, minIndex);
          return;
        }
        this.#earlyPace.recordHit();
        this.#concludeGets(
          { gets: reads, minIndex, storage, storageCount: storages.length },
          reply,
        );
      }, onFatal);
    };
  }

  /**
   * Hands overdue queries back, for another storage. A query that has no other storage to go to
   * keeps its turn, so that a busy storage is not given more.
   */
  sweep(): void {
    const { clock, routing } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const copy of this.#awaited) {
      if (copy.overdueAtMs > nowMs) continue;
      const { heldBy } = copy.turn.read;
      if (routing.storagesByPreference().every((storage) => heldBy.includes(storage))) continue;
      this.#awaited.delete(copy);
      this.#conclude(copy, undefined);
    }
  }

  #sendGets(gets: readonly WaitingGet[], minIndex: LogIndex): void {
    const { frames, routing, onFatal } = this.#options;
    const storages = routing.storagesByPreference();
    const storage = this.#storageFor(gets, storages);
    if (storage === undefined) {
      this.#source.retryLater(gets, minIndex);
      return;
    }
    const batch = this.#batchOf(gets, minIndex);
    const frame = frames.wrap(READ, routing.term, batch);
    const open = (payload: Payload) => unlessEmpty(unwrapReadReply(frames, payload));
    this.#request(storage, frame, batch.waitMs + REPLY_MS, open).then((reply) => {
      this.#concludeGets({ gets, minIndex, storage, storageCount: storages.length }, reply);
    }, onFatal);
  }

  #batchOf(gets: readonly WaitingGet[], minIndex: LogIndex): ReadBatch {
    const { minRevision, waitMs } = this.#waitConditionOf(gets, minIndex);
    return { minIndex, minRevision, waitMs, reads: gets.map(({ request }) => request) };
  }

  /** `reply` is undefined if the storage has not answered in time. */
  #concludeGets(sent: SentGets, reply: ReadReply | undefined): void {
    const { routing } = this.#options;
    const { gets, minIndex, storage, storageCount } = sent;
    if (reply === undefined) routing.recordFailure(storage);
    else routing.recordSuccess(storage);
    if (reply === undefined || reply.status === ReadStatus.behind) {
      recordTried(gets, storage, storageCount);
      this.#source.retryLater(gets, minIndex);
    } else if (reply.status === ReadStatus.served) {
      this.#recordRevision(reply);
      this.#resolveGets(gets, reply, minIndex);
    } else {
      for (const get of gets) failRead(get, failureOf(reply.status));
    }
  }

  /** A storage answers only as many reads as its time and one frame allow. The rest are sent again. */
  #resolveGets(gets: readonly WaitingGet[], reply: ReadReply, minIndex: LogIndex): void {
    for (const [index, answer] of reply.answers.entries()) {
      const get = gets[index];
      if (get !== undefined) settleGet(get, getResultOf(answer, get.request, reply.revision));
    }
    if (reply.answers.length < gets.length) this.send(gets.slice(reply.answers.length), minIndex);
  }

  /** Returns false if no storage can be asked now. The query is then back at its source. */
  #sendQuery(turn: Turn): boolean {
    const { frames, routing, clock, onFatal } = this.#options;
    const { read, minIndex } = turn;
    const { query, heldBy } = read;
    const storages = routing.storagesByPreference();
    const candidates =
      heldBy.length === 0 ? storages : storages.filter((each) => !heldBy.includes(each));
    const storage = this.#storageFor([read], candidates);
    if (storage === undefined || heldBy.includes(storage)) {
      this.#source.retryLater([read], minIndex);
      return false;
    }
    const condition = this.#waitConditionOf([read], minIndex);
    const body = encodeQueryRequest({ ...condition, query });
    const frame = frames.seal(FrameKind.query, routing.term, body);
    const nowMs = clock.monotonicMs();
    const attemptMs = condition.waitMs + REPLY_MS;
    const leftMs = read.deadlineMs - nowMs;
    // Nothing is lost within a process.
    const lostMs = routing.isLocalStorage(storage) ? leftMs : Math.min(LOST_MS, leftMs / 2);
    const copy = { turn, storage, storageCount: storages.length, overdueAtMs: nowMs + attemptMs };
    read.heldBy = [...heldBy, storage];
    this.#awaited.add(copy);
    const open = (payload: Payload) => {
      // An answer that waits for the access rules is not overdue.
      copy.overdueAtMs = Infinity;
      return openAnswerTo(query, frames, payload);
    };
    const timeoutMs = Math.max(attemptMs, Math.ceil(lostMs));
    this.#request(storage, frame, timeoutMs, open, query.kind === 'access').then((reply) => {
      read.heldBy = read.heldBy.filter((each) => each !== storage);
      // A late answer counts too.
      if (reply?.status === ReadStatus.served) {
        this.#recordRevision(reply);
        settleQuery(read, reply.answer);
      }
      if (this.#awaited.delete(copy)) this.#conclude(copy, reply?.status);
    }, onFatal);
    return true;
  }

  /** Ends a query's turn. `status` is undefined if the storage has not answered in time. */
  #conclude({ turn, storage, storageCount }: Copy, status: ReadStatus | undefined): void {
    const { routing } = this.#options;
    const { read, minIndex } = turn;
    // The local storage shares this thread, so a scan that is late there means that the thread is
    // busy. Switching to a remote storage would only add to the thread's work.
    const isThreadBusy = this.#turns.isScan(read) && routing.isLocalStorage(storage);
    if (status !== undefined) routing.recordSuccess(storage);
    else if (!isThreadBusy) routing.recordFailure(storage);
    if (status === undefined || status === ReadStatus.behind) {
      // The queued queries would fare no better at this storage, so they skip it too.
      const queued = this.#turns.queuedBehind(turn).filter(({ tried }) => !tried.includes(storage));
      recordTried([read, ...queued], storage, storageCount);
      this.#source.retryLater([read], minIndex);
    } else if (status !== ReadStatus.served) {
      failRead(read, failureOf(status));
    }
    const hadBacklog = this.#turns.hasBacklog;
    this.#turns.end(turn);
    if (hadBacklog && !this.#turns.hasBacklog) this.#source.onBacklogSent();
  }

  /**
   * Prefers a storage that none of these reads has tried yet. Their `tried` lists may differ,
   * because a batch may mix retries from several attempts. The last resort, `fallbackStorage`, is
   * the local storage of a node that is cut off from the cluster.
   */
  #storageFor(reads: readonly WaitingRead[], storages: readonly NodeId[]): NodeId | undefined {
    const untried = storages.find((each) => !reads.some(({ tried }) => tried.includes(each)));
    return untried ?? storages[0] ?? this.#options.routing.fallbackStorage;
  }

  #recordRevision(reply: Reply): void {
    const turns = this.#turns;
    if (reply.revision > turns.newestSeenRevision) turns.newestSeenRevision = reply.revision;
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

  /**
   * Returns undefined if the storage gives no valid reply in time. `open` returns undefined if the
   * reply's frame is refused, and may throw `DecodeError`.
   */
  async #request<Answer extends Reply>(
    storage: NodeId,
    frame: Payload,
    timeoutMs: number,
    open: (payload: Payload) => OpenedAnswer<Answer> | undefined,
    fetchesAccessRules = false,
  ): Promise<Answer | undefined> {
    const { bus, subjects, access } = this.#options;
    try {
      const subject = subjects.storage(storage, StorageOperation.read);
      const answer = open(await bus.request(subject, frame, timeoutMs));
      if (answer === undefined) return undefined;
      // Hold the reply until this gateway has the storage's access rules. Holding the rules
      // themselves would deadlock.
      const hasNewerRules = answer.accessRevision > access.revision && !fetchesAccessRules;
      if (hasNewerRules) await access.waitForRevision(answer.accessRevision);
      return answer.body;
    } catch (error) {
      if (error instanceof BusError || error instanceof DecodeError) return undefined;
      throw error;
    }
  }
}

function failureOf(status: ReadStatus): Failure {
  return status === ReadStatus.overloaded ? overloaded() : readFailed();
}

/** Throws `DecodeError`. */
function openAnswerTo(
  query: Query,
  frames: FrameCodec,
  payload: Payload,
): OpenedAnswer<Reply & { readonly answer: QueryAnswer<Query> }> | undefined {
  const opened = openQueryReply(frames, payload);
  if (opened === undefined) return undefined;
  const reply = decodeQueryReply(opened.body);
  const { status } = reply;
  const answer = status === ReadStatus.served ? queryAnswerOf(query, reply) : failureOf(status);
  const body = { status, revision: reply.revision, answer };
  return { accessRevision: opened.accessRevision, body };
}

/**
 * A successful reply must answer at least one read. Otherwise the storage would be asked for the
 * rest forever.
 */
function unlessEmpty<Opened extends OpenedAnswer<ReadReply>>(
  reply: Opened | undefined,
): Opened | undefined {
  const isEmpty = reply?.body.status === ReadStatus.served && reply.body.answers.length === 0;
  return isEmpty ? undefined : reply;
}
