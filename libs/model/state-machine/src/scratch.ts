/**
 * Memory for a key or record that is only handed to the store, which copies it. Every `take`
 * returns the same memory without clearing it, and for the usual lengths without creating an
 * object.
 */
const SCRATCH_BYTES = 8 * 1024;
const VIEWS_MAX = 1024;

export class Scratch {
  readonly #bytes = new Uint8Array(SCRATCH_BYTES);
  /** Cached views, indexed by length. */
  readonly #views: (Uint8Array | undefined)[] = Array.from({ length: VIEWS_MAX });

  /** `length` bytes, valid until the next call. The caller has to write all of them. */
  take(length: number): Uint8Array {
    if (length < VIEWS_MAX) return (this.#views[length] ??= this.#bytes.subarray(0, length));
    return length <= SCRATCH_BYTES ? this.#bytes.subarray(0, length) : new Uint8Array(length);
  }
}
