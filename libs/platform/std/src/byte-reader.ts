/**
 * Reads what `ByteWriter` writes. A reader never reads outside its bytes: it throws `DecodeError`.
 */
import { DecodeError, plainBytes } from './bytes.ts';
import { decodeName } from './utf8.ts';

const TWO_32 = 0x1_0000_0000;

/** Reads a layout from front to back. `raw` and `bytesN` return views, not copies. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #offset = 0;
  readonly #end: number;

  constructor(bytes: Uint8Array) {
    this.#bytes = plainBytes(bytes);
    this.#end = bytes.length;
  }

  get offset(): number {
    return this.#offset;
  }

  get remaining(): number {
    return this.#end - this.#offset;
  }

  u8(): number {
    return this.#bytes[this.#take(1)] as number;
  }

  u16(): number {
    return u16At(this.#bytes, this.#take(2));
  }

  u32(): number {
    return u32At(this.#bytes, this.#take(4));
  }

  u64(): number {
    const at = this.#take(8);
    const high = u32At(this.#bytes, at);
    if (high > 0x1f_ffff) throw new DecodeError('integer above 2^53-1');
    return high * TWO_32 + u32At(this.#bytes, at + 4);
  }

  /** One byte, 0 or 1. */
  flag(): boolean {
    const value = this.u8();
    if (value > 1) throw new DecodeError('not a flag');
    return value === 1;
  }

  raw(length: number): Uint8Array {
    const at = this.#take(length);
    return this.#bytes.subarray(at, at + length);
  }

  bytes8(): Uint8Array {
    return this.raw(this.u8());
  }

  bytes16(): Uint8Array {
    return this.raw(this.u16());
  }

  bytes32(): Uint8Array {
    return this.raw(this.u32());
  }

  /** Reads one length byte, then UTF-8. Optimized for names that recur often. */
  name8(): string {
    const length = this.u8();
    return decodeName(this.#bytes, this.#take(length), length);
  }

  /** Reads these bytes if they come next. Returns whether they did. */
  skipIfNext(expected: Uint8Array): boolean {
    if (expected.length > this.#end - this.#offset) return false;
    // Compare backwards, because names such as `node-1` differ at their end.
    for (let i = expected.length - 1; i >= 0; i--) {
      if (this.#bytes[this.#offset + i] !== expected[i]) return false;
    }
    this.#offset += expected.length;
    return true;
  }

  /** Reads `count` items. Nothing is allocated in advance, so a wrong count does no harm. */
  list<Item>(count: number, read: (reader: ByteReader) => Item): Item[] {
    const items: Item[] = [];
    for (let i = 0; i < count; i++) items.push(read(this));
    return items;
  }

  /** Returns a view of the unread bytes without consuming them. */
  rest(): Uint8Array {
    return this.#bytes.subarray(this.#offset, this.#end);
  }

  /** A view of everything that was read since `offset`. */
  bytesSince(offset: number): Uint8Array {
    return this.#bytes.subarray(offset, this.#offset);
  }

  /** Throws `DecodeError` if bytes are left. */
  end(): void {
    if (this.remaining !== 0) throw new DecodeError(`${this.remaining} trailing bytes`);
  }

  #take(count: number): number {
    const at = this.#offset;
    if (count > this.#end - at) throw new DecodeError('truncated');
    this.#offset = at + count;
    return at;
  }
}

function u16At(bytes: Uint8Array, at: number): number {
  return ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
}

function u32At(bytes: Uint8Array, at: number): number {
  return ((u16At(bytes, at) << 16) | u16At(bytes, at + 2)) >>> 0;
}
