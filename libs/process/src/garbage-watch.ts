/**
 * Says when a full collection is forced for what lies about outside the heap. Has no clock.
 *
 * A forced collection stops the thread for tens of milliseconds. Large values pass through several
 * buffers each, so one would be due several times a second. Where there is memory, V8's own
 * collections take over then: they mark beside the program, and let more lie about.
 *
 * It is asked after each scavenge. The young buffers which that has found dead, up to half of the garbage, may still count
 * as held: another thread frees them.
 *
 * Invariants, unless memory is short
 *   1. Forced collections take at most a fiftieth of the time.
 *   2. Buffers that die young force none.
 */

/** After a collection, in units of the time that it took. */
const REST = 49;

export class GarbageWatch {
  readonly #growthBytes: number;
  readonly #rest: number;
  #leastBytes = Number.POSITIVE_INFINITY;
  #restsUntilMs = Number.NEGATIVE_INFINITY;

  /** `garbageBytes`: young and old together, above the least that was held since the last collection. */
  constructor(garbageBytes: number, isShort: boolean) {
    this.#growthBytes = isShort ? garbageBytes / 2 : garbageBytes;
    this.#rest = isShort ? 0 : REST;
  }

  isDue(heldBytes: number, nowMs: number): boolean {
    this.#leastBytes = Math.min(this.#leastBytes, heldBytes);
    return heldBytes >= this.#leastBytes + this.#growthBytes && nowMs >= this.#restsUntilMs;
  }

  collected(beganMs: number, endedMs: number): void {
    this.#leastBytes = Number.POSITIVE_INFINITY;
    this.#restsUntilMs = endedMs + (endedMs - beganMs) * this.#rest;
  }
}
