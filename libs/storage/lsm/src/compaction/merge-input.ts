/**
 * Iterates over one sorted run of a merge, segment by segment, without allocating an object per
 * entry.
 *
 * An entry in a block begins with three varints:
 *   1. The length of the prefix shared with the previous key.
 *   2. The length of the rest of the key, plus `SEPARATED_FLAG` if the value is in a value file.
 *   3. The length of the value plus 1, or 0 for a tombstone.
 *
 * The rest of the key and the value follow. A "restart" is an entry that stores its whole key. A
 * block ends with the u32 offsets of its restarts, and their count.
 *
 * A block's checksum is verified before use, and its layout is checked as it is read. Every length
 * must be valid, and keys must ascend. The restarts and a segment's last key must be where the
 * segment writer puts them. A violation throws SEGMENT_CORRUPT. The first key is not checked
 * against the segment's metadata. Each step goes forward in its block, so damage cannot cause an
 * infinite loop.
 *
 * Keys are compared by offset-value codes (Graefe and Do 2023). An entry's code describes its key
 * relative to an earlier key: how many bytes they share, and the first byte that differs. If two
 * codes are relative to the same key, the entry with the lower code sorts first. For example,
 * relative to `car`, `cat` shares two bytes and `cow` only one, so `cat` gets the lower code.
 * Blocks already store the shared lengths, so most comparisons are of two numbers.
 */
import { assert, compareBytes, DecodeError } from '@kvstore/std';
import { BlockIndex } from '../segment/block-index.ts';
import { RESTART_INTERVAL, SEPARATED_FLAG } from '../segment/block-writer.ts';
import { compareSlice } from '../segment/byte-slice.ts';
import type { PlacedEntry } from '../segment/placed-entry.ts';
import { SegmentPart, type SegmentMetadata } from '../segment/segment-metadata.ts';
import type { SegmentSource } from '../segment/segment-store.ts';
import { isReferenceLength } from '../segment/value-reference.ts';
import { corruptionOf, verifiedBytes } from '../segment/verified-bytes.ts';
import { KEY_BYTES_MAX } from '../stored.ts';

/**
 * The code of an entry whose key a newer run also has. Only `MergeTree` assigns it, because no key
 * repeats within a run.
 */
export const DUPLICATE = 0;
/** The code of an exhausted run. */
export const END = 0x3fff_ffff;
/** Greater than any shared length, so that `offsetValueCode` never returns `DUPLICATE`. */
const SHARED_MAX = KEY_BYTES_MAX + 1;
/** The width of a code's low field, which holds the first differing byte plus 1 (0 to 256). */
const NEXT_BYTE_BITS = 9;
/** Stands for the byte after a key's end, and sorts before every real byte. */
const NO_BYTE = -1;
/** The size of each restart offset in a block's trailer, and of their count. */
const U32_BYTES = 4;
const EMPTY_BYTES = new Uint8Array(0);

/**
 * Builds the code for a key that shares `shared` bytes with the earlier key, and continues with
 * `byte`. A longer shared prefix gives a lower code. `byte` is -1 (`NO_BYTE`) for an empty key.
 */
export function offsetValueCode(shared: number, byte: number): number {
  return ((SHARED_MAX - shared) << NEXT_BYTE_BITS) | (byte + 1);
}

/** How many bytes the entry shares with the key to which its code is relative. */
export function sharedLengthOfCode(code: number): number {
  return SHARED_MAX - (code >>> NEXT_BYTE_BITS);
}

export class MergeInput implements PlacedEntry {
  /** The rank of this run among the inputs of the merge: 0 is the newest run. */
  readonly age: number;
  readonly key = new Uint8Array(KEY_BYTES_MAX);
  /** How many bytes of the buffer `key` the current key takes, or -1 before the first entry. */
  keyLength = -1;
  /** The current block. The entry's value is at `valueOffset`, and `valueLength` is -1 for a tombstone. */
  bytes: Uint8Array = EMPTY_BYTES;
  valueOffset = 0;
  valueLength = 0;
  isSeparated = false;
  /** The offset-value code of the current entry, or `END`. */
  code = 0;
  readonly #segments: readonly SegmentMetadata[];
  readonly #sources: readonly SegmentSource[];
  #segmentNumber = 0;
  /** Number of the block that is opened next. */
  #nextBlock = 0;
  /**
   * The offset of the next entry in the block. While no block is open, this and `#restartsAt` are
   * both 0, which `next` takes for the end of a block. `#readVarint` also leaves its end here.
   */
  #nextEntryAt = 0;
  /**
   * The offset in the block at which the entries end and the trailer begins. The trailer (restart
   * offsets and their count) has at least eight bytes.
   */
  #restartsAt = 0;
  /** Position of the next element in the block's array of restart offsets. */
  #nextRestartSlotAt = 0;
  #entriesUntilRestart = 0;
  /** The block index of the current segment, loaded on first use. */
  #blockIndex: BlockIndex | undefined;

  /** Call `seek` to move to the first entry. */
  constructor(
    segments: readonly SegmentMetadata[],
    sources: readonly SegmentSource[],
    age: number,
  ) {
    assert(segments.length === sources.length, 'each segment must have exactly one source');
    this.#segments = segments;
    this.#sources = sources;
    this.age = age;
  }

  /**
   * Moves forward to the first entry at or after `target`. The entry's code is then relative to the
   * key `base`. The merge passes the same `base` to all runs, so that their codes can be compared.
   */
  seek(target: Uint8Array, base: Uint8Array): void {
    if (this.keyLength < 0 || this.#isBelow(target)) {
      this.#skipTo(target);
      do this.next();
      while (this.code !== END && this.#isBelow(target));
    }
    if (this.code === END) return;
    const { key, keyLength } = this;
    const common = Math.min(keyLength, base.length);
    let shared = 0;
    while (shared < common && key[shared] === base[shared]) shared++;
    this.code = offsetValueCode(shared, shared < keyLength ? (key[shared] as number) : NO_BYTE);
  }

  /** Moves to the next entry. Its code is relative to the one before. */
  next(): void {
    const isAtBlockEnd = this.#nextEntryAt === this.#restartsAt;
    if (isAtBlockEnd) {
      const hasBlock = this.#openNextBlock();
      if (!hasBlock) {
        this.code = END;
        return;
      }
    }
    const isRestart = this.#entriesUntilRestart === 0;
    if (isRestart) this.#verifyRestart();
    this.#entriesUntilRestart -= 1;

    const bytes = this.bytes;
    // Read the three lengths. A one-byte varint is decoded inline. A longer one is read again by
    // `#readVarint`, which returns its end offset in `#nextEntryAt`.
    //
    // The inline reads have no bounds check. In a damaged block they may pass the end of the
    // entries, but they stay within the block's trailer. The check of `end` below then throws.
    let at = this.#nextEntryAt;
    let shared = bytes[at++] as number;
    if (shared > 0x7f) {
      shared = this.#readVarint(at - 1);
      at = this.#nextEntryAt;
    }
    let suffixLength = bytes[at++] as number;
    this.isSeparated = false;
    if (suffixLength > 0x7f) {
      suffixLength = this.#readVarint(at - 1);
      at = this.#nextEntryAt;
      // The flag does not fit into a one-byte varint, so only this branch looks for it.
      this.isSeparated = suffixLength >= SEPARATED_FLAG;
      suffixLength %= SEPARATED_FLAG;
    }
    // The third varint is the value's length plus 1, or 0 for a tombstone.
    let storedValueLength = bytes[at++] as number;
    if (storedValueLength > 0x7f) {
      storedValueLength = this.#readVarint(at - 1);
      at = this.#nextEntryAt;
    }
    const valueLength = storedValueLength - 1;
    const isTombstone = storedValueLength === 0;
    const valueAt = at + suffixLength;
    const end = isTombstone ? valueAt : valueAt + valueLength;
    if (end > this.#restartsAt) throw this.#corruptionError('entry');
    this.#nextEntryAt = end;
    this.valueOffset = valueAt;
    this.valueLength = valueLength;
    if (this.isSeparated && !isReferenceLength(valueLength))
      throw this.#corruptionError('reference');
    this.#setKey(at, shared, shared + suffixLength, isRestart);
  }

  /**
   * Replaces the previous key in `key` by the new entry's key, and computes `code`. `at` is the
   * offset of the key's unshared suffix. A restart stores 0 as `shared`, so the real length of the
   * shared prefix (`common`) is found by comparing the two keys.
   */
  #setKey(at: number, shared: number, length: number, isRestart: boolean): void {
    const { key, keyLength: previousLength, bytes } = this;
    let common = shared;
    if (isRestart) {
      if (shared !== 0) throw this.#corruptionError('restart');
      const limit = Math.min(length, previousLength);
      while (common < limit && key[common] === bytes[at + common]) common++;
    }
    // The offset at which the key would begin if it were stored whole. Byte `i` of the key is at
    // `keyAt + i`, for `i` from `shared` on.
    const keyAt = at - shared;
    const byte = common < length ? (bytes[keyAt + common] as number) : NO_BYTE;
    // The new key must extend the previous key, or have the greater byte where the two first
    // differ.
    const previousByte = common < previousLength ? (key[common] as number) : NO_BYTE;
    const ascends = common <= previousLength && byte > previousByte;
    const hasPreviousKey = previousLength >= 0;
    if (hasPreviousKey && !ascends) throw this.#corruptionError('keys do not ascend');
    if (length > KEY_BYTES_MAX) throw this.#corruptionError('key too long');
    for (let i = common; i < length; i++) key[i] = bytes[keyAt + i] as number;
    this.keyLength = length;
    this.code = offsetValueCode(common, byte);
  }

  /** Reads the varint at `offset`, and sets `#nextEntryAt` to the offset after it. */
  #readVarint(offset: number): number {
    let at = offset;
    let varint = 0;
    for (let shift = 0; shift < 35 && at < this.#restartsAt; shift += 7) {
      const byte = this.bytes[at++] as number;
      // The fifth byte may add only three bits, so that the result fits in 31 bits.
      if (shift === 28 && byte > 7) throw this.#corruptionError('varint');
      varint |= (byte & 0x7f) << shift;
      if (byte > 0x7f) continue;
      this.#nextEntryAt = at;
      return varint;
    }
    throw this.#corruptionError('varint');
  }

  /**
   * Checks that the next restart offset in the trailer points at the next entry, and moves past
   * that offset. The offsets end 4 bytes before the end of the block, where their count is stored.
   */
  #verifyRestart(): void {
    if (this.#nextRestartSlotAt === this.bytes.length - U32_BYTES)
      throw this.#corruptionError('too few restarts');
    if (readU32(this.bytes, this.#nextRestartSlotAt) !== this.#nextEntryAt)
      throw this.#corruptionError('restart');
    this.#nextRestartSlotAt += U32_BYTES;
    this.#entriesUntilRestart = RESTART_INTERVAL;
  }

  /**
   * Opens the next block, which may be in the next segment. First checks that all restart offsets
   * of the finished block were used. Returns false at the end of the run.
   */
  #openNextBlock(): boolean {
    if (this.bytes.length > 0 && this.#nextRestartSlotAt !== this.bytes.length - U32_BYTES) {
      throw this.#corruptionError('too many restarts');
    }
    this.#leaveBlock();
    let segment = this.#segments[this.#segmentNumber];
    if (segment !== undefined && this.#nextBlock === segment.blocks) {
      if (!this.isAt(segment.lastKey))
        throw this.#corruptionError('not the last key of the segment');
      this.#segmentNumber += 1;
      this.#blockIndex = undefined;
      this.#nextBlock = 0;
      segment = this.#segments[this.#segmentNumber];
    }
    if (segment === undefined) return false;
    const blockNumber = this.#nextBlock++;
    const unverified = (this.#sources[this.#segmentNumber] as SegmentSource).block(blockNumber);
    const bytes = verifiedBytes(segment, unverified, blockNumber, `block ${blockNumber}`);
    // The shortest trailer has one restart offset and the count.
    if (bytes.length < 2 * U32_BYTES) throw this.#corruptionError('restarts');
    const countAt = bytes.length - U32_BYTES;
    const restartCount = readU32(bytes, countAt);
    const restartsAt = countAt - restartCount * U32_BYTES;
    if (restartCount === 0 || restartsAt <= 0) throw this.#corruptionError('restarts');
    this.bytes = bytes;
    this.#restartsAt = restartsAt;
    this.#nextRestartSlotAt = restartsAt;
    return true;
  }

  /** Skips segments and blocks whose keys are all below `target`. */
  #skipTo(target: Uint8Array): void {
    let segment = this.#segments[this.#segmentNumber];
    while (segment !== undefined && compareBytes(segment.lastKey, target) < 0) {
      segment = this.#segments[++this.#segmentNumber];
      this.#blockIndex = undefined;
      this.#nextBlock = 0;
      this.#leaveBlock();
    }
    if (segment === undefined || compareBytes(segment.firstKey, target) >= 0) return;
    this.#blockIndex ??= this.#loadBlockIndex(segment);
    const block = this.#blockIndex.blockAtOrAfter(target);
    // If that block has already been opened, continue from the current entry.
    if (block < this.#nextBlock) return;
    this.#nextBlock = block;
    this.#leaveBlock();
  }

  #loadBlockIndex(segment: SegmentMetadata): BlockIndex {
    const unverified = (this.#sources[this.#segmentNumber] as SegmentSource).part(
      SegmentPart.index,
    );
    const bytes = verifiedBytes(segment, unverified, SegmentPart.index, 'index');
    try {
      const index = new BlockIndex(bytes);
      if (index.blockCount !== segment.blocks) throw new DecodeError('block count');
      return index;
    } catch (error) {
      throw corruptionOf(segment, error, 'index');
    }
  }

  #leaveBlock(): void {
    this.bytes = EMPTY_BYTES;
    this.#nextEntryAt = 0;
    this.#restartsAt = 0;
    this.#nextRestartSlotAt = 0;
    this.#entriesUntilRestart = 0;
  }

  #isBelow(key: Uint8Array): boolean {
    return compareSlice(this.key, 0, this.keyLength, key) < 0;
  }

  /** Whether the current entry has this key. */
  isAt(key: Uint8Array): boolean {
    return this.code !== END && compareSlice(this.key, 0, this.keyLength, key) === 0;
  }

  /** The current segment, or the last one if the run is exhausted. */
  get segment(): SegmentMetadata {
    return this.#segments[
      Math.min(this.#segmentNumber, this.#segments.length - 1)
    ] as SegmentMetadata;
  }

  #corruptionError(detail: string): unknown {
    const { segment } = this;
    return corruptionOf(segment, new DecodeError(detail), `block ${this.#nextBlock - 1}`);
  }
}

function readU32(bytes: Uint8Array, at: number): number {
  return (
    (((bytes[at] as number) << 24) |
      ((bytes[at + 1] as number) << 16) |
      ((bytes[at + 2] as number) << 8) |
      (bytes[at + 3] as number)) >>>
    0
  );
}
