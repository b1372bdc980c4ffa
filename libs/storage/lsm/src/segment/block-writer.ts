/**
 * Builds sorted blocks, one after another (LevelDB's table format, without its compression):
 *
 *   entry*    varint shared, varint unshared, varint value length + 1 (0: tombstone), key, value
 *   restart*  u32 offset of every 16th entry, whose key is written whole
 *   u32       number of restarts
 *
 * An entry omits the prefix that its key has in common with the previous key. After `apple`, the
 * key `apply` is stored as shared 4, unshared 1, and the byte `y`. Except at a restart, `shared`
 * must cover the longest such prefix, because searches and merges rely on that. 2^16 is added to
 * `unshared` if the value is a reference to a value file (`value-reference.ts`).
 */
import { assert, copyFromShared, InvariantError } from '@kvstore/std';
import { KEY_BYTES_MAX, type Stored } from '../stored.ts';
import { placedEntry, type PlacedEntry } from './placed-entry.ts';
import { putU32 } from './u32.ts';

export const RESTART_INTERVAL = 16;
/** Added to the unshared length to flag a value reference. No real key is this long. */
export const SEPARATED_FLAG = KEY_BYTES_MAX + 1;
const CAPACITY = 32 * 1024;
/** Three varints of at most five bytes, one more restart, and the number of restarts. */
const OVERHEAD_MAX = 3 * 5 + 4 + 4;
const BLOCK_BYTES_MAX = 0x7fff_ffff;
/** Up to this length a loop is faster than a view and `set`. */
const LOOP_BYTES_MAX = 48;
const EMPTY_BYTES = new Uint8Array(0);
const NO_KEY_YET = -1;

export class BlockWriter {
  #bytes = new Uint8Array(CAPACITY);
  #length = 0;
  #restarts: number[] = [];
  #entries = 0;
  #firstKey: Uint8Array = EMPTY_BYTES;
  /** The last key that was added, kept across `finish`. */
  readonly #lastKeyBuffer = new Uint8Array(KEY_BYTES_MAX);
  #lastKeyLength = NO_KEY_YET;

  get entryCount(): number {
    return this.#entries;
  }

  get firstKey(): Uint8Array {
    return this.#firstKey;
  }

  /** Returns a copy of the last key that was added. */
  get lastKey(): Uint8Array {
    return this.#lastKeyBuffer.slice(0, this.#lastKeyLength);
  }

  /** Size that the block would have if it were finished now. */
  get byteLength(): number {
    return this.#length + 4 * this.#restarts.length + 4;
  }

  /** How many bytes the key has in common with the last one that was added. */
  sharedPrefixLength(key: Uint8Array, keyLength: number): number {
    const common = Math.min(this.#lastKeyLength, keyLength);
    let length = 0;
    while (length < common && this.#lastKeyBuffer[length] === key[length]) length++;
    return length;
  }

  add(key: Uint8Array, value: Stored): void {
    this.append(placedEntry(key, value), this.sharedPrefixLength(key, key.length));
  }

  /**
   * Adds a copy of an entry. Keys must ascend. `sharedWithLast` is the length of the longest prefix
   * that this key shares with the last key, even if that key is in the previous block.
   */
  append(entry: PlacedEntry, sharedWithLast: number): void {
    const { key, keyLength, valueLength } = entry;
    const last = this.#lastKeyBuffer;
    assert(this.#sortsAfterLastKey(key, keyLength, sharedWithLast), 'keys of a block must ascend');
    const needed = this.byteLength + keyLength + valueLength + OVERHEAD_MAX;
    if (needed > this.#bytes.length) this.#grow(needed);
    const into = this.#bytes;
    let at = this.#length;
    // The number of leading key bytes that the stored entry omits. A restart omits none.
    let shared = sharedWithLast;
    if (this.#entries % RESTART_INTERVAL === 0) {
      shared = 0;
      this.#restarts.push(at);
      if (this.#entries === 0) this.#firstKey = key.slice(0, keyLength);
    }
    at = putVarint(into, at, shared);
    at = putVarint(into, at, keyLength - shared + (entry.isSeparated ? SEPARATED_FLAG : 0));
    // A tombstone has a `valueLength` of -1, and is therefore stored as 0.
    at = putVarint(into, at, valueLength + 1);
    for (let i = shared; i < keyLength; i++) into[at++] = key[i] as number;
    // Remember this key as the last one. The shared prefix is in that buffer already.
    for (let i = sharedWithLast; i < keyLength; i++) last[i] = key[i] as number;
    if (valueLength > 0) {
      const { bytes, valueOffset } = entry;
      if (valueLength > LOOP_BYTES_MAX)
        copyFromShared(bytes.subarray(valueOffset, valueOffset + valueLength), into, at);
      else for (let i = 0; i < valueLength; i++) into[at + i] = bytes[valueOffset + i] as number;
      at += valueLength;
    }
    this.#length = at;
    this.#lastKeyLength = keyLength;
    this.#entries += 1;
  }

  /** Returns the block, and begins the next one. The block is valid until an entry is added. */
  finish(): Uint8Array {
    const bytes = this.#bytes;
    let at = this.#length;
    for (const offset of this.#restarts) at = putU32(bytes, at, offset);
    at = putU32(bytes, at, this.#restarts.length);
    this.#restarts = [];
    this.#entries = 0;
    this.#length = 0;
    return bytes.subarray(0, at);
  }

  #sortsAfterLastKey(key: Uint8Array, keyLength: number, sharedWithLast: number): boolean {
    // A key with no bytes beyond the shared prefix is allowed only as the very first key, which may
    // be empty.
    if (sharedWithLast >= keyLength) return this.#lastKeyLength === NO_KEY_YET;
    const extendsLastKey = sharedWithLast >= this.#lastKeyLength;
    if (extendsLastKey) return true;
    return (this.#lastKeyBuffer[sharedWithLast] as number) < (key[sharedWithLast] as number);
  }

  #grow(needed: number): void {
    if (needed > BLOCK_BYTES_MAX) throw new InvariantError('block over 2 GiB');
    const grown = new Uint8Array(Math.max(needed, 2 * this.#bytes.length));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }
}

/** Writes a u32 as LEB128: seven bits per byte, low bits first. Returns the end offset. */
function putVarint(into: Uint8Array, offset: number, value: number): number {
  let at = offset;
  let rest = value;
  while (rest > 0x7f) {
    into[at++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  into[at++] = rest;
  return at;
}
