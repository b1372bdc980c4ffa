/**
 * Keeps blocks of value files for a moment, when the block cache is full.
 *
 * In a store that is larger than its cache, most such blocks would be evicted before their next use.
 * Each would push out a block of keys, and become garbage that only a full collection frees. So only
 * one miss in `ADMISSION_PERIOD` enters the cache (bimodal insertion, Qureshi et al. 2007), where a
 * block that is read often soon arrives. The others pass through one reused buffer, and stay long
 * enough for a listing to read their neighbouring values.
 *
 * Invariant: a block's bytes are valid until the next `room` or `clear`, so readers copy their values.
 */
import type { Block } from './block.ts';

const ADMISSION_PERIOD = 32;
const BUFFER_BYTES = 2 * 1024 * 1024;
const BLOCK_BYTES_MAX = 128 * 1024;

export class PassingBlocks {
  #buffer: Uint8Array | undefined;
  #usedBytes = 0;
  /** By the keys of the block cache. */
  #blocks = new Map<number, Block>();
  #misses = 0;

  /** Counts a miss of a full cache, and says whether its block enters that cache. */
  admitsToCache(): boolean {
    this.#misses = (this.#misses + 1) % ADMISSION_PERIOD;
    return this.#misses === 0;
  }

  get(key: number): Block | undefined {
    return this.#blocks.get(key);
  }

  /** The place for the bytes of the next block. Undefined if the block is too large. */
  readonly room = (length: number): Uint8Array | undefined => {
    if (length > BLOCK_BYTES_MAX) return undefined;
    if (this.#usedBytes + length > BUFFER_BYTES) this.clear();
    this.#buffer ??= new Uint8Array(BUFFER_BYTES);
    return this.#buffer.subarray(this.#usedBytes, this.#usedBytes + length);
  };

  /** Keeps a block that was read with `room`. A source may also have returned bytes of its own. */
  add(key: number, block: Block): void {
    const { length } = block.bytes;
    if (length > BLOCK_BYTES_MAX) return;
    if (this.#usedBytes + length > BUFFER_BYTES) this.clear();
    this.#usedBytes += length;
    this.#blocks.set(key, block);
  }

  clear(): void {
    this.#blocks = new Map();
    this.#usedBytes = 0;
  }
}
