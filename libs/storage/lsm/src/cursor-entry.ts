/**
 * The key-value entry that a cursor is on. The key is assembled in a buffer that the next entry
 * overwrites. The value stays where it is, in a block or a memtable, and those bytes never change.
 */
import { assert } from '@kvstore/std';
import type { PlacedEntry } from './segment/placed-entry.ts';
import { readHead, readReference } from './segment/value-reference.ts';
import { type Placed, SeparatedValue, type Stored, TOMBSTONE } from './stored.ts';

/** The segment that refers to a value in a value file. */
export interface ReferringSegment {
  valueOf(key: Uint8Array, value: SeparatedValue): Uint8Array;
}

/** A value in a value file, which is not read yet. Valid until the next write to the store. */
export interface UnloadedValue {
  /** The head of its reference, or else only its first byte. */
  readonly head: Uint8Array;
  readonly trailer: Uint8Array | undefined;
  readonly length: number;
  /** Throws `SegmentError` if the file is damaged. */
  load(): Uint8Array;
}

const EMPTY_BYTES = new Uint8Array(0);
/** The initial size of the key buffer. Up to this size, V8 allocates an array as cheaply as an object. */
const INITIAL_KEY_BYTES = 64;

/**
 * The key is the first `keyLength` bytes of `key`, and the value begins at `valueOffset` in `bytes`. A
 * `valueLength` of -1 means a tombstone. `isSeparated` means that the value is in a value file, and
 * `bytes` holds only a reference to it.
 */
export class CursorEntry implements PlacedEntry {
  key = new Uint8Array(INITIAL_KEY_BYTES);
  keyLength = 0;
  bytes: Uint8Array = EMPTY_BYTES;
  valueOffset = 0;
  valueLength = -1;
  isSeparated = false;
  /** The segment that holds this entry, through which a separated value is loaded. */
  referrer: ReferringSegment | undefined;

  /** Keeps the first `kept` bytes of the key, and appends `bytes[at, at + length)`. */
  setKey(kept: number, bytes: Uint8Array, at: number, length: number): void {
    if (kept + length > this.key.length) {
      const grown = new Uint8Array(2 * (kept + length));
      grown.set(this.key);
      this.key = grown;
    }
    const { key } = this;
    for (let i = 0; i < length; i++) key[kept + i] = bytes[at + i] as number;
    this.keyLength = kept + length;
  }

  /**
   * Orders this key and `other[0, length)` by their bytes. The bytes before `start` are known to be
   * equal.
   */
  compareKey(other: Uint8Array, length: number, start = 0): number {
    const { key, keyLength } = this;
    const common = Math.min(keyLength, length);
    for (let i = start; i < common; i++) {
      const difference = (key[i] as number) - (other[i] as number);
      if (difference !== 0) return difference;
    }
    return keyLength - length;
  }

  /** Whether the key begins with `other[0, length)`. */
  keyStartsWith(other: Uint8Array, length: number): boolean {
    if (this.keyLength < length) return false;
    const { key } = this;
    // Compare backwards, because adjacent keys tend to share a prefix.
    for (let at = length - 1; at >= 0; at--) if (key[at] !== other[at]) return false;
    return true;
  }

  copyKey(): Uint8Array {
    return this.key.slice(0, this.keyLength);
  }

  /** Returns the entry's value (as a view), value reference or tombstone. */
  valueOrReference(): Placed {
    const { bytes, valueOffset, valueLength } = this;
    if (valueLength < 0) return TOMBSTONE;
    if (this.isSeparated) return readReference(bytes, valueOffset, valueLength);
    return bytes.subarray(valueOffset, valueOffset + valueLength);
  }

  /** Like `valueOrReference`, but reads a separated value from its file. */
  loadedValue(): Stored {
    const value = this.valueOrReference();
    return value instanceof SeparatedValue
      ? this.#referringSegment().valueOf(this.copyKey(), value)
      : value;
  }

  /** Allowed only if `isSeparated`. The result outlasts a move of the cursor. */
  separatedValue(): UnloadedValue {
    const { bytes, valueOffset, valueLength } = this;
    const reference = readReference(bytes, valueOffset, valueLength);
    const excerpt = readHead(bytes, valueOffset, valueLength);
    const key = this.copyKey();
    const segment = this.#referringSegment();
    return {
      head: excerpt?.bytes ?? bytes.subarray(valueOffset, valueOffset + 1),
      trailer: excerpt?.trailer,
      length: reference.length,
      load: () => segment.valueOf(key, reference),
    };
  }

  #referringSegment(): ReferringSegment {
    assert(this.referrer !== undefined, 'a separated value must have a referring segment');
    return this.referrer;
  }
}
