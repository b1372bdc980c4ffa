/** Timers that a test fires. */
import type { Clock, Timer, Timers } from '@kvstore/std';

/** The clock for code that runs on `ManualTimers`: no time passes. */
export const stoppedClock: Clock = { monotonicMs: () => 0, wallMs: () => 0 };

export class ManualTimers implements Timers {
  readonly #pending = new Set<{ readonly delayMs: number; readonly callback: () => void }>();

  get pending(): readonly number[] {
    return [...this.#pending].map((timer) => timer.delayMs);
  }

  after(delayMs: number, callback: () => void): Timer {
    const timer = { delayMs, callback };
    this.#pending.add(timer);
    return { cancel: () => void this.#pending.delete(timer) };
  }

  every(): Timer {
    throw new Error('not used');
  }

  endOfTurn(): void {
    throw new Error('not used');
  }

  /** Fires all pending timers whose delay is at most this long. */
  fire(delayMsMax = Number.POSITIVE_INFINITY): void {
    const due = [...this.#pending].filter(({ delayMs }) => delayMs <= delayMsMax);
    for (const timer of due) this.#pending.delete(timer);
    for (const timer of due) timer.callback();
  }
}
