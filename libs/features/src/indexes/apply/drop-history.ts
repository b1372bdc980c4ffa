/**
 * Estimates the history that the removal of rows has left since it was last compacted. A storage that
 * is short of space asks for a pause by it. It is not stored, and nothing in apply depends on it.
 */
import type { Revision } from '@kvstore/std';

export class DropHistory {
  #bytes = 0;
  /** The revision before that of the last step. Retention may keep the newest one for ever. */
  #compactedAt = 0;

  /** `oldest` is the oldest revision that can be read. */
  bytesAt(oldest: number): number {
    return oldest < this.#compactedAt ? this.#bytes : 0;
  }

  recordStep(rowKeys: readonly Uint8Array[], revision: Revision, oldest: Revision): void {
    // Both the row and its tombstone hold the key.
    this.#bytes = rowKeys.reduce((sum, { length }) => sum + 2 * length, this.bytesAt(oldest));
    this.#compactedAt = revision - 1;
  }
}
