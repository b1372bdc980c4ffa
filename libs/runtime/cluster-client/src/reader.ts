/**
 * Handles key reads and queries. `ReadRounds` decides when each may be sent, and `StorageReads`
 * sends it to a storage.
 *
 * Invariant: every read is answered exactly once, at the latest at its deadline.
 */
import { type Failure, failure } from '@kvstore/contract';
import type { Query } from '@kvstore/state-machine';
import { InFlightMap, type Timer } from '@kvstore/std';
import type { GetRequest, GetResult, QueryAnswer, QueryOptions } from './kv-cluster.ts';
import type { AccessView } from './access-view.ts';
import type { BatchLimits } from './batch-limits.ts';
import { overloaded, RETRY_AFTER_MS } from './read-results.ts';
import { ReadRounds, type ReadRoundsOptions } from './read-rounds.ts';
import { StorageReads } from './storage-reads.ts';
import { NEVER, Sweeper } from './sweeper.ts';
import { failRead, waitingGet, waitingQuery, type WaitingRead } from './waiting-read.ts';

export interface ReaderOptions extends ReadRoundsOptions {
  readonly access: AccessView;
  readonly batchLimits: BatchLimits;
  readonly waitingReadsMax: number;
  /** How many of the waiting reads may be queries, whose answers may each fill a frame. */
  readonly waitingQueriesMax: number;
}

const SWEEP_MS = 10;
/** The time that a stop leaves a storage to reach the revision of a read. */
const CATCH_UP_MS = 1_000;

export class Reader {
  readonly #options: ReaderOptions;
  readonly #rounds: ReadRounds;
  readonly #storages: StorageReads;
  /** All unanswered reads, tracked to enforce their deadlines and `waitingReadsMax`. */
  readonly #pending = new InFlightMap<number, WaitingRead>();
  #lastId = 0;
  #pendingQueryCount = 0;
  readonly #sweeper: Sweeper;
  #endOfWaits: Timer | undefined;
  #stopped = false;

  constructor(options: ReaderOptions) {
    this.#options = options;
    this.#storages = new StorageReads(options, {
      retryLater: (reads, minIndex) => this.#rounds.retryLater(reads, minIndex),
      onBacklogSent: () => this.#rounds.resume(),
    });
    this.#rounds = new ReadRounds(options, this.#storages);
    // Sweep every `SWEEP_MS` while reads are waiting, and never while there are none.
    this.#sweeper = new Sweeper(options.timers, SWEEP_MS, NEVER, () => this.#sweep());
  }

  get waiting(): number {
    return this.#pending.size;
  }

  start(): void {
    this.#sweeper.wake();
  }

  stop(): void {
    this.#stopped = true;
    this.#rounds.stop();
    this.#sweeper.stop();
    this.#endOfWaits?.cancel();
    for (const read of this.#pending.values()) failRead(read, stoppingFailure());
    this.#pending.clear();
  }

  endRevisionWaits(): void {
    this.#endOfWaits ??= this.#options.timers.after(CATCH_UP_MS, () => {
      for (const read of this.#pending.values()) {
        if (this.#storages.awaitsRevision(read)) failRead(read, stoppingFailure());
      }
    });
  }

  get(request: GetRequest, timeoutMs: number): Promise<GetResult> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return Promise.resolve(refusal);
    const id = ++this.#lastId;
    return new Promise((resolve) => {
      const read = waitingGet(request, this.#deadlineMs(timeoutMs), (result) => {
        this.#pending.delete(id);
        resolve(result);
      });
      this.#add(id, read);
    });
  }

  query<Asked extends Query>(
    query: Asked,
    options: QueryOptions,
    timeoutMs: number,
  ): Promise<QueryAnswer<Asked>> {
    // A query that replaces a get is as small as one, and only `waitingReadsMax` limits it.
    const weight = options.replacesGet === true ? 0 : 1;
    const isFull = this.#pendingQueryCount + weight > this.#options.waitingQueriesMax;
    const refusal = this.#refusal() ?? (isFull ? overloaded() : undefined);
    if (refusal !== undefined) return Promise.resolve(refusal);
    const id = ++this.#lastId;
    return new Promise((resolve) => {
      const read = waitingQuery(query, options, this.#deadlineMs(timeoutMs), (answer) => {
        this.#pending.delete(id);
        this.#pendingQueryCount -= weight;
        // The cast is safe, because `decodeResult` accepts only a result of the query's kind.
        resolve(answer as QueryAnswer<Asked>);
      });
      this.#pendingQueryCount += weight;
      this.#add(id, read);
    });
  }

  onNewTerm(): void {
    this.#rounds.onNewTerm();
  }

  #refusal(): Failure | undefined {
    if (this.#stopped) return stoppingFailure();
    return this.#pending.size >= this.#options.waitingReadsMax ? overloaded() : undefined;
  }

  #deadlineMs(timeoutMs: number): number {
    return this.#options.clock.monotonicMs() + timeoutMs;
  }

  #add(id: number, read: WaitingRead): void {
    this.#pending.set(id, read);
    this.#sweeper.wake();
    this.#rounds.add(read);
  }

  /**
   * Fails the reads whose deadline has passed. Their callbacks remove them from `#pending`. Returns
   * whether any read is still waiting.
   */
  #sweep(): boolean {
    if (this.#pending.size === 0) return false;
    const now = this.#options.clock.monotonicMs();
    for (const read of this.#pending.values()) {
      // Reads are in order of arrival, but have different time-outs, so all are checked.
      if (read.deadlineMs <= now) failRead(read, this.#timeoutFailure());
    }
    this.#storages.sweep();
    this.#rounds.sweep();
    return this.#pending.size > 0;
  }

  #timeoutFailure(): Failure {
    const { routing } = this.#options;
    if (routing.leader === undefined) {
      const detail = routing.conflict ?? 'no leader was found in time';
      return failure('NO_LEADER', detail, { retryAfterMs: RETRY_AFTER_MS });
    }
    return failure('DEADLINE_EXCEEDED', 'the time ran out before the read could be served');
  }
}

function stoppingFailure(): Failure {
  return failure('UNAVAILABLE', 'the gateway is stopping');
}
