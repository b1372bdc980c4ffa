/**
 * The compact in-memory form of a value file's block index.
 *
 * A full index has two keys per block, and a block often holds just one value. With a few gigabytes
 * of values, full indexes would overflow the index cache and be reloaded constantly.
 *
 * So only the shortest key that separates each pair of adjacent blocks is kept, without the prefix
 * that all keys of the file share (Bayer and Unterauer 1977). Separators cannot show that a key is
 * absent, but a value file is only asked for keys that it has.
 *
 * For example, all keys start with `user/`. If one block ends with `user/anna` and the next begins
 * with `user/arthur`, their separator is `ar`.
 */
import { ByteWriter } from '@kvstore/std';
import type { BlockIndex } from './block-index.ts';
import { compareSlice } from './byte-slice.ts';

export class BlockSeparators {
  readonly #prefixLength: number;
  /** All separators, concatenated. */
  readonly #bytes: Uint8Array;
  /** The end offset of the separator before each block. The first block's separator is empty. */
  readonly #ends: Uint32Array;

  constructor(index: BlockIndex) {
    const writer = new ByteWriter(8 * index.blockCount);
    this.#prefixLength = sharedLength(index.firstKey(0), index.lastKey(index.blockCount - 1));
    this.#ends = new Uint32Array(index.blockCount);
    for (let block = 1; block < index.blockCount; block++) {
      const first = index.firstKey(block);
      // The separator is the block's first key, up to and including the first byte that differs
      // from the previous block's last key.
      const length = sharedLength(index.lastKey(block - 1), first) + 1;
      writer.raw(first.subarray(this.#prefixLength, length));
      this.#ends[block] = writer.length;
    }
    // Why a copy: the writer's buffer may be larger.
    this.#bytes = new Uint8Array(writer.finish());
  }

  get byteLength(): number {
    return this.#bytes.length + this.#ends.byteLength;
  }

  /** Returns the block that contains `key`, or an arbitrary block if the key is not in the file. */
  blockOf(key: Uint8Array): number {
    // Find the last block whose separator is at or below the key without the shared prefix.
    let low = 1;
    let high = this.#ends.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const start = this.#ends[middle - 1] as number;
      const length = (this.#ends[middle] as number) - start;
      if (compareSlice(this.#bytes, start, length, key, this.#prefixLength) <= 0) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}

function sharedLength(a: Uint8Array, b: Uint8Array): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length += 1;
  return length;
}
