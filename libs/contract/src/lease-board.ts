/**
 * What the lease of a leader lets a gateway in the same process read without a message. The consensus writes it, any
 * thread reads it: it is in memory that threads share.
 *
 * Invariants
 *   1. `read` returns no index below that of a write which was acknowledged before the call. So the consensus gives a
 *      new commit index before anything tells of it, and withdraws a lease before it asks another member to lead.
 *   2. No lease is read after its end by either clock. Why both: while a machine is suspended its monotonic clock may
 *      stand still, and the others elect another leader.
 *   3. A reader gets one lease as a whole or none.
 */
import { type Clock, logIndex, type LogIndex } from '@kvstore/std';

/** One moment by both clocks. */
export interface Moment {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export interface GivenLease {
  /** Not later than the heartbeats that a majority has answered. */
  readonly sentAt: Moment;
  readonly durationMs: number;
  readonly commitIndex: LogIndex;
}

/** Odd while the others are being written. */
const VERSION = 0;
const COMMIT_INDEX = 1;
const MONOTONIC_US = 2;
const WALL_MS = 3;
/** 0: there is no lease. */
const DURATION_US = 4;
const WORDS = 5;
/** Writing takes less than a microsecond, unless that thread loses its core. */
const ATTEMPTS = 3;

export class LeaseBoard {
  /** For the other threads of this process: each makes a board of its own on it. */
  readonly memory: SharedArrayBuffer;
  readonly #words: BigInt64Array;
  readonly #clock: Clock;

  /** `clock` has to tell all threads of the process the same. `performance.now()` does not. */
  constructor(
    clock: Clock,
    memory = new SharedArrayBuffer(WORDS * BigInt64Array.BYTES_PER_ELEMENT),
  ) {
    this.memory = memory;
    this.#words = new BigInt64Array(memory);
    this.#clock = clock;
  }

  now(): Moment {
    return { monotonicMs: this.#clock.monotonicMs(), wallMs: this.#clock.wallMs() };
  }

  give({ sentAt, durationMs, commitIndex }: GivenLease): void {
    this.#write(() => {
      this.#set(COMMIT_INDEX, commitIndex);
      this.#set(MONOTONIC_US, sentAt.monotonicMs * 1000);
      this.#set(WALL_MS, sentAt.wallMs);
      this.#set(DURATION_US, durationMs * 1000);
    });
  }

  withdraw(): void {
    this.#write(() => this.#set(DURATION_US, 0));
  }

  /**
   * The index that a linearizable read waits for which began before this call. Undefined without a valid lease: the leader
   * has to be asked.
   */
  read(): LogIndex | undefined {
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const version = this.#get(VERSION);
      const commitIndex = this.#get(COMMIT_INDEX);
      const sentMs = this.#get(MONOTONIC_US) / 1000;
      const sentWallMs = this.#get(WALL_MS);
      const durationMs = this.#get(DURATION_US) / 1000;
      if (version % 2 === 1 || this.#get(VERSION) !== version) continue;
      // Why only now: the lease has to be valid at a moment at which that was the commit index.
      const { monotonicMs, wallMs } = this.now();
      const isValid =
        isWithin(monotonicMs - sentMs, durationMs) && isWithin(wallMs - sentWallMs, durationMs);
      return isValid ? logIndex(commitIndex) : undefined;
    }
    return undefined;
  }

  /** There is one writer. The last one may have ended while it wrote. */
  #write(words: () => void): void {
    const odd = Atomics.load(this.#words, VERSION) | 1n;
    Atomics.store(this.#words, VERSION, odd);
    words();
    Atomics.store(this.#words, VERSION, odd + 1n);
  }

  #set(word: number, value: number): void {
    Atomics.store(this.#words, word, BigInt(Math.floor(value)));
  }

  #get(word: number): number {
    return Number(Atomics.load(this.#words, word));
  }
}

function isWithin(elapsedMs: number, durationMs: number): boolean {
  return elapsedMs >= 0 && elapsedMs < durationMs;
}
