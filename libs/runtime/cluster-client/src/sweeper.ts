/**
 * Calls `sweep` every few milliseconds while something waits, and rarely or never otherwise, so that an idle gateway uses no
 * CPU. `sweep` returns whether anything waits. `wake` reports that something waits from now on.
 */
import type { Timer, Timers } from '@kvstore/std';

/** The idle interval that turns sweeps off while nothing waits. */
export const NEVER = Number.POSITIVE_INFINITY;

export class Sweeper {
  readonly #timers: Timers;
  readonly #periodMs: number;
  readonly #idlePeriodMs: number;
  readonly #sweep: () => boolean;
  #timer: Timer | undefined;
  #busy = false;
  #stopped = false;

  constructor(timers: Timers, periodMs: number, idlePeriodMs: number, sweep: () => boolean) {
    this.#timers = timers;
    this.#periodMs = periodMs;
    this.#idlePeriodMs = idlePeriodMs;
    this.#sweep = sweep;
  }

  /** Cheap when awake: called per request. */
  wake(): void {
    if (this.#busy || this.#stopped) return;
    this.#busy = true;
    this.#timer?.cancel();
    this.#arm();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #arm(): void {
    const delayMs = this.#busy ? this.#periodMs : this.#idlePeriodMs;
    if (delayMs === NEVER) return;
    this.#timer = this.#timers.after(delayMs, () => {
      if (this.#stopped) return;
      this.#busy = false;
      // Why `||`: the sweep itself may have called `wake`.
      this.#timer = undefined;
      const busy = this.#sweep() || this.#busy;
      if (this.#timer !== undefined) return;
      this.#busy = busy;
      this.#arm();
    });
  }
}
