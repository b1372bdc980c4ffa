/** Keeps statistics for each of the last 60 complete wall-clock minutes. Driven by `tick`, not by a timer. */

export const HOUR_MINUTES = 60;
export const MINUTE_MS = 60_000;
/**
 * Readers ignore the newest minute for a few seconds, until every node has recorded it. One extra
 * minute is kept, so that they still find 60 in the meantime.
 */
const MINUTES_KEPT = HOUR_MINUTES + 1;

export class HourHistory<Stats extends object> {
  readonly #measure: () => Stats;
  readonly #minutes: (Stats & { readonly atMs: number })[] = [];
  #currentMinute: number;

  /** `measure` is called at the end of each minute, and returns that minute's statistics. */
  constructor(nowMs: number, measure: () => Stats) {
    this.#measure = measure;
    this.#currentMinute = Math.floor(nowMs / MINUTE_MS);
  }

  /** The recorded minutes, oldest first. `atMs` is the beginning of a minute. */
  get minutes(): readonly (Stats & { readonly atMs: number })[] {
    return this.#minutes;
  }

  /** To be called every few seconds. */
  tick(nowMs: number): void {
    const minute = Math.floor(nowMs / MINUTE_MS);
    if (minute === this.#currentMinute) return;
    this.#minutes.push({ atMs: this.#currentMinute * MINUTE_MS, ...this.#measure() });
    if (this.#minutes.length > MINUTES_KEPT) this.#minutes.shift();
    this.#currentMinute = minute;
  }
}
