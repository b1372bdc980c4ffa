/**
 * Reads and outcome queries that wait until this replica has applied an index and reached a revision. They are bounded in
 * number and, by the caller's `waitMs`, in time. Each is called back exactly once.
 */
import type { Clock, LogIndex, Revision, Timer, Timers } from '@kvstore/std';

export interface AwaitedPosition {
  readonly index: LogIndex;
  readonly revision: Revision;
}

interface Waiter {
  readonly awaited: AwaitedPosition;
  readonly deadlineMs: number;
  readonly done: (reached: boolean) => void;
}

const WAITERS_MAX = 4096;
/**
 * Requests that wait for a revision are refused once the queue is half full. Their revision may
 * never be reached, so they must not crowd out other requests.
 */
const REVISION_WAITERS_MAX = 2048;
const SWEEP_MS = 5;

export class Waiters {
  readonly #clock: Clock;
  readonly #timers: Timers;
  #waiting: Waiter[] = [];
  #sweeper: Timer | undefined;

  constructor(clock: Clock, timers: Timers) {
    this.#clock = clock;
    this.#timers = timers;
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** Returns false, and never calls `done`, if there are too many waiters. */
  add(awaited: AwaitedPosition, waitMs: number, done: (reached: boolean) => void): boolean {
    const max = awaited.revision > 0 ? REVISION_WAITERS_MAX : WAITERS_MAX;
    if (this.#waiting.length >= max) return false;
    this.#waiting.push({ awaited, deadlineMs: this.#clock.monotonicMs() + waitMs, done });
    this.#sweeper ??= this.#timers.every(SWEEP_MS, () => this.#sweep());
    return true;
  }

  /** Called when the replica's applied index or revision has advanced. */
  notifyReached(position: AwaitedPosition): void {
    if (this.#waiting.length === 0) return;
    this.#settle(
      ({ awaited }) => awaited.index <= position.index && awaited.revision <= position.revision,
      /* reached */ true,
    );
  }

  /** Fails all waiting requests. Called when the replica stops or does not serve. */
  failAll(): void {
    this.#settle(() => true, /* reached */ false);
  }

  #sweep(): void {
    const now = this.#clock.monotonicMs();
    this.#settle((waiter) => waiter.deadlineMs <= now, /* reached */ false);
  }

  #settle(ready: (waiter: Waiter) => boolean, reached: boolean): void {
    const settled = this.#waiting.filter(ready);
    if (settled.length > 0) this.#waiting = this.#waiting.filter((waiter) => !ready(waiter));
    if (this.#waiting.length === 0) {
      this.#sweeper?.cancel();
      this.#sweeper = undefined;
    }
    for (const waiter of settled) waiter.done(reached);
  }
}
