/**
 * Makes the busy threads of a gateway share their requests to the leader, as group commit makes
 * writers share an fsync (ADR 41).
 *
 * A busy thread sends its next request as soon as it has the answer, or earlier if the leader is
 * distant. Without sharing, the leader's work would grow with the threads of all nodes. So requests
 * wait here until most of the busy threads have asked.
 *
 * To Raft the barrier is just network delay, so safety depends neither on the barrier nor on its
 * clock.
 *
 * Invariants
 *   1. While fewer than `BUSY_THREADS_MIN` threads are busy, no request waits.
 *   2. Otherwise the waiting requests are released together as soon as one of these holds:
 *      - `AWAITED_SHARE` of the busy threads have asked.
 *      - `READ_BARRIER_MS` have passed since the previous release.
 *      - `HELD_MAX` requests are waiting.
 *   3. Every request is released once, and in order.
 */
import type { ReadIndexRequest } from '@kvstore/contract';
import { Alarm, type Clock, type Timers } from '@kvstore/std';

/**
 * The fraction of busy threads to wait for. Waiting for all would let a slow thread
 * set the pace.
 */
const AWAITED_SHARE = 0.75;
/** With only two threads, the barrier would just make the faster wait for the slower. */
const BUSY_THREADS_MIN = 3;
export const READ_BARRIER_MS = 8;
/**
 * A thread sets `isBusy` in its request if it serves many concurrent reads. The thread counts as
 * busy for this long after its last such request.
 */
export const BUSY_MS = 50;
export const HELD_MAX = 1024;

export interface BarrierRequest extends ReadIndexRequest {
  readonly thread: number;
}

export class ReadBarrier<Request extends BarrierRequest> {
  readonly #clock: Clock;
  readonly #release: (requests: readonly Request[]) => void;
  readonly #releaseAlarm: Alarm;
  readonly #busyUntilMs = new Map<number, number>();
  /** The busy threads that have a request in `#heldRequests`. */
  readonly #arrivedThreads = new Set<number>();
  #heldRequests: Request[] = [];
  #releasedAtMs = Number.NEGATIVE_INFINITY;

  /** `release` receives the requests that are sent as one. */
  constructor(clock: Clock, timers: Timers, release: (requests: readonly Request[]) => void) {
    this.#clock = clock;
    this.#release = release;
    this.#releaseAlarm = new Alarm(clock, timers, () => this.flush());
  }

  add(request: Request): void {
    const { thread, isBusy } = request;
    const busy = this.#busyUntilMs;
    if (!isBusy && busy.size === 0) {
      this.#release([request]);
      return;
    }
    const nowMs = this.#clock.monotonicMs();
    if (this.#heldRequests.length === 0) this.#forgetIdle(nowMs);
    if (isBusy) busy.set(thread, nowMs + BUSY_MS);
    if (busy.has(thread)) this.#arrivedThreads.add(thread);
    this.#heldRequests.push(request);
    const dueMs = this.#releasedAtMs + READ_BARRIER_MS;
    if (this.#hasEnoughRequests || dueMs <= nowMs) this.flush();
    else this.#releaseAlarm.set(dueMs);
  }

  /** Releases all requests that wait. */
  flush(): void {
    const held = this.#heldRequests;
    if (held.length === 0) return;
    this.#heldRequests = [];
    this.#arrivedThreads.clear();
    this.#releaseAlarm.cancel();
    this.#releasedAtMs = this.#clock.monotonicMs();
    this.#release(held);
  }

  get #hasEnoughRequests(): boolean {
    const busy = this.#busyUntilMs.size;
    if (busy < BUSY_THREADS_MIN || this.#heldRequests.length >= HELD_MAX) return true;
    return this.#arrivedThreads.size >= Math.floor(AWAITED_SHARE * busy);
  }

  #forgetIdle(nowMs: number): void {
    for (const [thread, untilMs] of this.#busyUntilMs) {
      if (untilMs <= nowMs) this.#busyUntilMs.delete(thread);
    }
  }
}
