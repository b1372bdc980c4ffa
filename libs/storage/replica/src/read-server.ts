/**
 * Receives three kinds of request from gateways:
 *   - batches of single-key reads, also early ones, whose replies name the index that was applied
 *   - queries, such as for a range, which also arrive in `onRead` and are passed to `QueryServer`
 *   - outcome queries, which ask for the results of write batches
 *
 * A request names a log index or a revision, and waits until the replica has applied it. An answer
 * never sees a partly applied entry.
 *
 * Reads that are not in a cache come from the disk, which blocks the thread. Each request therefore
 * has a time limit, so that it cannot hold up other work for long. The reply covers the reads done
 * by then, and the gateway asks again for the rest. Once an event-loop turn has used up its time
 * for answers, further requests wait for a later turn.
 *
 * The status `behind` means "ask again, or ask another storage". It is also sent for causes other
 * than lag, such as a store that cannot be read.
 */
import {
  AnswerKind,
  type BatchOutcomeBytes,
  type BusMessage,
  claimedKind,
  decodeOutcomesQuery,
  EARLY_READ,
  EARLY_READ_REPLY,
  type FrameCodec,
  FrameKind,
  Limits,
  OUTCOMES,
  type OutcomesQuery,
  OutcomeStatus,
  READ,
  type ReadAnswer,
  type ReadBatch,
  type ReadOperation,
  ReadStatus,
  wrapReadReply,
} from '@kvstore/contract';
import { ByteWriter, type Clock, pooledCopy, revision, term } from '@kvstore/std';
import { AnswerQueue } from './answer-queue.ts';
import { AnswerTime } from './answer-time.ts';
import { QueryServer, type QueryServerOptions } from './query-server.ts';
import { isReached, type Served, whenReached } from './served.ts';
import type { AwaitedPosition, Waiters } from './waiters.ts';

const OUTCOME_WAIT_MS = 1_000;
const EMPTY_BYTES = new Uint8Array(0);

export class ReadServer {
  readonly #frames: FrameCodec;
  readonly #waiters: Waiters;
  readonly #replica: Served;
  readonly #readers: QueryServerOptions['readers'];
  readonly #queryServer: QueryServer;
  readonly #clock: Clock;
  readonly #queue: AnswerQueue;
  #keysReadCount = 0;

  constructor(options: QueryServerOptions) {
    this.#frames = options.frames;
    this.#waiters = options.waiters;
    this.#replica = options.served;
    this.#readers = options.readers;
    this.#queryServer = new QueryServer(options);
    this.#clock = options.clock;
    this.#queue = new AnswerQueue(options.clock, options.timers);
  }

  /** Keys read and queries answered. */
  get answeredCount(): number {
    return this.#keysReadCount + this.#queryServer.answeredCount;
  }

  onRead(message: BusMessage): void {
    if (claimedKind(message.payload) === FrameKind.query) {
      this.#queryServer.onQuery(message);
      return;
    }
    const batch = this.#frames.unwrap(message.payload, isEarly(message) ? EARLY_READ : READ)?.body;
    if (batch === undefined) return;
    const awaited = { index: batch.minIndex, revision: batch.minRevision };
    // The leader sends entries sooner to a storage that has readers. An early read is linearizable,
    // so the leader hears of it from the gateway.
    if (!isEarly(message)) this.#readers.recordRead(awaited);
    whenReached(this.#replica, this.#waiters, awaited, batch.waitMs, (status) => {
      if (status !== ReadStatus.served) this.#refuseRead(message, status);
      else if (this.#queue.canRunNow)
        this.#queue.runNow((ms) => this.#answerRead(message, batch, ms));
      else this.#answerLater(message, batch, awaited);
    });
  }

  #answerLater(message: BusMessage, batch: ReadBatch, awaited: AwaitedPosition): void {
    // After this time, the gateway asks another storage.
    const deadlineMs = this.#clock.monotonicMs() + batch.waitMs;
    const wasQueued = this.#queue.enqueue((startMs) => {
      const canStillAnswer = startMs < deadlineMs && isReached(this.#replica, awaited);
      if (canStillAnswer) this.#answerRead(message, batch, startMs);
      else this.#refuseRead(message, ReadStatus.behind);
    });
    if (!wasQueued) this.#refuseRead(message, ReadStatus.overloaded);
  }

  #answerRead(message: BusMessage, batch: ReadBatch, startMs: number): void {
    const answers: ReadAnswer[] = [];
    const timeBudget = new AnswerTime(this.#clock, startMs);
    let bytes = 0;
    try {
      for (const read of batch.reads) {
        const answer = this.#readConfiningErrors(read);
        // 8 bytes are enough for the answer's kind and length prefix in the reply.
        bytes += answer.bytes.length + 8;
        if (answers.length > 0 && bytes > Limits.entryBytesMax) break;
        answers.push(answer);
        // After the last read, there is no need to check the time.
        if (answers.length === batch.reads.length || timeBudget.isUsedUp()) break;
      }
    } catch (error) {
      // The store cannot be read. 'behind' makes the gateway ask another storage at once.
      this.#refuseRead(message, ReadStatus.behind);
      this.#replica.onFailure(error);
      return;
    }
    this.#keysReadCount += answers.length;
    this.#reply(message, ReadStatus.served, answers);
  }

  /**
   * Performs one read. An error that concerns only this read (`tryConfineError` returns true) becomes a
   * `failed` answer. Other errors are rethrown.
   */
  #readConfiningErrors(read: ReadOperation): ReadAnswer {
    try {
      return this.#readKey(read);
    } catch (error) {
      if (this.#replica.tryConfineError(error))
        return { kind: AnswerKind.failed, bytes: EMPTY_BYTES };
      throw error;
    }
  }

  #readKey(read: ReadOperation): ReadAnswer {
    // Revision 0 means "latest". Check for it here, because reads from a gateway in this thread do
    // not pass through the decoder.
    const at = read.atRevision === 0 ? undefined : read.atRevision;
    const found = this.#replica.stateMachine().get(read.namespace, read.key, at);
    switch (found.kind) {
      case 'found':
        // Copy the record, because it is valid only until the next write, and a gateway in this
        // thread receives the bytes without serialization.
        return { kind: AnswerKind.found, bytes: pooledCopy(found.record) };
      case 'not-found':
        return { kind: AnswerKind.notFound, bytes: EMPTY_BYTES };
      case 'future':
        return { kind: AnswerKind.future, bytes: EMPTY_BYTES };
      case 'compacted':
        return {
          kind: AnswerKind.compacted,
          bytes: new ByteWriter(8).u64(found.oldest).finish(),
        };
    }
  }

  #refuseRead(message: BusMessage, status: ReadStatus): void {
    this.#reply(message, status, []);
  }

  #reply(message: BusMessage, status: ReadStatus, answers: readonly ReadAnswer[]): void {
    const { revision, accessRevision } = this.#replica.stateMachine();
    if (!isEarly(message)) {
      message.respond(wrapReadReply(this.#frames, accessRevision, { status, revision, answers }));
      return;
    }
    const clusterTag = this.#replica.clusterTag() ?? 0;
    const applied = this.#replica.appliedPosition().index;
    const body = { status, revision, answers, clusterTag, applied };
    message.respond(this.#frames.wrap(EARLY_READ_REPLY, term(0), { accessRevision, body }));
  }

  onOutcomesQuery(message: BusMessage): void {
    const query = this.#frames.receive(
      message.payload,
      FrameKind.outcomesQuery,
      decodeOutcomesQuery,
    )?.body;
    if (query === undefined) return;
    const awaited = { index: query.minIndex, revision: revision(0) };
    const answer = (startMs: number): void => {
      // Check again, because the query may have waited in the queue.
      if (isReached(this.#replica, awaited)) this.#answerOutcomes(message, query, startMs);
      else this.#refuseOutcomes(message, query);
    };
    whenReached(this.#replica, this.#waiters, awaited, OUTCOME_WAIT_MS, (status) => {
      if (status !== ReadStatus.served) this.#refuseOutcomes(message, query);
      else if (this.#queue.canRunNow) this.#queue.runNow(answer);
      else {
        const wasQueued = this.#queue.enqueue(answer);
        if (!wasQueued) this.#refuseOutcomes(message, query);
      }
    });
  }

  #answerOutcomes(message: BusMessage, query: OutcomesQuery, startMs: number): void {
    const found: BatchOutcomeBytes[] = [];
    const timeBudget = new AnswerTime(this.#clock, startMs);
    try {
      for (const batchNo of query.batches) {
        found.push(this.#storedOutcome(query.session, batchNo));
        if (found.length === query.batches.length || timeBudget.isUsedUp()) break;
      }
    } catch (error) {
      this.#refuseOutcomes(message, query);
      this.#replica.onFailure(error);
      return;
    }
    this.#sendOutcomes(message, query, found);
  }

  /** Reports every batch of the query as `behind`. */
  #refuseOutcomes(message: BusMessage, query: OutcomesQuery): void {
    this.#sendOutcomes(message, query, []);
  }

  /**
   * Replies to an outcome query. `found` has the outcomes of the first `found.length` batches of
   * the query. The remaining batches are reported as `behind`, so the gateway asks again.
   */
  #sendOutcomes(
    message: BusMessage,
    query: OutcomesQuery,
    found: readonly BatchOutcomeBytes[],
  ): void {
    const unansweredBatches = query.batches.slice(found.length);
    const batches = [
      ...found,
      ...unansweredBatches.map((batchNo) => ({
        batchNo,
        status: OutcomeStatus.behind,
        bytes: EMPTY_BYTES,
      })),
    ];
    message.respond(this.#frames.wrap(OUTCOMES, term(0), { session: query.session, batches }));
  }

  #storedOutcome(session: number, batchNo: number): BatchOutcomeBytes {
    const stored = this.#replica.stateMachine().storedOutcome(session, batchNo);
    if (stored === 'not-applied')
      return { batchNo, status: OutcomeStatus.notApplied, bytes: EMPTY_BYTES };
    if (stored === 'unknown-session') {
      return { batchNo, status: OutcomeStatus.unknownSession, bytes: EMPTY_BYTES };
    }
    return { batchNo, status: OutcomeStatus.decided, bytes: stored };
  }
}

function isEarly({ payload }: BusMessage): boolean {
  return claimedKind(payload) === FrameKind.earlyRead;
}
