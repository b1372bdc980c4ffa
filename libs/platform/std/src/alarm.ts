/**
 * A timer for one due time that is postponed often. Postponing it starts no new timer: when the
 * running timer fires too early, it is set again for the remaining time.
 */
import type { Clock, Timer, Timers } from './clock.ts';

export class Alarm {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #onDue: () => void;
  #timer: Timer | undefined;
  #firesAtMs = 0;
  #dueAtMs = Number.POSITIVE_INFINITY;

  constructor(clock: Clock, timers: Timers, onDue: () => void) {
    this.#clock = clock;
    this.#timers = timers;
    this.#onDue = onDue;
  }

  /** Sets the due time on the monotonic clock, and replaces the previous one. */
  set(dueAtMs: number): void {
    this.#dueAtMs = dueAtMs;
    if (this.#timer !== undefined && this.#firesAtMs <= dueAtMs) return;
    this.#timer?.cancel();
    this.#arm();
  }

  cancel(): void {
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #arm(): void {
    this.#firesAtMs = this.#dueAtMs;
    const delayMs = Math.max(0, this.#dueAtMs - this.#clock.monotonicMs());
    this.#timer = this.#timers.after(delayMs, () => this.#fired());
  }

  #fired(): void {
    this.#timer = undefined;
    // Allow 1 ms of slack, because the runtime's timers may fire that much too early.
    if (this.#clock.monotonicMs() + 1 < this.#dueAtMs) {
      this.#arm();
      return;
    }
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    this.#onDue();
  }
}
