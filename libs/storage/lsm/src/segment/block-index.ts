/**
 * The block index of a segment: size, entry count, first and last key of each block, in key order.
 * The index stays encoded in memory, and a separate array has the offsets of its keys.
 *
 * Layout: u32 block count, then for each block its u32 size, u32 entry count, first key and last
 * key. Each key is prefixed with its u16 length.
 */
import { ByteReader, ByteWriter } from '@kvstore/std';
import { compareSlice } from './byte-slice.ts';

export interface IndexedBlock {
  readonly bytes: number;
  readonly entries: number;
  readonly firstKey: Uint8Array;
  readonly lastKey: Uint8Array;
}

export function encodeBlockIndex(blocks: readonly IndexedBlock[]): Uint8Array {
  const writer = new ByteWriter(64 * blocks.length + 64).u32(blocks.length);
  for (const block of blocks) {
    writer.u32(block.bytes).u32(block.entries).bytes16(block.firstKey).bytes16(block.lastKey);
  }
  return writer.finish();
}

/** Finds the block of a key. See the methods of `BlockIndex`. */
export type BlockLocator = Pick<BlockIndex, 'blockAtOrAfter' | 'blockBelow' | 'covers'>;

/** The block count that precedes the entries. */
export const COUNT_BYTES = 4;
const SIZE_AND_COUNT_BYTES = 8;
const KEY_LENGTH_BYTES = 2;
/** The size of a block's index entry if both of its keys are empty. */
const BYTES_PER_BLOCK_MIN = 12;

const firstKeySlot = (block: number): number => 2 * block;
const lastKeySlot = (block: number): number => 2 * block + 1;

export class BlockIndex {
  readonly blockCount: number;
  readonly byteLength: number;
  readonly #bytes: Uint8Array;
  /** The offsets of the keys in `#bytes`. Each block has two slots, for its first and last key. */
  readonly #keysAt: Uint32Array;

  /** Throws `DecodeError` if the layout is invalid. */
  constructor(bytes: Uint8Array) {
    const reader = new ByteReader(bytes);
    this.#bytes = bytes;
    const blockCount = reader.u32();
    // Cap the array, so that a damaged count cannot cause a huge allocation.
    const blockCountMax = Math.ceil(bytes.length / BYTES_PER_BLOCK_MIN);
    this.#keysAt = new Uint32Array(2 * Math.min(blockCount, blockCountMax));
    for (let block = 0; block < blockCount; block++) {
      reader.raw(SIZE_AND_COUNT_BYTES);
      this.#keysAt[firstKeySlot(block)] = skipKey(reader);
      this.#keysAt[lastKeySlot(block)] = skipKey(reader);
    }
    reader.end();
    this.blockCount = blockCount;
    this.byteLength = bytes.length + this.#keysAt.byteLength;
  }

  /**
   * The first block whose last key is at or after `key`. Returns the number of blocks if there is
   * none.
   */
  blockAtOrAfter(key: Uint8Array): number {
    let low = 0;
    let high = this.blockCount;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(lastKeySlot(middle), key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The last block whose first key is below `key`, or -1. */
  blockBelow(key: Uint8Array): number {
    let low = 0;
    let high = this.blockCount;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(firstKeySlot(middle), key) < 0) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** Whether `key` lies between the first and the last key of the block. */
  covers(block: number, key: Uint8Array): boolean {
    return (
      this.#compare(firstKeySlot(block), key) <= 0 && this.#compare(lastKeySlot(block), key) >= 0
    );
  }

  /** Where the block's entry begins in the encoded index. For `blockCount`, the end of the index. */
  offsetOf(block: number): number {
    if (block === this.blockCount) return this.#bytes.length;
    return (this.#keysAt[firstKeySlot(block)] as number) - KEY_LENGTH_BYTES - SIZE_AND_COUNT_BYTES;
  }

  firstKey(block: number): Uint8Array {
    return this.#key(firstKeySlot(block));
  }

  lastKey(block: number): Uint8Array {
    return this.#key(lastKeySlot(block));
  }

  #key(slot: number): Uint8Array {
    const at = this.#keysAt[slot] as number;
    return this.#bytes.subarray(at, at + this.#lengthOfKeyAt(at));
  }

  #compare(slot: number, key: Uint8Array): number {
    const at = this.#keysAt[slot] as number;
    return compareSlice(this.#bytes, at, this.#lengthOfKeyAt(at), key);
  }

  /** Reads the u16 length that precedes the key. */
  #lengthOfKeyAt(at: number): number {
    return ((this.#bytes[at - 2] as number) << 8) | (this.#bytes[at - 1] as number);
  }
}

/** Moves the reader past a key, and returns the offset of the key's bytes. */
function skipKey(reader: ByteReader): number {
  const length = reader.u16();
  const keyAt = reader.offset;
  reader.raw(length);
  return keyAt;
}
