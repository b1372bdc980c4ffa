/**
 * Decides when to scan a target for uploads left by killed processes, and which of them to remove.
 *
 * Invariant: an upload is removed only if it has looked abandoned twice, an hour apart by the
 * monotonic clock. Once is not enough, because a jump of the wall clock can make a running upload
 * look a day old.
 */

export const ABANDONED_AFTER_MS = 86_400_000;
const RESCAN_MS = 3_600_000;

export class Leftovers {
  /** The ids of the uploads that looked abandoned in the last scan. */
  #suspects: ReadonlySet<string> = new Set();
  #scannedAtMs = -Infinity;

  /**
   * Returns true, and records the time, if a scan is due: once a day, or an hour after a scan that
   * found suspects.
   */
  tryBeginScan(): boolean {
    const pauseMs = this.#suspects.size === 0 ? ABANDONED_AFTER_MS : RESCAN_MS;
    if (performance.now() - this.#scannedAtMs < pauseMs) return false;
    this.#scannedAtMs = performance.now();
    return true;
  }

  /** Takes the ids of the uploads that look abandoned now, and returns those to remove. */
  confirmAbandoned(ids: readonly string[]): readonly string[] {
    const before = this.#suspects;
    this.#suspects = new Set(ids);
    return ids.filter((id) => before.has(id));
  }
}
