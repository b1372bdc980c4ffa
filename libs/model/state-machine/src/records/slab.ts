/**
 * A slab allocator: record buffers are slices of a large buffer. A separate array for each record
 * would cost nearly as much as the rest of a put. No byte is handed out twice, so a caller may keep
 * its piece or pass it on. A piece keeps the whole large buffer in memory.
 */
const SLAB_BYTES = 64 * 1024;
/** Larger pieces get their own buffer, so that little of a slab stays unused. */
const PIECE_BYTES_MAX = 8 * 1024;

export class Slab {
  #bytes = new Uint8Array(0);
  #used = 0;

  /** Returns a zero-filled buffer of `length` bytes, which the caller owns. */
  allocate(length: number): Uint8Array {
    if (length > PIECE_BYTES_MAX) return new Uint8Array(length);
    if (this.#used + length > this.#bytes.length) {
      this.#bytes = new Uint8Array(SLAB_BYTES);
      this.#used = 0;
    }
    const piece = this.#bytes.subarray(this.#used, this.#used + length);
    this.#used += length;
    return piece;
  }
}
