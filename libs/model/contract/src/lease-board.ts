/**
 * Publishes the leader's lease in shared memory, so that a gateway in the same process can serve
 * reads without asking the leader. The lease is a period in which no other leader can be elected,
 * and is published together with the commit index. The consensus service writes the lease, and any
 * thread can read it.
 *
 * Invariants
 *   1. The index that `readLeasedIndex` returns covers every write that was acknowledged before the call. To
 *      ensure this, consensus publishes a new commit index here before any message reveals it. It
 *      also withdraws the lease before it asks another member to lead.
 *   2. A lease is invalid once it has expired on the monotonic clock or on the wall clock. Both are
 *      needed: while a machine is suspended, its monotonic clock may stand still, and the other
 *      members elect a new leader.
 *   3. A reader never sees a partly written lease.
 */
import { type Clock, logIndex, type LogIndex } from '@kvstore/std';

/** A point in time on both the monotonic clock and the wall clock. */
export interface Moment {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export interface GrantedLease {
  /** The start of the lease: no later than the sending of the heartbeats that a majority has acknowledged. */
  readonly sentAt: Moment;
  readonly durationMs: number;
  readonly commitIndex: LogIndex;
}

/**
 * The indexes of the words in shared memory. The word at `VERSION` is a sequence lock: it is odd
 * while the other words are being written.
 */
const VERSION = 0;
const COMMIT_INDEX = 1;
const MONOTONIC_US = 2;
const WALL_MS = 3;
/** A duration of 0 means that there is no lease. */
const DURATION_US = 4;
const WORDS = 5;
/** A few read attempts are enough: a write takes under a microsecond, unless the writer is preempted. */
const ATTEMPTS = 3;

export class LeaseBoard {
  /** Other threads of this process construct their own `LeaseBoard` on this memory. */
  readonly memory: SharedArrayBuffer;
  readonly #words: BigInt64Array;
  readonly #clock: Clock;

  /** `clock` must give the same time in all threads of the process. */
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

  publish({ sentAt, durationMs, commitIndex }: GrantedLease): void {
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
   * Returns the index that a linearizable read must wait for, if the read began before this call.
   * Returns undefined without a valid lease; the leader must then be asked.
   */
  readLeasedIndex(): LogIndex | undefined {
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const version = this.#get(VERSION);
      const commitIndex = this.#get(COMMIT_INDEX);
      const sentMs = this.#get(MONOTONIC_US) / 1000;
      const sentWallMs = this.#get(WALL_MS);
      const durationMs = this.#get(DURATION_US) / 1000;
      const overlapsWrite = version % 2 === 1 || this.#get(VERSION) !== version;
      if (overlapsWrite) continue;
      // Read the clocks last: the lease must be valid at a moment when the index just read was the
      // commit index.
      const { monotonicMs, wallMs } = this.now();
      const isValid =
        isWithin(monotonicMs - sentMs, durationMs) && isWithin(wallMs - sentWallMs, durationMs);
      return isValid ? logIndex(commitIndex) : undefined;
    }
    return undefined;
  }

  /**
   * Runs `update` under the sequence lock. There is only one writer at a time. `| 1n` is used
   * instead of an increment, because the version is already odd if an earlier writer died in the
   * middle of a write.
   */
  #write(update: () => void): void {
    const odd = Atomics.load(this.#words, VERSION) | 1n;
    Atomics.store(this.#words, VERSION, odd);
    update();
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
