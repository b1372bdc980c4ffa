/**
 * Decides when to start a full GC to free old garbage. Has no clock.
 *
 * A collection takes tens of milliseconds of CPU. Large values pass through several buffers each, so
 * one would be due several times a second. If there is enough memory, V8's own collections then take
 * over, which tolerate more garbage.
 *
 * Invariant: unless memory is short, these collections run at most a tenth of the time.
 */

/** The cooldown after a collection, as a multiple of its duration. */
const COOLDOWN_FACTOR = 9;

export class GcMonitor {
  readonly #growthBytes: number;
  readonly #cooldownFactor: number;
  #leastBytes = Number.POSITIVE_INFINITY;
  #cooldownUntilMs = Number.NEGATIVE_INFINITY;

  /** `growthBytes`: allowed growth above the minimum held since the last collection. */
  constructor(growthBytes: number, isShort: boolean) {
    this.#growthBytes = growthBytes;
    this.#cooldownFactor = isShort ? 0 : COOLDOWN_FACTOR;
  }

  isDue(heldBytes: number, nowMs: number): boolean {
    this.#leastBytes = Math.min(this.#leastBytes, heldBytes);
    return heldBytes >= this.#leastBytes + this.#growthBytes && nowMs >= this.#cooldownUntilMs;
  }

  collected(beganMs: number, endedMs: number): void {
    this.#leastBytes = Number.POSITIVE_INFINITY;
    this.#cooldownUntilMs = endedMs + (endedMs - beganMs) * this.#cooldownFactor;
  }
}
