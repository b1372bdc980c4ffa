/**
 * Reads one block of a segment (`block-writer.ts` has the layout). Each entry stores how many key
 * bytes it shares with the previous entry, and the remaining suffix. Every 16th entry is a
 * "restart", which stores its whole key. The block ends with the offsets of its restarts.
 * For example, "abc", "abcx", "ad" are stored as (0, "abc"), (3, "x"), (1, "d").
 *
 * The caller has verified the checksum. A block with an invalid layout throws `DecodeError`. Every
 * length is checked before it is used, and so are the order and spacing of restarts, so a damaged
 * block cannot cause a long walk.
 *
 * Searches compare keys in place. While scanning from a restart, they track only how many bytes the
 * target shares with the previous entry, and assemble no key. Ascending cursors assemble only the
 * keys of the entries on which they stop. A descending cursor has to assemble every key from the
 * preceding restart on, and skips nothing.
 *
 * To avoid an object per entry, the block holds one "decoded entry" in its own fields. `#seek` and
 * `#skipPrefix` return only an offset, and leave the entry that they found in those fields.
 */
import { DecodeError } from '@kvstore/std';
import { CursorEntry } from '../cursor-entry.ts';
import type { Cursor } from '../cursor.ts';
import { TOMBSTONE, type Placed } from '../stored.ts';
import { RESTART_INTERVAL, SEPARATED_FLAG } from './block-writer.ts';
import { compareSlice } from './byte-slice.ts';
import { u32At } from './u32.ts';
import { isReferenceLength, readReference } from './value-reference.ts';

/** The offset that means "no such entry". */
const NO_ENTRY = -1;
/**
 * An ascending cursor can skip all entries with a given key prefix, such as the remaining versions
 * of a key. It skips this many one by one, and then jumps ahead by restarts.
 */
const LINEAR_SKIPS_MAX = 2;
/**
 * A skip of at least this many bytes is cached as a shortcut. A block has at most one shortcut per
 * this many bytes.
 */
const SHORTCUT_BYTES_MIN = 1024;

/** A cached skip: the entries that share a prefix of `prefixLength` bytes end at `endOffset`. */
interface Shortcut {
  readonly prefixLength: number;
  readonly endOffset: number;
}

export class Block {
  readonly bytes: Uint8Array;
  /**
   * The offset at which the entries end and the list of restart offsets begins. A search that finds
   * no entry returns this offset.
   */
  readonly #entriesEnd: number;
  readonly #restartCount: number;
  /** Cached long skips, keyed by their start offset. */
  #shortcuts: Map<number, Shortcut> | undefined;
  /**
   * The fields of the entry that `#decode` decoded last. `#valueLength` is -1 for a tombstone, and
   * `#isSeparated` means that the value is a reference to a value file.
   */
  #sharedLength = 0;
  #suffixAt = 0;
  #suffixLength = 0;
  #valueLength = 0;
  #isSeparated = false;
  /** The offset at which the decoded entry ends, and the next one begins. */
  #nextOffset = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    // A block ends with a u32 offset for each restart, followed by their count as a u32. There is
    // at least one restart.
    if (bytes.length < 8) throw new DecodeError('block too short');
    this.#restartCount = u32At(bytes, bytes.length - 4);
    this.#entriesEnd = bytes.length - 4 - 4 * this.#restartCount;
    if (this.#restartCount === 0 || this.#entriesEnd <= 0) throw new DecodeError('block restarts');
  }

  /**
   * Returns the key's value, its tombstone, or a reference to a value file. Returns undefined if
   * the block does not have the key.
   */
  find(key: Uint8Array): Placed | undefined {
    const at = this.#seek(key);
    if (at === this.#entriesEnd || !this.#decodedKeyEquals(key)) return undefined;
    return this.#decodedValue();
  }

  /**
   * Loads the first entry at or after `from` into `entry`. Returns undefined unless that entry's
   * key begins with the first `prefixLength` bytes of `from`.
   */
  first(from: Uint8Array, prefixLength: number, entry: CursorEntry): CursorEntry | undefined {
    const isFound =
      this.#seek(from) !== this.#entriesEnd && this.#decodedKeyStartsWith(from, prefixLength);
    return isFound ? this.#fillFoundEntry(from, entry) : undefined;
  }

  /**
   * Returns a cursor that starts at the first entry at or after `from`. The cursor writes each of
   * its entries into `entry`.
   */
  ascend(from: Uint8Array, entry = new CursorEntry()): Cursor {
    if (this.#seek(from) === this.#entriesEnd)
      return new BlockCursor(this, entry, NO_ENTRY, /* reverse */ false);
    return new BlockCursor(
      this,
      this.#fillFoundEntry(from, entry),
      this.#nextOffset,
      /* reverse */ false,
    );
  }

  /**
   * Returns a cursor that moves backwards from the last entry below `before`, or from the block's
   * last entry if `before` is undefined.
   */
  descend(before: Uint8Array | undefined, entry = new CursorEntry()): Cursor {
    const end = before === undefined ? this.#entriesEnd : this.#seek(before);
    return new BlockCursor(this, entry, this.stepBack(end, entry), /* reverse */ true);
  }

  /**
   * Loads the entry after the current one, which ends at offset `currentEnd`, into `entry`. Returns
   * the new entry's end offset, or `NO_ENTRY`. If `skipPrefixLength` is positive, keys that share
   * that many leading bytes with the current key are skipped.
   */
  stepForward(currentEnd: number, entry: CursorEntry, skipPrefixLength: number): number {
    const shortcut = this.#shortcuts?.get(currentEnd);
    const skipFrom = shortcut?.prefixLength === skipPrefixLength ? shortcut.endOffset : currentEnd;
    // After a shortcut nothing is left to skip, and this call only decodes the entry.
    const offset = this.#skipPrefix(skipFrom, entry.key, skipPrefixLength);
    if (offset - skipFrom >= SHORTCUT_BYTES_MIN)
      this.#cacheShortcut(currentEnd, { prefixLength: skipPrefixLength, endOffset: offset });
    if (offset === this.#entriesEnd) return NO_ENTRY;
    this.#fillEntry(entry);
    return this.#nextOffset;
  }

  /**
   * Loads the entry that ends at offset `end` into `entry`. Returns its start offset, or `NO_ENTRY`.
   * Entries can only be decoded forwards, so decoding starts at the preceding restart.
   */
  stepBack(end: number, entry: CursorEntry): number {
    if (end === 0) return NO_ENTRY;
    const restart = this.#countRestartsBefore(end) - 1;
    if (
      restart < 0 ||
      (restart > 0 && this.#restartOffset(restart - 1) >= this.#restartOffset(restart))
    ) {
      throw new DecodeError('block restarts do not ascend');
    }
    entry.keyLength = 0;
    let offset = this.#restartOffset(restart);
    for (let n = 0; n < RESTART_INTERVAL; n++) {
      this.#decode(offset);
      this.#fillEntry(entry);
      if (this.#nextOffset === end) return offset;
      if (this.#nextOffset > end) throw new DecodeError('block entry');
      offset = this.#nextOffset;
    }
    // The block has more than `RESTART_INTERVAL` entries between two restarts.
    throw new DecodeError('block run');
  }

  /**
   * Decodes the first entry from `start` on that does not begin with `key[0, length)`, and returns
   * its offset, or the end of the entries. A `length` of 0 skips nothing.
   */
  #skipPrefix(start: number, key: Uint8Array, length: number): number {
    let offset = start;
    for (let skipped = 0; offset !== this.#entriesEnd; skipped++) {
      if (skipped === LINEAR_SKIPS_MAX) offset = this.#lastRestartWithPrefix(offset, key, length);
      this.#decode(offset);
      if (length === 0 || !this.#decodedKeyStartsWith(key, length)) break;
      offset = this.#nextOffset;
    }
    return offset;
  }

  /**
   * Caches a shortcut, and clears the cache when it is full. Without a limit, every entry could get
   * a shortcut, because scans at different revisions start skipping at different versions of a key.
   */
  #cacheShortcut(from: number, shortcut: Shortcut): void {
    const shortcuts = (this.#shortcuts ??= new Map<number, Shortcut>());
    const isFull = shortcuts.size * SHORTCUT_BYTES_MIN >= this.bytes.length;
    if (isFull) shortcuts.clear();
    shortcuts.set(from, shortcut);
  }

  /**
   * Among the restarts at or after `start`, finds the last one whose key begins with `key[0,
   * length)`. Returns its offset, or `start` if there is none.
   */
  #lastRestartWithPrefix(start: number, key: Uint8Array, length: number): number {
    // The offset up to which all entries can be skipped.
    let skipToOffset = start;
    for (let restart = this.#countRestartsBefore(start); restart < this.#restartCount; restart++) {
      const offset = this.#restartOffset(restart);
      if (offset < skipToOffset) throw new DecodeError('block restarts do not ascend');
      this.#decode(offset);
      if (this.#sharedLength !== 0) throw new DecodeError('block restart');
      if (!this.#decodedKeyStartsWith(key, length)) break;
      skipToOffset = offset;
    }
    return skipToOffset;
  }

  /** The number of restarts before `offset`. */
  #countRestartsBefore(offset: number): number {
    let low = 0;
    let high = this.#restartCount;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#restartOffset(middle) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * Decodes the first entry at or after `key` and returns its offset, or the end of the entries.
   */
  #seek(key: Uint8Array): number {
    const restart = this.#lastRestartBelowKey(key);
    let offset = this.#restartOffset(restart < 0 ? 0 : restart);
    // `matched` is the number of leading bytes that `key` shares with the previous entry, which
    // sorts below `key`. Bytes need comparing only if the current entry's `#sharedLength` equals
    // `matched`.
    //
    // For example, with the key "abm" and the previous entry "abc", `matched` is 2. An entry that
    // shares fewer bytes with "abc", such as "ad", must be above the key. An entry that shares
    // more, such as "abcx", must still be below the key.
    let matched = 0;
    while (offset < this.#entriesEnd) {
      this.#decode(offset);
      if (this.#sharedLength < matched) return offset;
      if (this.#sharedLength === matched) {
        const equalByteCount = this.#countEqualSuffixBytes(key, matched);
        const keyEnds = matched + equalByteCount === key.length;
        if (keyEnds) return offset;
        const entryEnds = equalByteCount === this.#suffixLength;
        if (!entryEnds) {
          const entryByte = this.bytes[this.#suffixAt + equalByteCount] as number;
          const keyByte = key[matched + equalByteCount] as number;
          if (entryByte > keyByte) return offset;
        }
        matched += equalByteCount;
      }
      offset = this.#nextOffset;
    }
    return this.#entriesEnd;
  }

  /** How many leading bytes of the decoded suffix equal those of `key` from `keyOffset` on. */
  #countEqualSuffixBytes(key: Uint8Array, keyOffset: number): number {
    const limit = Math.min(this.#suffixLength, key.length - keyOffset);
    let count = 0;
    while (count < limit && this.bytes[this.#suffixAt + count] === key[keyOffset + count]) count++;
    return count;
  }

  /** Whether the entry that `#seek(key)` has found has exactly this key. */
  #decodedKeyEquals(key: Uint8Array): boolean {
    if (this.#sharedLength + this.#suffixLength !== key.length) return false;
    const sharedLength = this.#sharedLength;
    for (let i = 0; i < this.#suffixLength; i++) {
      if (this.bytes[this.#suffixAt + i] !== key[sharedLength + i]) return false;
    }
    return true;
  }

  /**
   * Whether the decoded entry begins with the first `length` bytes of `key`. Only the suffix is
   * compared: the caller must know that the bytes shared with the previous entry match `key`.
   */
  #decodedKeyStartsWith(key: Uint8Array, length: number): boolean {
    const sharedLength = this.#sharedLength;
    if (sharedLength + this.#suffixLength < length) return false;
    // Compare backwards, because adjacent keys tend to share a prefix.
    for (let at = length - 1; at >= sharedLength; at--) {
      if (this.bytes[this.#suffixAt + at - sharedLength] !== key[at]) return false;
    }
    return true;
  }

  /** The index of the last restart whose key is below `key`, or -1. */
  #lastRestartBelowKey(key: Uint8Array): number {
    let low = 0;
    let high = this.#restartCount;
    while (low < high) {
      const middle = (low + high) >>> 1;
      this.#decode(this.#restartOffset(middle));
      if (this.#sharedLength !== 0) throw new DecodeError('block restart');
      if (compareSlice(this.bytes, this.#suffixAt, this.#suffixLength, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /**
   * Fills `entry` with the result of `#seek(key)`. The found entry stores only its key's suffix.
   * Its prefix equals that of `key`, and is copied from there.
   */
  #fillFoundEntry(key: Uint8Array, entry: CursorEntry): CursorEntry {
    // The arguments of `setKey` are the number of leading bytes to keep, then the source, offset
    // and length of the bytes to append.
    entry.setKey(0, key, 0, Math.min(this.#sharedLength, key.length));
    this.#fillEntry(entry);
    return entry;
  }

  /**
   * Fills `entry` with the decoded entry. `entry` must already hold the key prefix shared with the
   * previous entry.
   */
  #fillEntry(entry: CursorEntry): void {
    if (this.#sharedLength > entry.keyLength) throw new DecodeError('block key');
    entry.setKey(this.#sharedLength, this.bytes, this.#suffixAt, this.#suffixLength);
    entry.bytes = this.bytes;
    entry.valueOffset = this.#suffixAt + this.#suffixLength;
    entry.valueLength = this.#valueLength;
    entry.isSeparated = this.#isSeparated && this.#valueLength >= 0;
    if (entry.isSeparated && !isReferenceLength(this.#valueLength)) {
      throw new DecodeError('invalid reference to a value');
    }
  }

  #decodedValue(): Placed {
    if (this.#valueLength < 0) return TOMBSTONE;
    const start = this.#suffixAt + this.#suffixLength;
    if (this.#isSeparated) return readReference(this.bytes, start, this.#valueLength);
    return this.bytes.subarray(start, start + this.#valueLength);
  }

  /**
   * Decodes the entry at `offset` into this block's fields. An entry has three varints, followed by
   * the key's suffix and the value:
   *   - the shared key length
   *   - the suffix length, plus `SEPARATED_FLAG` if the value is a reference
   *   - the value length plus 1, or 0 for a tombstone
   */
  #decode(offset: number): void {
    this.#nextOffset = offset;
    this.#sharedLength = this.#readVarint();
    const flaggedSuffixLength = this.#readVarint();
    this.#isSeparated = flaggedSuffixLength >= SEPARATED_FLAG;
    this.#suffixLength = flaggedSuffixLength % SEPARATED_FLAG;
    this.#valueLength = this.#readVarint() - 1;
    this.#suffixAt = this.#nextOffset;
    this.#nextOffset += this.#suffixLength + Math.max(0, this.#valueLength);
    if (this.#nextOffset > this.#entriesEnd) throw new DecodeError('block entry');
  }

  /** Reads the varint at `#nextOffset`, and advances that offset. */
  #readVarint(): number {
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      if (this.#nextOffset >= this.#entriesEnd) throw new DecodeError('block varint');
      const byte = this.bytes[this.#nextOffset++] as number;
      value = (value | ((byte & 0x7f) << shift)) >>> 0;
      if (byte < 0x80) return value;
    }
    throw new DecodeError('block varint');
  }

  #restartOffset(index: number): number {
    const offset = u32At(this.bytes, this.#entriesEnd + 4 * index);
    if (offset >= this.#entriesEnd) throw new DecodeError('block restart');
    return offset;
  }
}

class BlockCursor implements Cursor {
  readonly entry: CursorEntry;
  readonly #block: Block;
  readonly #reverse: boolean;
  /** Where the current entry ends, or where it begins when descending. */
  #offset: number;

  constructor(block: Block, entry: CursorEntry, offset: number, reverse: boolean) {
    this.entry = entry;
    this.#block = block;
    this.#offset = offset;
    this.#reverse = reverse;
  }

  get done(): boolean {
    return this.#offset === NO_ENTRY;
  }

  next(skipPrefixLength = 0): void {
    this.#offset = this.#reverse
      ? this.#block.stepBack(this.#offset, this.entry)
      : this.#block.stepForward(this.#offset, this.entry, skipPrefixLength);
  }
}
