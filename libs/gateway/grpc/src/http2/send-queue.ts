/**
 * The bytes of one response that wait for room in an HTTP/2 flow-control window or in the socket.
 * Small pieces are packed together into blocks, so that they need little memory besides their own
 * bytes. Large pieces are not copied, so many queues can refer to the same buffer.
 *
 * The queue is a list of chunks. A chunk is either a large piece, or a filled part of a block.
 */
const COPIED_BYTES_MAX = 1_024;
const BLOCK_BYTES_MIN = 128;
const BLOCK_BYTES_MAX = 16 * 1024;
/**
 * The chunk array is compacted once at least this many chunks, and at least half of it, have been
 * sent.
 */
const COMPACT_AFTER_CHUNKS = 64;
const EMPTY = Buffer.alloc(0);

export class SendQueue {
  length = 0;
  #chunks: Uint8Array[] = [];
  #firstChunkIndex = 0;
  /** Bytes of the first chunk that were sent. */
  #firstChunkOffset = 0;
  /** The current block. Its bytes from `#blockStart` to `#blockEnd` come after all chunks. */
  #block: Buffer = EMPTY;
  #blockStart = 0;
  #blockEnd = 0;

  /** `bytes` must not change before they are sent. */
  push(bytes: Uint8Array): void {
    this.length += bytes.length;
    if (bytes.length > COPIED_BYTES_MAX) {
      this.#moveBlockBytesToChunks();
      this.#chunks.push(bytes);
      return;
    }
    if (this.#blockEnd + bytes.length > this.#block.length) this.#newBlock(bytes.length);
    this.#block.set(bytes, this.#blockEnd);
    this.#blockEnd += bytes.length;
  }

  /** Moves the first `count` bytes out of the queue. The queue must hold at least that many. */
  take(into: Buffer, at: number, count: number): void {
    this.length -= count;
    let left = count;
    while (left > 0) {
      if (this.#firstChunkIndex === this.#chunks.length) this.#moveBlockBytesToChunks();
      const chunk = this.#chunks[this.#firstChunkIndex] as Uint8Array;
      const part = chunk.subarray(this.#firstChunkOffset, this.#firstChunkOffset + left);
      into.set(part, at + count - left);
      left -= part.length;
      this.#firstChunkOffset += part.length;
      if (this.#firstChunkOffset === chunk.length) this.#dropFirstChunk();
    }
  }

  #dropFirstChunk(): void {
    this.#firstChunkOffset = 0;
    this.#chunks[this.#firstChunkIndex++] = EMPTY;
    const sentChunks = this.#firstChunkIndex;
    if (sentChunks >= COMPACT_AFTER_CHUNKS && sentChunks * 2 >= this.#chunks.length) {
      this.#chunks = this.#chunks.slice(sentChunks);
      this.#firstChunkIndex = 0;
    }
  }

  #newBlock(bytesMin: number): void {
    this.#moveBlockBytesToChunks();
    // Blocks grow with the queue, so that a short queue wastes little memory.
    const size = Math.min(BLOCK_BYTES_MAX, Math.max(BLOCK_BYTES_MIN, bytesMin, this.length));
    this.#block = Buffer.allocUnsafeSlow(size);
    this.#blockStart = 0;
    this.#blockEnd = 0;
  }

  #moveBlockBytesToChunks(): void {
    if (this.#blockStart === this.#blockEnd) return;
    this.#chunks.push(this.#block.subarray(this.#blockStart, this.#blockEnd));
    this.#blockStart = this.#blockEnd;
  }
}
