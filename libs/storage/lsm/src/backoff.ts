/** Exponential backoff, from 0.5 to 5 s, for work that is retried until it succeeds. */
import { backoffMs, type Timer, type Timers } from '@kvstore/std';

const RETRY = { pauseMsMin: 500, pauseMsMax: 5_000 };

export class Backoff {
  readonly #timers: Timers;
  #pauses = 0;
  #waiting: { readonly timer: Timer; readonly wake: () => void } | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Each pause is twice as long as the one before. */
  async pause(): Promise<void> {
    await new Promise<void>((wake) => {
      this.#waiting = { timer: this.#timers.after(backoffMs(RETRY, this.#pauses), wake), wake };
    });
    this.#waiting = undefined;
    this.#pauses += 1;
  }

  /** Ends a pause that is in progress. */
  wake(): void {
    this.#waiting?.timer.cancel();
    this.#waiting?.wake();
  }

  /** Resets the backoff after a successful attempt. */
  reset(): void {
    this.#pauses = 0;
  }
}
