/**
 * A clock and timers whose time a test controls. Timers fire one after another, each in its own
 * turn. `ManualTimers` has no clock; it is for tests that check which timers are set.
 */
import type { Clock, Timer, Timers } from '@kvstore/std';

export class VirtualTime implements Clock, Timers {
  nowMs: number;
  /** Number of timers that have fired. */
  fired = 0;
  /** Called within each turn before its end, to deliver what arrives then. */
  inbox: () => void = () => undefined;
  readonly #pending = new Set<{ readonly atMs: number; readonly callback: () => void }>();
  #endOfTurn: (() => void)[] = [];

  constructor(nowMs = 0) {
    this.nowMs = nowMs;
  }

  get hasTimers(): boolean {
    return this.#pending.size > 0;
  }

  monotonicMs(): number {
    return this.nowMs;
  }

  /** Whole milliseconds, as a real wall clock gives them. A timer may be due between two. */
  wallMs(): number {
    return Math.floor(this.nowMs);
  }

  after(delayMs: number, callback: () => void): Timer {
    const timer = { atMs: this.nowMs + delayMs, callback };
    this.#pending.add(timer);
    return { cancel: () => void this.#pending.delete(timer) };
  }

  every(periodMs: number, callback: () => void): Timer {
    let timer: Timer;
    const arm = (): void => {
      timer = this.after(periodMs, () => {
        arm();
        callback();
      });
    };
    arm();
    return { cancel: () => timer.cancel() };
  }

  endOfTurn(callback: () => void): void {
    this.#endOfTurn.push(callback);
  }

  /**
   * Moves on to `ms` and fires all timers up to then. Setting `nowMs` instead simulates a stall:
   * timers that were due meanwhile fire late.
   */
  goTo(ms: number): void {
    for (;;) {
      const [next] = [...this.#pending].sort((a, b) => a.atMs - b.atMs);
      if (next === undefined || next.atMs > ms) break;
      this.#pending.delete(next);
      this.nowMs = Math.max(this.nowMs, next.atMs);
      this.fired += 1;
      next.callback();
      this.inbox();
      for (const callback of this.#endOfTurn.splice(0)) callback();
    }
    // A callback may have advanced the time.
    this.nowMs = Math.max(this.nowMs, ms);
  }
}
