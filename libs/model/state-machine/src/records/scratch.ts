/**
 * Memory for a key or record that is only handed to the store, which copies it. Every `take`
 * returns the same memory without clearing it, and for the usual lengths without creating an
 * object.
 */
const SCRATCH_BYTES = 8 * 1024;
/** More than a record whose value is not in chunks. */
const LARGE_BYTES_MAX = 384 * 1024;
const VIEWS_MAX = 1024;

export class Scratch {
  readonly #bytes = new Uint8Array(SCRATCH_BYTES);
  /** Made for the first length above `SCRATCH_BYTES`. */
  #largeBytes: Uint8Array | undefined;
  /** Cached views, indexed by length. */
  readonly #views: (Uint8Array | undefined)[] = Array.from({ length: VIEWS_MAX });

  /** `length` bytes, valid until the next call. The caller has to write all of them. */
  take(length: number): Uint8Array {
    if (length < VIEWS_MAX) return (this.#views[length] ??= this.#bytes.subarray(0, length));
    if (length <= SCRATCH_BYTES) return this.#bytes.subarray(0, length);
    if (length > LARGE_BYTES_MAX) return new Uint8Array(length);
    return (this.#largeBytes ??= new Uint8Array(LARGE_BYTES_MAX)).subarray(0, length);
  }
}
