/** Limits the size of all values in one answer. */
import { refuse } from '@kvstore/contract';

const VALUE_BYTES_MAX = 16 * 1024 * 1024;

export class ValueRoom {
  #bytes = 0;

  /** Counts values that fit. Returns false, and counts nothing, if they do not. */
  tryCountValues(bytes: number): boolean {
    if (this.#bytes + bytes > VALUE_BYTES_MAX) return false;
    this.#bytes += bytes;
    return true;
  }

  /**
   * Must be called each time that a value is added to the answer. With aliases, that may be often.
   */
  countValue(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= VALUE_BYTES_MAX) return;
    refuse(
      `The values of one answer may total at most ${VALUE_BYTES_MAX} bytes: request fewer values.`,
    );
  }
}
