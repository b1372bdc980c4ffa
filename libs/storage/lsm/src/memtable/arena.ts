/**
 * The memory of a memtable: chunks of shared memory, which are allocated when needed. They are
 * never moved, and are freed only all together. Another thread reads the same chunks without a
 * copy.
 *
 * An address is `chunk << 18 | word`: the index of the chunk, and the offset within it in 4-byte
 * words. An allocation lies within one chunk and is word-aligned. An allocation larger than a chunk
 * gets its own chunk.
 *
 * Why chunks: reading a growable SharedArrayBuffer took two to three times as long, and copying
 * into a larger buffer would stall the writer.
 */
import { assert } from '@kvstore/std';
import type { SpareChunks } from './spare-chunks.ts';

export const CHUNK_WORDS_LOG2 = 18;
export const WORD_MASK = (1 << CHUNK_WORDS_LOG2) - 1;
const WORD_BYTES = 4;
const CHUNK_BYTES = WORD_BYTES << CHUNK_WORDS_LOG2;
/**
 * The first chunk is smaller, because many memtables stay small, and each chunk is cleared when it
 * is allocated.
 */
const FIRST_CHUNK_BYTES = 64 * 1024;
export const CHUNK_SIZES = [FIRST_CHUNK_BYTES, CHUNK_BYTES];
/** Keeps addresses within non-negative 32-bit integers: 2^13 chunks of 1 MiB. */
const CHUNKS_MAX = 1 << (31 - CHUNK_WORDS_LOG2);

export class Arena {
  /** `words` and `bytes` are two views of each chunk, by chunk index. */
  readonly words: Int32Array[] = [];
  readonly bytes: Uint8Array[] = [];
  readonly #buffers: SharedArrayBuffer[] = [];
  readonly #spares: SpareChunks | undefined;
  #currentChunkIndex = -1;
  #nextWord = 0;
  /** Number of words in the current chunk. 0 at first, so that the first allocation begins one. */
  #chunkWords = 0;
  #usedBytes = 0;

  /** To read the arena of another thread, pass its `chunks`. */
  constructor(chunks: readonly SharedArrayBuffer[] = [], spares?: SpareChunks) {
    this.#spares = spares;
    for (const buffer of chunks) this.#addChunk(buffer);
  }

  /** Number of allocated bytes. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  get chunks(): readonly SharedArrayBuffer[] {
    return this.#buffers;
  }

  /** Allocates `byteLength` bytes and returns their address. They are zeros, unless there are `spares`. */
  allocate(byteLength: number): number {
    const wordCount = Math.max(1, Math.ceil(byteLength / WORD_BYTES));
    const paddedBytes = wordCount * WORD_BYTES;
    this.#usedBytes += paddedBytes;
    if (byteLength > CHUNK_BYTES) {
      const ownChunkIndex = this.#addChunk(new SharedArrayBuffer(paddedBytes));
      return addressOf(ownChunkIndex, 0);
    }
    if (this.#nextWord + wordCount > this.#chunkWords) this.#beginChunkFor(byteLength);
    const address = addressOf(this.#currentChunkIndex, this.#nextWord);
    this.#nextWord += wordCount;
    return address;
  }

  /** Returns a view of allocated bytes. Later allocations leave it valid, because chunks never move. */
  view(address: number, byteLength: number): Uint8Array {
    const chunk = this.bytes[address >>> CHUNK_WORDS_LOG2] as Uint8Array;
    const start = (address & WORD_MASK) * WORD_BYTES;
    return chunk.subarray(start, start + byteLength);
  }

  #beginChunkFor(byteLength: number): void {
    const isFirst = this.#chunkWords === 0;
    const chunkBytes = isFirst && byteLength <= FIRST_CHUNK_BYTES ? FIRST_CHUNK_BYTES : CHUNK_BYTES;
    this.#currentChunkIndex = this.#addChunk(
      this.#spares?.take(chunkBytes) ?? new SharedArrayBuffer(chunkBytes),
    );
    this.#chunkWords = chunkBytes / WORD_BYTES;
    this.#nextWord = 0;
  }

  /** Returns the index of the new chunk. */
  #addChunk(buffer: SharedArrayBuffer): number {
    assert(this.#buffers.length < CHUNKS_MAX, 'memtable arena is full');
    this.#buffers.push(buffer);
    this.words.push(new Int32Array(buffer));
    this.bytes.push(new Uint8Array(buffer));
    return this.#buffers.length - 1;
  }
}

function addressOf(chunkIndex: number, word: number): number {
  return (chunkIndex << CHUNK_WORDS_LOG2) | word;
}
