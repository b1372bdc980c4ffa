/**
 * Calls `sweep` every few milliseconds while work is pending, and rarely or never otherwise, so
 * that an idle gateway uses no CPU. `sweep` returns whether work is still pending. Call `wake` when
 * new work arrives.
 */
import type { Timer, Timers } from '@kvstore/std';

/** The idle interval that turns sweeps off while no work is pending. */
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

  /** Called for every request, so it is cheap when already awake. */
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
      this.#timer = undefined;
      const hasPendingWork = this.#sweep();
      // The sweep itself may have called `wake`, which starts the next timer.
      if (this.#timer !== undefined) return;
      this.#busy = hasPendingWork;
      this.#arm();
    });
  }
}
