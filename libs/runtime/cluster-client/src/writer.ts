/**
 * Batches a gateway's writes, proposes them to the log, and returns their outcomes.
 *
 * Commands of a few event-loop turns become one batch, within the size limits in `contract`. A
 * batch goes to the leader. Its outcome comes from the gateway's preferred storage (its home),
 * usually before the leader's answer has been processed. If the outcome is missing, another storage
 * is asked. If the leader's answer is missing, the same bytes are proposed again. That is harmless,
 * because the state machine recognises a batch by its session and number.
 *
 * `SessionKeeper` provides that session. Writes wait in the queue while there is none.
 *
 * The window is the set of outstanding batches: those that were sent and have not ended. A periodic
 * sweep (`#sweep`) enforces deadlines, and acts on each batch at its `nextActionMs`. Two fields of
 * a batch give its state:
 *
 *   state                      the batch is          next action
 *   `possibleLogCopies` is 0   not in the log        propose it
 *   `possibleLogCopies` > 0    perhaps in the log    propose it again
 *   `committedIndex` is set    committed             ask a storage for its outcome
 *
 * Overload can delay a write in two ways. The leader may refuse a batch for lack of room, and the
 * same batch is then proposed again. Or the state machine may defer some writes of a committed
 * batch, and those writes then go into a new batch. The answer to a heavy write is held (`Rests`).
 *
 * A store that is short of disk space admits only some classes of writes. After its first refusal,
 * the refused writes return to the queue, and are sent again in batches of one class (`FullStore`).
 *
 * Invariants
 *   1. Every request is answered exactly once, at the latest at its deadline.
 *   2. "Certainly not applied" is answered only when no copy of the batch may be in the log.
 *   3. A batch is never sent under another session, and never again once it has ended.
 *   4. Queue and window are bounded. While the window is full, writes wait in the queue. If the
 *      queue is full, or both together hold too many bytes, the answer is OVERLOADED at once.
 *   5. A batch for which the leader has no room waits in the window, and is proposed again until
 *      its deadline. The batch fails instead once a later batch that writes one of the same keys
 *      may be in the log.
 */
import {
  type BatchOutcomeBytes,
  type Bus,
  BusError,
  ConsensusOperation,
  encodeOutcomesQuery,
  type Failure,
  failure,
  type FrameCodec,
  FrameKind,
  type Outcomes,
  OUTCOMES,
  OutcomeStatus,
  type Payload,
  PROPOSE,
  PROPOSE_REPLY,
  type ProposeReply,
  RefusalReason,
  StorageOperation,
  type Subjects,
  WriteClass,
} from '@kvstore/contract';
import {
  assert,
  assertNever,
  backoffMs,
  type Clock,
  DecodeError,
  isNodeId,
  type NodeId,
  type Random,
  type Timers,
} from '@kvstore/std';
import {
  commandBytesMax,
  decodeOutcomes,
  type EncodableCommand,
  type Outcome,
  type RaiseLevelCommand,
  type WriteRequest,
} from '@kvstore/state-machine';
import type { BatchLimits } from './batch-limits.ts';
import type { WriteRoute } from './call-tracer.ts';
import { Deferrals } from './deferrals/deferrals.ts';
import { Rests } from './deferrals/rests.ts';
import { RefusedBatches, waitsForRoom } from './refused-batches.ts';
import { Gathering } from './gathering.ts';
import {
  recordAttempt,
  type OutstandingBatch,
  type PendingWrite,
  routesOf,
  settleAll,
} from './outstanding-batch.ts';
import type { Routing } from './routing.ts';
import type { Session } from './session.ts';
import type { SessionKeeper } from './session-keeper.ts';
import type { FullStore } from './space/full-store.ts';
import { Sweeper } from './sweeper.ts';
import { bytesOf, nextBatchSize, encodeBatch } from './write-batch.ts';

export interface WriterOptions {
  readonly gateway: string;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly routing: Routing;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly batchLimits: BatchLimits;
  readonly queuedRequestsMax: number;
  readonly heldBytesMax: number;
  readonly sentBytesMax: number;
  readonly sessions: SessionKeeper;
  readonly fullStore: FullStore;
  readonly onSession: () => void;
  readonly onFatal: (error: unknown) => void;
}

const DIRECTORY_LOST =
  'the data directory was removed or replaced: nothing was written. Do not stop the store: save its data with `kvstore export`, then see `kvstore status`';
const NO_BYTES = new Uint8Array(0);
const KEEP_ALIVE_BYTES = 16;
const SWEEP_MS = 10;
const IDLE_SWEEP_MS = 5_000;
const OUTCOME_WAIT_MS = 20;
/** Timeout of an outcome query. A storage waits up to one second for the batch to be applied. */
const OUTCOME_QUERY_TIMEOUT_MS = 1_100;
const REPROPOSE_BACKOFF = { pauseMsMin: 250, pauseMsMax: 2_000 };
const LEADER_WAIT_MS = 20;
const RETRY_AFTER_MS = 1_000;

export class Writer {
  readonly #options: WriterOptions;
  #queue: PendingWrite[] = [];
  /** Bytes of all writes that are queued or outstanding. */
  #heldBytes = 0;
  /**
   * Bytes of the outstanding writes alone. They have their own limit, because a sent write is in
   * memory more than once: as a request, and in its encoded batch.
   */
  #sentBytes = 0;
  /** After `begin`, lets writes accumulate for a few event-loop turns, and then calls `#sendQueued`. */
  readonly #gathering: Gathering;
  /**
   * Paces the resending of deferred writes. The state machine defers a write when its log entry has
   * used up its work budget.
   */
  readonly #deferrals = new Deferrals();
  readonly #rests: Rests;
  readonly #outstanding = new Map<number, OutstandingBatch>();
  /**
   * The batches for which the leader had no room. No queued write is sent until all of them have
   * ended.
   */
  readonly #refusedBatches = new RefusedBatches(this.#outstanding);
  readonly #sessions: SessionKeeper;
  readonly #sweeper: Sweeper;
  #subscription: { unsubscribe(): void } | undefined;
  #stopped = false;

  constructor(options: WriterOptions) {
    this.#options = options;
    this.#sweeper = new Sweeper(options.timers, SWEEP_MS, IDLE_SWEEP_MS, () => this.#sweep());
    this.#sessions = options.sessions;
    const queueLength = (): number => this.#queue.length;
    this.#gathering = new Gathering(options.timers, queueLength, () => this.#sendQueued());
    this.#rests = new Rests(options.clock, options.timers, () => {
      if (this.#queue.length > 0) this.#gathering.begin();
    });
  }

  get outstandingBatches(): number {
    return this.#outstanding.size;
  }

  get deferredWrites(): number {
    return this.#deferrals.count;
  }

  start(): void {
    const { bus, subjects, gateway } = this.#options;
    this.#subscription = bus.subscribe(subjects.gatewayOutcomes(gateway), (message) => {
      this.#onOutcomesFrame(message.payload);
    });
    this.#sweeper.wake();
  }

  /** Answers all waiting requests. */
  stop(): void {
    this.#stopped = true;
    this.#sweeper.stop();
    this.#subscription?.unsubscribe();
    const stopping = failure('UNAVAILABLE', 'the gateway is stopping');
    for (const queued of this.#queue) queued.settle(stopping);
    this.#queue = [];
    this.#rests.endAll();
    for (const batch of this.#outstanding.values()) {
      settleAll(batch, () => (batch.possibleLogCopies > 0 ? commitUnknown() : stopping));
    }
  }

  /**
   * `allowedBy` is the revision of the access rules that allowed the write, or 0 if there were
   * none. `route` is given for a traced write, and is filled in with where and when the write was
   * sent.
   */
  write(
    request: WriteRequest | RaiseLevelCommand | { readonly kind: 'keep-alive' },
    timeoutMs: number,
    allowedBy = 0,
    route?: WriteRoute,
  ): Promise<Outcome | Failure> {
    const bytesMax = commandBytesMax(request);
    if (
      this.#queue.length >= this.#options.queuedRequestsMax ||
      this.#heldBytes + bytesMax > this.#options.heldBytesMax
    ) {
      return Promise.resolve(overloaded());
    }
    if (this.#stopped) return Promise.resolve(failure('UNAVAILABLE', 'the gateway is stopping'));
    return new Promise((settle) => {
      const deadlineMs = this.#options.clock.monotonicMs() + timeoutMs;
      this.#queue.push({ command: request, allowedBy, bytesMax, deadlineMs, route, settle });
      this.#heldBytes += bytesMax;
      this.#sweeper.wake();
      this.#gathering.begin();
    });
  }

  /** Called when a leader announces a newer term. Batches without an answer are proposed again at once. */
  onNewTerm(): void {
    this.#sessions.onNewTerm();
    for (const batch of this.#outstanding.values()) {
      if (batch.committedIndex === undefined && !waitsForRoom(batch)) this.#propose(batch);
    }
    this.#sweeper.wake();
  }

  /** Drops the session, because in another cluster its id is unknown or belongs to another gateway. */
  onNewCluster(): void {
    this.#onSessionLost();
  }

  // --- from requests to batches -----------------------------------------------------------------

  /**
   * Sends queued writes in batches, as far as the window allows. Nothing is sent without a session
   * or a leader, or while refused batches wait.
   */
  #sendQueued(): void {
    // After a long pause of this process, replace the session before a write relies on it.
    if (this.#sessionMayHaveExpired) this.#onSessionLost();
    const session = this.#sessions.current;
    if (session === undefined) return this.#refuseQueueWithoutSession();
    if (this.#options.routing.leader === undefined) {
      this.#options.routing.wakeFollowers();
      return;
    }
    // Deferred writes wait in the queue until the window is empty. `resume` then sorts the queue
    // for resending.
    if (this.#outstanding.size === 0) this.#queue = this.#deferrals.resume(this.#queue);
    if (!this.#refusedBatches.isEmpty) return;
    const [ready, resting] = this.#rests.split(this.#queue);
    let sentCount = 0;
    while (sentCount < ready.length && !session.isFull) {
      if (!this.#deferrals.allowsBatch(this.#outstanding.size)) break;
      const count = nextBatchSize(ready, sentCount, this.#options.batchLimits);
      const batchWrites = this.#leadingOfOneClass(ready.slice(sentCount, sentCount + count));
      const sentBytesWithBatch = this.#sentBytes + bytesOf(batchWrites);
      // Always allow one batch. Otherwise a value above `sentBytesMax` could never be sent.
      if (this.#sentBytes > 0 && sentBytesWithBatch > this.#options.sentBytesMax) break;
      this.#sendNewBatch(session, batchWrites);
      sentCount += batchWrites.length;
    }
    if (sentCount > 0) this.#queue = ready.slice(sentCount).concat(resting);
  }

  /** If the leader has no room even for a registration, writes fail at once, with this cause. */
  get refusalWithoutSession(): Failure | undefined {
    const { current, leaderRefusal } = this.#sessions;
    if (current !== undefined || leaderRefusal === undefined) return undefined;
    if (this.#options.routing.leader === undefined) return undefined;
    return this.#refusalOf(leaderRefusal, WriteClass.essential);
  }

  #refuseQueueWithoutSession(): void {
    const refusal = this.refusalWithoutSession;
    if (refusal === undefined) return;
    for (const queued of this.#queue.splice(0)) {
      this.#heldBytes -= queued.bytesMax;
      queued.settle(refusal);
    }
  }

  #leadingOfOneClass(writes: readonly PendingWrite[]): readonly PendingWrite[] {
    const { fullStore } = this.#options;
    if (!fullStore.isKnown) return writes;
    const firstClass = fullStore.classOf(writes[0] as PendingWrite);
    const end = writes.findIndex((write) => fullStore.classOf(write) !== firstClass);
    return end === -1 ? writes : writes.slice(0, end);
  }

  #sendNewBatch(session: Session, batchWrites: readonly PendingWrite[]): void {
    const { fullStore, routing } = this.#options;
    const declared = fullStore.isKnown
      ? { writeClass: fullStore.classOf(batchWrites[0] as PendingWrite), term: routing.term }
      : undefined;
    const batchNo = session.begin();
    const bytes = encodeBatch(session, batchNo, batchWrites);
    const deadlines = batchWrites.map((request) => request.deadlineMs);
    const batch: OutstandingBatch = {
      batchNo,
      bytes,
      waiting: batchWrites.slice(),
      routes: routesOf(batchWrites),
      bytesMax: bytesOf(batchWrites),
      earliestDeadlineMs: Math.min(...deadlines),
      latestDeadlineMs: Math.max(...deadlines),
      possibleLogCopies: 0,
      committedIndex: undefined,
      home: undefined,
      attempts: 0,
      proposedAtMs: 0,
      refusals: 0,
      hasLaterConflict: false,
      declared,
      lacksDiskSpace: false,
      outcomeQueries: 0,
      nextActionMs: 0,
      isQueryingOutcome: false,
    };
    this.#outstanding.set(batchNo, batch);
    this.#sentBytes += batch.bytesMax;
    this.#sweeper.wake();
    this.#propose(batch);
  }

  // --- proposing --------------------------------------------------------------------------------

  #propose(batch: OutstandingBatch): void {
    const { routing, clock } = this.#options;
    const { leader, home } = routing;
    const now = clock.monotonicMs();
    // The leader may be down. Wake the followers of an idle cluster, so that they elect another one
    // soon (ADR 18).
    if (leader === undefined || batch.attempts > 0) routing.wakeFollowers();
    if (leader === undefined || home === undefined) {
      batch.nextActionMs = now + LEADER_WAIT_MS;
      return;
    }
    if (batch.possibleLogCopies === 0) batch.proposedAtMs = now;
    batch.attempts += 1;
    batch.possibleLogCopies += 1;
    batch.home = home;
    batch.nextActionMs = now + this.#retryDelayMs(batch.attempts);
    recordAttempt(batch, home, now);
    this.#sessions.recordUse();
    this.#requestProposal(leader, home, batch).then(
      (reply) => this.#onProposeReply(batch, leader, reply),
      (error: unknown) => this.#options.onFatal(error),
    );
  }

  /** Exponential backoff from 250 ms, with up to 25% jitter. */
  #retryDelayMs(attempts: number): number {
    const base = backoffMs(REPROPOSE_BACKOFF, attempts - 1);
    return base + this.#options.random.below(Math.floor(base / 4));
  }

  async #requestProposal(
    leader: NodeId,
    home: NodeId,
    batch: OutstandingBatch,
  ): Promise<ProposeReply | 'not-sent' | 'no-answer'> {
    const { bus, frames, subjects, gateway, routing, clock } = this.#options;
    const writeClass = this.#declaredClassOf(batch);
    const proposal = { route: { home, gateway }, batch: batch.bytes, writeClass };
    const frame = frames.wrap(PROPOSE, routing.term, proposal);
    const timeoutMs = Math.max(
      REPROPOSE_BACKOFF.pauseMsMax,
      batch.latestDeadlineMs - clock.monotonicMs(),
    );
    try {
      const subject = subjects.consensus(leader, ConsensusOperation.propose);
      const answer = await bus.request(subject, frame, timeoutMs);
      return frames.unwrap(answer, PROPOSE_REPLY)?.body ?? 'no-answer';
    } catch (error) {
      if (error instanceof BusError) return error.code === 'TIMEOUT' ? 'no-answer' : 'not-sent';
      throw error;
    }
  }

  /**
   * Updates the batch after one proposal. `possibleLogCopies` is decremented if this proposal
   * certainly did not reach the log. A refusal applies only to the attempt that it answers: an
   * earlier copy of the batch may still be in the log.
   */
  #onProposeReply(
    batch: OutstandingBatch,
    leader: NodeId,
    reply: ProposeReply | 'not-sent' | 'no-answer',
  ): void {
    if (typeof reply === 'object' && reply.kind === 'committed') {
      // `routes` only records the path of traced writes, so it is filled in even if the batch has
      // ended.
      for (const route of batch.routes) route.committed ??= { leader, index: reply.index };
    }
    if (this.#hasEnded(batch) || reply === 'no-answer') return;
    const now = this.#options.clock.monotonicMs();
    if (reply === 'not-sent') {
      batch.possibleLogCopies -= 1;
      batch.nextActionMs = now + LEADER_WAIT_MS;
      return;
    }
    switch (reply.kind) {
      case 'committed':
        batch.committedIndex = reply.index;
        batch.nextActionMs = now + OUTCOME_WAIT_MS;
        return;
      case 'not-leader':
        batch.possibleLogCopies -= 1;
        this.#options.routing.recordLeaderHint(leader, reply.leader);
        batch.nextActionMs = now + LEADER_WAIT_MS;
        return;
      case 'refused':
        batch.possibleLogCopies -= 1;
        if (batch.possibleLogCopies === 0) this.#onRefused(batch, reply.reason);
        return;
      // This copy may still commit, so it stays counted. A later sweep proposes the batch again.
      case 'unknown':
        return;
      default:
        assertNever(reply);
    }
  }

  #onRefused(batch: OutstandingBatch, reason: RefusalReason): void {
    assert(reason !== RefusalReason.malformed, 'the leader refused a batch of ours as malformed');
    const writeClass = this.#declaredClassOf(batch);
    batch.lacksDiskSpace = reason === RefusalReason.diskFull;
    if (batch.lacksDiskSpace) this.#options.fullStore.onRefused();
    const mayPassWithClass = batch.lacksDiskSpace && writeClass === undefined;
    if (reason === RefusalReason.overloaded || mayPassWithClass) {
      return this.#refusedBatches.add(batch, this.#options.clock.monotonicMs());
    }
    const refusal = this.#refusalOf(reason, writeClass ?? WriteClass.growing);
    this.#endAndAnswer(batch, () => refusal);
  }

  #declaredClassOf({ declared }: OutstandingBatch): WriteClass | undefined {
    return declared?.term === this.#options.routing.term ? declared.writeClass : undefined;
  }

  #refusalOf(reason: RefusalReason, writeClass: WriteClass): Failure {
    return reason === RefusalReason.directoryLost
      ? failure('UNAVAILABLE', DIRECTORY_LOST, { retryAfterMs: RETRY_AFTER_MS })
      : this.#options.fullStore.refusalOf(writeClass);
  }

  /**
   * Proposes a refused batch again when it is due, or fails it at its earliest deadline. The batch
   * also fails if a later batch with one of the same keys may be in the log, because a retry could
   * reorder their writes.
   */
  #retryRefused(batch: OutstandingBatch, now: number): void {
    const { fullStore } = this.#options;
    if (batch.hasLaterConflict || batch.earliestDeadlineMs <= now) {
      const refusal = batch.lacksDiskSpace ? fullStore.refusalOf(WriteClass.growing) : overloaded();
      return this.#endAndAnswer(batch, () => refusal);
    }
    if (!this.#refusedBatches.isDue(batch, now)) return;
    if (!batch.lacksDiskSpace) this.#propose(batch);
    else if (fullStore.isKnown) this.#withdrawRefusedBatches(now);
    else fullStore.onRefused();
  }

  /** Puts all writes back into the queue, in their order. Every outstanding batch must be refused. */
  #withdrawRefusedBatches(now: number): void {
    for (const batch of [...this.#outstanding.values()].toReversed()) {
      if (batch.hasLaterConflict) this.#endAndAnswer(batch, overloaded);
      else this.#withdrawBatch(batch, now);
    }
  }

  // --- outcomes ---------------------------------------------------------------------------------

  #onOutcomesFrame(payload: Payload): void {
    const frame = this.#options.frames.unwrap(payload, OUTCOMES);
    if (frame === undefined) return;
    if (isNodeId(frame.sender.name)) this.#options.routing.recordSuccess(frame.sender.name);
    this.#dispatchOutcomes(frame.body);
  }

  #dispatchOutcomes({ session, batches }: Outcomes): void {
    try {
      // Session 0 marks the outcomes of registrations, which belong to no session.
      if (session === 0) this.#onRegistered(batches);
      else if (session === this.#sessions.current?.id)
        for (const each of batches) this.#onBatchOutcome(each);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
    }
  }

  #onBatchOutcome({ batchNo, status, bytes }: BatchOutcomeBytes): void {
    const batch = this.#outstanding.get(batchNo);
    if (batch === undefined) return;
    if (status === OutcomeStatus.unknownSession) this.#onSessionLost();
    // Only `decided` comes with an outcome. If the batch is still outstanding, a later sweep
    // follows it up.
    if (status !== OutcomeStatus.decided) return;
    const batchOutcome = decodeOutcomes(bytes);
    switch (batchOutcome.kind) {
      case 'applied':
        assert(
          batchOutcome.outcomes.length === batch.waiting.length,
          'the number of outcomes must equal the number of writes in the batch',
        );
        // Deferred writes are taken out of the batch first, so `#endAndAnswer` does not answer them.
        this.#requeue(this.#deferrals.extractDeferred(batch, batchOutcome.outcomes));
        if (batchOutcome.heavy !== undefined)
          this.#rests.begin(batch, batchOutcome.outcomes, batchOutcome.heavy);
        this.#endAndAnswer(batch, (position) => batchOutcome.outcomes[position] as Outcome);
        return;
      case 'session-expired':
        this.#onSessionLost();
        return;
      // The state machine counts the batch as finished, and may have discarded its outcomes.
      case 'stale':
        this.#endAndAnswer(batch, commitUnknown);
        return;
      case 'window-exceeded':
        // The state machine has refused this copy, because the session has too many outstanding
        // batches. If the batch was sent more than once, another copy may still be applied.
        this.#endAndAnswer(batch, () => (batch.attempts === 1 ? overloaded() : commitUnknown()));
        return;
      default:
        assertNever(batchOutcome);
    }
  }

  #endAndAnswer(batch: OutstandingBatch, answerAt: (position: number) => Outcome | Failure): void {
    this.#removeFromWindow(batch);
    settleAll(batch, answerAt);
    if (this.#queue.length > 0) this.#gathering.begin();
  }

  /** Compares by identity, because a later session counts its batches from 1 again. */
  #hasEnded(batch: OutstandingBatch): boolean {
    return this.#outstanding.get(batch.batchNo) !== batch;
  }

  #removeFromWindow(batch: OutstandingBatch): void {
    this.#outstanding.delete(batch.batchNo);
    this.#refusedBatches.onFinished(batch);
    this.#sessions.current?.end(batch.batchNo);
    this.#heldBytes -= batch.bytesMax;
    this.#sentBytes -= batch.bytesMax;
    batch.bytes = NO_BYTES;
  }

  /**
   * Drops a session that is, or may be, no longer valid, and registers another. The fate of batches
   * that were outstanding under it will never be known.
   */
  #onSessionLost(): void {
    const lost = [...this.#outstanding.values()];
    this.#outstanding.clear();
    this.#refusedBatches.clear();
    this.#sentBytes = 0;
    for (const batch of lost) {
      this.#heldBytes -= batch.bytesMax;
      settleAll(batch, commitUnknown);
    }
    this.#sessions.replace();
  }

  /**
   * Asks one storage for the outcome of a committed batch. Successive calls rotate through the
   * storages. The home comes last, because it has already failed to send the outcome.
   */
  #queryNextStorage(batch: OutstandingBatch, session: Session): void {
    const { routing, clock } = this.#options;
    const storages = routing.storagesByPreference().filter((storage) => storage !== batch.home);
    if (batch.home !== undefined) storages.push(batch.home);
    const storage = storages[batch.outcomeQueries % storages.length];
    // Queries do not back off: each waits as long as a first retry.
    batch.nextActionMs = clock.monotonicMs() + this.#retryDelayMs(1);
    if (storage === undefined || batch.committedIndex === undefined) return;
    batch.outcomeQueries += 1;
    batch.isQueryingOutcome = true;
    const body = encodeOutcomesQuery({
      session: session.id,
      minIndex: batch.committedIndex,
      batches: [batch.batchNo],
    });
    this.#requestOutcomes(storage, body)
      .then(
        (answered) => {
          if (answered) this.#onQueryAnswered(batch, storage);
          else routing.recordFailure(storage);
        },
        (error: unknown) => this.#options.onFatal(error),
      )
      .finally(() => {
        batch.isQueryingOutcome = false;
      });
  }

  /** Returns whether the storage answered, even without the outcome. */
  async #requestOutcomes(storage: NodeId, body: Uint8Array): Promise<boolean> {
    const { bus, frames, subjects, routing } = this.#options;
    const frame = frames.seal(FrameKind.outcomesQuery, routing.term, body);
    const subject = subjects.storage(storage, StorageOperation.outcomes);
    try {
      const answer = await bus.request(subject, frame, OUTCOME_QUERY_TIMEOUT_MS);
      const outcomesFrame = frames.unwrap(answer, OUTCOMES);
      if (outcomesFrame !== undefined) this.#dispatchOutcomes(outcomesFrame.body);
      return outcomesFrame !== undefined;
    } catch (error) {
      if (error instanceof BusError) return false;
      throw error;
    }
  }

  /** If another storage had the outcome before the home sent it, that counts as a failure of the home. */
  #onQueryAnswered(batch: OutstandingBatch, storage: NodeId): void {
    const { routing } = this.#options;
    routing.recordSuccess(storage);
    if (this.#hasEnded(batch) && batch.home !== undefined && batch.home !== storage)
      routing.recordFailure(batch.home);
  }

  // --- the session ------------------------------------------------------------------------------

  #onRegistered(batches: readonly BatchOutcomeBytes[]): void {
    if (!this.#sessions.receiveOutcomes(batches)) return;
    this.#gathering.begin();
    this.#options.onSession();
  }

  /**
   * A write under an expired session would end as COMMIT_UNKNOWN, so callers replace the session
   * first. Replacing it would lose the outcomes of outstanding batches, so the result is false
   * while there are any.
   */
  get #sessionMayHaveExpired(): boolean {
    return this.#outstanding.size === 0 && this.#sessions.mayHaveExpired;
  }

  #sendKeepAlive(session: Session): void {
    const { leader, home } = this.#options.routing;
    if (session.isFull || leader === undefined || home === undefined) return;
    // Writes that wait to be resent must not be overtaken, so the keep-alive then waits for an
    // empty window. Suppose that batch 8 was deferred, and 9 is in flight. The state machine defers
    // 9 too, unless a batch has acknowledged the outcome of 8. A keep-alive that arrived before 9
    // would do that, and 9 would be applied ahead of the writes of 8.
    const hasWritesToResend = this.#deferrals.isDraining || !this.#refusedBatches.isEmpty;
    if (hasWritesToResend && this.#outstanding.size > 0) return;
    this.#sessions.isKeepAliveDue = false;
    const deadlineMs = this.#options.clock.monotonicMs() + this.#sessions.ttlMs;
    const settle = (): void => undefined;
    this.#heldBytes += KEEP_ALIVE_BYTES;
    const command: EncodableCommand = { kind: 'keep-alive' };
    const write = { command, allowedBy: 0, bytesMax: KEEP_ALIVE_BYTES, deadlineMs, settle };
    this.#sendNewBatch(session, [write]);
  }

  // --- deadlines and retries --------------------------------------------------------------------

  /**
   * Fails overdue writes, retries batches, and registers or renews the session. Returns whether any
   * work is pending.
   */
  #sweep(): boolean {
    const now = this.#options.clock.monotonicMs();
    this.#sweepQueue(now);
    for (const batch of this.#outstanding.values()) this.#sweepBatch(batch, now);
    const session = this.#sessions.current;
    if (session === undefined) {
      this.#sessions.retryRegistration();
      this.#refuseQueueWithoutSession();
      return true;
    }
    if (this.#sessionMayHaveExpired) this.#onSessionLost();
    else if (this.#sessions.needsKeepAlive(now)) this.#sendKeepAlive(session);
    if (this.#queue.length > 0) this.#gathering.begin();
    return this.#queue.length > 0 || this.#outstanding.size > 0 || this.#sessions.isKeepAliveDue;
  }

  #sweepQueue(now: number): void {
    if (!this.#queue.some((queued) => queued.deadlineMs <= now)) return;
    const overdue = this.#queue.filter((queued) => queued.deadlineMs <= now);
    this.#queue = this.#queue.filter((queued) => queued.deadlineMs > now);
    for (const queued of overdue) {
      this.#heldBytes -= queued.bytesMax;
      queued.settle(this.#notSentFailure());
    }
  }

  /**
   * Checks one outstanding batch, in this order:
   *   1. A batch for which the leader had no room is left to `#retryRefused`.
   *   2. If a write's deadline has passed and no copy can be in the log, the batch is withdrawn.
   *   3. Otherwise each overdue write gets COMMIT_UNKNOWN, and the batch ends with the last of
   *      them.
   *   4. When a retry is due, the batch is proposed again or, if committed, its outcome is queried.
   */
  #sweepBatch(batch: OutstandingBatch, now: number): void {
    if (waitsForRoom(batch)) return this.#retryRefused(batch, now);
    if (batch.earliestDeadlineMs <= now) {
      if (batch.possibleLogCopies === 0) {
        this.#withdrawBatch(batch, now);
        return;
      }
      answerOverdueAsUnknown(batch, now);
      if (batch.latestDeadlineMs <= now) {
        this.#endAndAnswer(batch, commitUnknown);
        return;
      }
    }
    const session = this.#sessions.current;
    if (now < batch.nextActionMs || batch.isQueryingOutcome || session === undefined) return;
    if (batch.committedIndex === undefined) this.#propose(batch);
    else this.#queryNextStorage(batch, session);
  }

  /**
   * Gives up a batch that is certainly not in the log, after one of its writes has timed out.
   * Overdue writes fail, and the others go back to the queue. The batch cannot be resent, because
   * it contains a write that is now reported as not applied.
   */
  #withdrawBatch(batch: OutstandingBatch, now: number): void {
    this.#removeFromWindow(batch);
    const unexpired: PendingWrite[] = [];
    for (const waiting of batch.waiting) {
      if (waiting === undefined) continue;
      if (waiting.deadlineMs > now) unexpired.push(waiting);
      else waiting.settle(this.#notSentFailure());
    }
    this.#requeue(unexpired);
  }

  /**
   * Puts writes of an ending batch back at the front of the queue. Their bytes are counted again,
   * because `#removeFromWindow` subtracts those of the whole batch.
   */
  #requeue(writes: readonly PendingWrite[]): void {
    if (writes.length === 0) return;
    this.#heldBytes += bytesOf(writes);
    this.#queue = [...writes, ...this.#queue];
  }

  /** The failure for a write that timed out and is certainly not in the log. */
  #notSentFailure(): Failure {
    if (!this.#refusedBatches.isEmpty) return overloaded();
    // `isThrottling` means that recent writes were so expensive that others were deferred. Check for
    // that before blaming a missing leader, because an expensive entry also delays the leader's
    // announcements.
    if (this.#deferrals.isThrottling) return lateBehindHeavyWrites();
    const { leader, conflict = 'no leader was found in time' } = this.#options.routing;
    return leader === undefined
      ? failure('NO_LEADER', `${conflict}: nothing was written`, {
          retryAfterMs: RETRY_AFTER_MS,
        })
      : failure(
          'DEADLINE_EXCEEDED',
          'the time ran out before the write was sent: nothing was written',
        );
  }
}

function answerOverdueAsUnknown({ waiting }: OutstandingBatch, now: number): void {
  for (const [position, write] of waiting.entries()) {
    if (write === undefined || write.deadlineMs > now) continue;
    waiting[position] = undefined;
    write.settle(commitUnknown());
  }
}

function commitUnknown(): Failure {
  return failure(
    'COMMIT_UNKNOWN',
    'the write was sent and may or may not be applied: its outcome did not come back in time',
  );
}

function lateBehindHeavyWrites(): Failure {
  return failure(
    'DEADLINE_EXCEEDED',
    'the time ran out while queued behind expensive writes: nothing was written; send fewer at a time, or raise the timeout',
  );
}

function overloaded(): Failure {
  return failure('OVERLOADED', 'too many writes are waiting', { retryAfterMs: RETRY_AFTER_MS });
}
