/**
 * Byte strings: order, equality, and a writer for the layouts of frames, log records, blocks and
 * stored records. `byte-reader.ts` has the reader.
 *
 * Integers are big-endian, so encoded numbers sort like the numbers. 64-bit integers are JavaScript
 * numbers; above 2^53-1 they are refused when writing and when reading.
 */
import { assert, InvariantError } from './assert.ts';
import { type ByteParts, partsLength } from './byte-parts.ts';
import { pooledBytes } from './byte-pool.ts';
import { isCount } from './identity.ts';

/** The only error that a decoder may throw. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
  readonly code = 'DECODE';
}

/** Order by unsigned bytes. A prefix sorts before the longer string. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const difference = (a[i] as number) - (b[i] as number);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/**
 * Returns the same memory as a plain `Uint8Array`. `Buffer.slice` does not copy, so code that
 * modifies a slice of a `Buffer` would modify the original.
 */
export function plainBytes(bytes: Uint8Array): Uint8Array {
  if (bytes.constructor === Uint8Array) return bytes;
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

const TWO_32 = 0x1_0000_0000;
const CAPACITY_MIN = 64;
const EMPTY: Uint8Array = new Uint8Array(0);

/** Appends to a growing buffer. `finish()` returns the bytes and leaves the writer empty. */
export class ByteWriter {
  #bytes: Uint8Array;
  #length = 0;

  constructor(capacity = 256) {
    this.#bytes = capacity === 0 ? EMPTY : new Uint8Array(capacity);
  }

  /** Creates a writer for a short-lived message. The buffer comes from a shared slab (`pooledBytes`). */
  static pooled(capacity: number): ByteWriter {
    const writer = new ByteWriter(0);
    writer.#bytes = pooledBytes(capacity);
    return writer;
  }

  get length(): number {
    return this.#length;
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
    return this;
  }

  u16(value: number): this {
    this.#reserve(2);
    this.#bytes[this.#length++] = value >>> 8;
    this.#bytes[this.#length++] = value;
    return this;
  }

  u32(value: number): this {
    this.#reserve(4);
    putU32(this.#bytes, this.#length, value);
    this.#length += 4;
    return this;
  }

  /** An integer of 0..2^53-1 in eight bytes. */
  u64(value: number): this {
    assert(isCount(value), 'u64 out of range');
    this.#reserve(8);
    putU32(this.#bytes, this.#length, Math.floor(value / TWO_32));
    putU32(this.#bytes, this.#length + 4, value >>> 0);
    this.#length += 8;
    return this;
  }

  raw(bytes: Uint8Array): this {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
    return this;
  }

  /**
   * Appends `count` uninitialized bytes, and returns the writer's whole buffer. The caller must
   * fill those bytes before it uses the writer again.
   */
  extend(count: number): Uint8Array {
    this.#reserve(count);
    this.#length += count;
    return this.#bytes;
  }

  /** One length byte, then at most 255 bytes. */
  bytes8(bytes: Uint8Array): this {
    assert(bytes.length <= 0xff, 'bytes8 too long');
    return this.u8(bytes.length).raw(bytes);
  }

  /** Two length bytes, then at most 65,535 bytes. */
  bytes16(bytes: Uint8Array): this {
    assert(bytes.length <= 0xffff, 'bytes16 too long');
    return this.u16(bytes.length).raw(bytes);
  }

  /** Four length bytes, then the bytes. */
  bytes32(bytes: Uint8Array): this {
    return this.u32(bytes.length).raw(bytes);
  }

  /** Like `bytes32`, for bytes that may be in parts. */
  parts32(bytes: ByteParts): this {
    if (ArrayBuffer.isView(bytes)) return this.bytes32(bytes);
    this.u32(partsLength(bytes));
    for (const part of bytes) this.raw(part);
    return this;
  }

  /**
   * Overwrites four bytes that were written before, for example a length that is known only at the
   * end.
   */
  patchU32(offset: number, value: number): void {
    assert(offset + 4 <= this.#length, 'patch outside the written bytes');
    putU32(this.#bytes, offset, value);
  }

  /** The bytes written so far, valid until the next call on this writer. */
  view(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Returns the bytes, which the caller owns. The writer is empty afterwards. */
  finish(): Uint8Array {
    const isFull = this.#length > 0 && this.#length === this.#bytes.length;
    const bytes = isFull ? this.#bytes : this.view();
    this.#bytes = EMPTY;
    this.#length = 0;
    return bytes;
  }

  /** Discards what was written, and keeps the buffer. */
  clear(): this {
    this.#length = 0;
    return this;
  }

  /** Returns a copy of the bytes. The writer is empty afterwards and keeps its buffer. */
  finishCopy(): Uint8Array {
    const bytes = this.#bytes.slice(0, this.#length);
    this.#length = 0;
    return bytes;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#bytes.length) return;
    if (needed > 0x7fff_ffff) throw new InvariantError('writer over 2 GiB');
    const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2, CAPACITY_MIN));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }
}

/** Avoids `DataView`, because creating one costs more than the few fields of a message. */
function putU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}
