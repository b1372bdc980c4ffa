/**
 * Assigns timestamps to samples that have none. Within a series the timestamps increase by at least
 * a millisecond, so a client's samples keep their order. The first timestamp of a call is never
 * more than a second ahead of the clock.
 */
const AHEAD_MS_MAX = 1_000;
const SERIES_MAX = 10_000;

export class SampleClock {
  /** The next free time of each recently used series. */
  readonly #next = new Map<string, number>();

  /** Returns the first of `count` consecutive milliseconds. */
  reserve(series: string, count: number): number {
    const now = Date.now();
    const first = Math.min(Math.max(now, this.#next.get(series) ?? 0), now + AHEAD_MS_MAX);
    if (this.#next.size === SERIES_MAX) this.#next.clear();
    this.#next.set(series, first + count);
    return first;
  }
}
