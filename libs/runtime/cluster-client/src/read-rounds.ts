/**
 * Decides when a gateway's reads are sent to its home storage.
 *
 * A linearizable read must see every write that was committed before it arrived. So the gateway
 * gets the leader's commit index (`IndexRequests`), and the storage answers from a state that has
 * applied it. One such request is a round (Raft's ReadIndex). All waiting reads share it. A gateway
 * that is not busy asks the storage at the same time, and not only afterwards (ADR 56).
 * While a round is open, new reads wait for the next one. That starts early only if round trips
 * are long (`RoundPace`).
 *
 * Session and eventual reads need no round. Neither do `lease` reads, while a leader in this
 * process has a valid lease.
 *
 * Reads of all kinds are gathered for a few turns of the event loop, so that they travel together.
 * A single client would gain nothing from that, so its rounds start at once (`LONE_READS_MIN`).
 *
 * The `ReadSink`, which sends reads to the storage, keeps only a few queries in flight, and
 * queues the rest. If all reads of a new round would just join that queue, the round is put off
 * until the queue is sent. By then the round covers more reads.
 *
 * Invariants
 *   1. A round answers only reads that arrived before it started. A `lease` read also gets its
 *      index only after it has arrived. So the index was current at some moment during the read,
 *      and it does not matter if the lease expires before the answer.
 *   2. If a round is overdue or refused, or a new term begins, the round is abandoned, and its
 *      reads join a fresh one. A late answer to the abandoned round is still used if it comes
 *      first, so reads are served even if every answer of a busy leader is overdue.
 *   3. If no storage answers a read, it is sent again with the same index, without a new round. A
 *      newer index for each retry would stay ahead of storages that lag steadily.
 */
import { OPEN_ROUNDS_MAX, RoundPace } from '@kvstore/contract';
import { LEVEL_FLOOR } from '@kvstore/state-machine';
import { Alarm, logIndex, type LogIndex, type NodeId, type Timers } from '@kvstore/std';
import { Gathering } from './gathering.ts';
import { IndexRequests, type IndexRequestsOptions } from './read-index/index-requests.ts';
import type { WaitingRead } from './waiting-read.ts';

export interface ReadRoundsOptions extends IndexRequestsOptions {
  readonly featureLevel: () => number;
  readonly timers: Timers;
  /** Returns the commit index while a leader in this process has a valid lease. */
  readonly lease?: (() => LogIndex | undefined) | undefined;
  /**
   * If two consecutive rounds together have at least this many reads, the gateway is busy. It
   * then asks no storage early, and shares its requests with other busy threads (ADR 41).
   */
  readonly busyReadsMin?: number | undefined;
  readonly longRoundTripMs?: number | undefined;
}

/** Receives the reads that are ready to be sent. */
export interface ReadSink {
  /** Sends reads, to be served from a state that has applied `minIndex`. */
  send(reads: readonly WaitingRead[], minIndex: LogIndex): void;
  /**
   * Asks a storage at once, if that is worthwhile. The result then replaces `send` for these reads,
   * which are not answered before it is called.
   */
  sendEarly(reads: readonly WaitingRead[]): ((minIndex: LogIndex) => void) | undefined;
  /**
   * Whether these reads would only be queued. When that changes, `resume` is called or the next
   * periodic `sweep` notices.
   */
  wouldQueue(reads: readonly WaitingRead[]): boolean;
}

interface Round {
  readonly reads: readonly WaitingRead[];
  readonly startedAtMs: number;
  confirmEarly?: ReturnType<ReadSink['sendEarly']>;
}

/** A round is abandoned after this time without an answer, plus twice a long round trip. */
const ROUND_OVERDUE_MS = 100;
const ROUND_OVERDUE_MS_MAX = 1_000;
/** A minimum index that every storage has reached. */
const ANY_INDEX = logIndex(0);
/** The default of `busyReadsMin`. */
export const BUSY_READS_MIN = 32;
/**
 * After this many consecutive reads that each came alone, the gateway assumes a single client, and
 * starts a round at once instead of waiting for more reads. Several reads are required because a
 * wrong guess is costly: other reads of the same event-loop turn would miss the round, and wait for
 * a second one.
 */
const LONE_READS_MIN = 8;

export class ReadRounds {
  readonly #options: ReadRoundsOptions;
  readonly #sink: ReadSink;
  readonly #indexes: IndexRequests;
  #awaitingRound: WaitingRead[] = [];
  /** Reads that need no round and are about to be sent. */
  #directReads: WaitingRead[] = [];
  /** `lease` reads. They skip the round if the leader's lease is valid when they are sent. */
  #leaseReads: WaitingRead[] = [];
  /**
   * Reads that no storage answered, grouped by the log index that a storage must have applied for
   * them.
   */
  #retriesByIndex = new Map<LogIndex, WaitingRead[]>();
  /** The rounds whose answers are awaited, oldest first. */
  #openRounds: readonly Round[] = [];
  readonly #pace: RoundPace;
  readonly #overlapAlarm: Alarm;
  /** How many reads the last round had. */
  #lastRoundSize = 0;
  /** How many reads in a row needed a round, and found no other read waiting for one. */
  #loneReadStreak = 0;
  readonly #gathering: Gathering;
  #stopped = false;

  constructor(options: ReadRoundsOptions, sink: ReadSink) {
    this.#options = options;
    this.#sink = sink;
    this.#indexes = new IndexRequests(options);
    this.#pace = new RoundPace(options.longRoundTripMs);
    this.#overlapAlarm = new Alarm(options.clock, options.timers, () => this.#tryStartRound());
    this.#gathering = new Gathering(
      options.timers,
      () => this.#awaitingRound.length + this.#directReads.length + this.#leaseReads.length,
      () => this.#sendWaiting(),
    );
  }

  stop(): void {
    this.#stopped = true;
    this.#overlapAlarm.cancel();
  }

  add(read: WaitingRead): void {
    const wasIdle = this.#openRounds.length === 0 && this.#awaitingRound.length === 0;
    this.#enqueue(read);
    const isLoneRead = wasIdle && this.#awaitingRound.length === 1;
    this.#loneReadStreak = isLoneRead ? this.#loneReadStreak + 1 : 0;
    if (this.#loneReadStreak > LONE_READS_MIN) this.#tryStartRound();
    else this.#gathering.begin();
  }

  /** Queues reads that no storage answered. The next sweep sends them. */
  retryLater(reads: readonly WaitingRead[], minIndex: LogIndex): void {
    const retries = this.#retriesByIndex.get(minIndex) ?? [];
    retries.push(...reads);
    this.#retriesByIndex.set(minIndex, retries);
  }

  /** Starts a round that was put off. */
  resume(): void {
    this.#tryStartRound();
  }

  /**
   * Called every 10 ms while reads wait. Drops settled reads, and sends waiting ones. An overdue
   * round is abandoned, and idle followers are woken, so that they soon replace a leader that is
   * down.
   */
  sweep(): void {
    const { clock, routing } = this.#options;
    this.#indexes.sweep(this.#pace.distanceMs);
    const overdueMs = Math.min(ROUND_OVERDUE_MS + 2 * this.#pace.distanceMs, ROUND_OVERDUE_MS_MAX);
    for (const round of this.#openRounds) {
      if (round.startedAtMs + overdueMs > clock.monotonicMs()) break;
      this.#abandonRound(round);
      routing.wakeFollowers();
    }
    this.#awaitingRound = this.#awaitingRound.filter(needsIndex);
    const retries = this.#retriesByIndex;
    this.#retriesByIndex = new Map();
    for (const [minIndex, reads] of retries) this.#sink.send(reads, minIndex);
    this.#gathering.begin();
  }

  /** Retries the open rounds at the new leader, at once. */
  onNewTerm(): void {
    for (const round of this.#openRounds) this.#abandonRound(round);
    this.#gathering.begin();
  }

  #enqueue(read: WaitingRead): void {
    if (!read.isLinearizable) this.#directReads.push(read);
    else if (read.mayUseLease && this.#options.lease !== undefined) this.#leaseReads.push(read);
    else this.#awaitingRound.push(read);
  }

  #sendWaiting(): void {
    if (this.#stopped) return;
    const direct = this.#directReads;
    this.#directReads = [];
    this.#sink.send(direct, ANY_INDEX);
    if (this.#leaseReads.length > 0) this.#sendLeased();
    this.#tryStartRound();
  }

  #sendLeased(): void {
    const reads = this.#leaseReads;
    this.#leaseReads = [];
    const index = this.#options.lease?.();
    if (index === undefined) this.#awaitingRound.push(...reads);
    else this.#sink.send(reads, index);
  }

  #tryStartRound(): void {
    if (this.#awaitingRound.length === 0 || this.#stopped) return;
    if (this.#openRounds.length > 0 && !this.#mayOverlapNow()) return;
    if (this.#sink.wouldQueue(this.#awaitingRound)) return;
    const { leader, home } = this.#options.routing;
    // A round also needs a storage. Without one, its reads could not be sent, and would return
    // unanswered at once.
    if (leader === undefined || home === undefined) {
      this.#options.routing.wakeFollowers();
      return;
    }
    const startedAtMs = this.#options.clock.monotonicMs();
    const round: Round = { reads: this.#awaitingRound, startedAtMs };
    this.#awaitingRound = [];
    this.#openRounds = [...this.#openRounds, round];
    this.#pace.recordStart(startedAtMs);
    // Load is measured over two rounds, because a client that misses one round is in the next. With
    // 40 clients, for example, rounds of 2 and of 38 reads may alternate.
    const isBusy =
      this.#lastRoundSize + round.reads.length >= (this.#options.busyReadsMin ?? BUSY_READS_MIN);
    this.#lastRoundSize = round.reads.length;
    this.#requestIndex(round, leader, isBusy).then(
      (index) => {
        if (index !== undefined) this.#onIndexGranted(round, index);
        else if (this.#openRounds.includes(round)) this.#abandonRound(round);
      },
      (error: unknown) => this.#options.onFatal(error),
    );
  }

  #requestIndex(round: Round, leader: NodeId, isBusy: boolean): Promise<LogIndex | undefined> {
    // Logins are served below the floor, where an old member may not know term queries.
    if (this.#options.featureLevel() < LEVEL_FLOOR || this.#renewsLease(round, leader))
      return this.#indexes.askLeader(leader, isBusy);
    const index = this.#indexes.confirmLeader(leader, isBusy);
    if (!isBusy) round.confirmEarly = this.#sink.sendEarly(round.reads);
    return index;
  }

  /** Only heartbeats give the leader in this process the lease that further `lease` reads can use. */
  #renewsLease({ reads }: Round, leader: NodeId): boolean {
    const { lease, routing } = this.#options;
    const isLeaderHere = lease !== undefined && routing.isLocalStorage(leader);
    return isLeaderHere && reads.some(({ mayUseLease }) => mayUseLease);
  }

  /** If a round may start beside the open ones only later, sets the alarm for that time. */
  #mayOverlapNow(): boolean {
    if (this.#openRounds.length >= OPEN_ROUNDS_MAX) return false;
    const nowMs = this.#options.clock.monotonicMs();
    const waitMs = this.#pace.waitMs(nowMs);
    if (waitMs > 0 && Number.isFinite(waitMs)) this.#overlapAlarm.set(nowMs + waitMs);
    return waitMs === 0;
  }

  /**
   * Sends a round's reads with the index that the leader has granted. The reads of an abandoned
   * round are also in a later one (invariant 2), so `hasIndex` keeps them from being sent twice.
   */
  #onIndexGranted(round: Round, index: LogIndex): void {
    this.#close(round);
    this.#pace.recordAnswer(round.startedAtMs, this.#options.clock.monotonicMs());
    const reads = round.reads.filter(needsIndex);
    for (const read of reads) read.hasIndex = true;
    if (round.confirmEarly !== undefined && reads.length === round.reads.length)
      round.confirmEarly(index);
    else this.#sink.send(reads, index);
    this.#tryStartRound();
  }

  /**
   * Requeues the reads for a fresh round, but does not start it. The next sweep, read or term does.
   */
  #abandonRound(round: Round): void {
    this.#close(round);
    this.#awaitingRound.push(...round.reads);
  }

  #close(round: Round): void {
    this.#openRounds = this.#openRounds.filter((open) => open !== round);
  }
}

function needsIndex({ settled, hasIndex }: WaitingRead): boolean {
  return !settled && !hasIndex;
}
