/**
 * Decides when to force a full GC: when the memory held has grown by `growthBytes`. The caller
 * passes in the time.
 *
 * A collection takes tens of milliseconds of CPU. Large values pass through several buffers each,
 * so a collection could be due several times a second. Every forced collection is therefore
 * followed by a cooldown. During the cooldown only V8 starts collections, and V8 tolerates more
 * garbage.
 *
 * Invariant: unless the process is near its memory limit, forced collections run at most a tenth of
 * the time.
 */

/** The cooldown after a collection, as a multiple of its duration. */
const COOLDOWN_FACTOR = 9;

export class GcMonitor {
  readonly #growthBytes: number;
  readonly #isNearLimit: () => boolean;
  #leastBytes = Number.POSITIVE_INFINITY;
  #cooldownUntilMs = Number.NEGATIVE_INFINITY;

  /** `growthBytes`: allowed growth above the minimum held since the last collection. */
  constructor(growthBytes: number, isNearLimit: () => boolean) {
    this.#growthBytes = growthBytes;
    this.#isNearLimit = isNearLimit;
  }

  isDue(heldBytes: number, nowMs: number): boolean {
    this.#leastBytes = Math.min(this.#leastBytes, heldBytes);
    if (heldBytes < this.#leastBytes + this.#growthBytes) return false;
    return nowMs >= this.#cooldownUntilMs || this.#isNearLimit();
  }

  recordCollection(beganMs: number, endedMs: number): void {
    this.#leastBytes = Number.POSITIVE_INFINITY;
    this.#cooldownUntilMs = endedMs + (endedMs - beganMs) * COOLDOWN_FACTOR;
  }
}
