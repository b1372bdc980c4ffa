/**
 * Writes proto3 messages, omitting default values. The `entry…` methods write a value even if it is
 * the default. Nested messages are always written. Messages are written one at a time into a reused
 * scratch buffer; `finish` returns a copy, or the buffer itself if it has grown large.
 *
 * A nested message is preceded by its length, a varint whose size is known only afterwards. So the
 * writer leaves a gap of `prefixBytes`, writes the message, and moves it if the gap does not fit.
 */
import { isUtf8 } from 'node:buffer';
import { viewOf } from '../literal.ts';
import {
  BYTES,
  putNegative,
  putTimestamp,
  putVarint,
  TIME_BYTES_MAX,
  VARINT,
  VARINT_BYTES_MAX,
} from './proto-numbers.ts';

const SCRATCH_BYTES_INITIAL = 16 * 1024;
/**
 * A scratch buffer that has grown beyond this size is not reused. A page of a hundred keys with
 * their values fits.
 */
const SCRATCH_BYTES_MAX = 256 * 1024;
/**
 * `entryText` copies ASCII strings up to this length in a loop. The limit must stay below 128, so
 * that the length fits in one byte.
 */
const ASCII_LOOP_MAX = 64;
/** The wire type of a double. */
const FIXED64 = 1;
/** Room for two varints: a field's tag, and its value or length. */
const TAG_AND_NUMBER_BYTES = 2 * VARINT_BYTES_MAX;

export class ProtoWriter {
  #buffer = Buffer.allocUnsafeSlow(SCRATCH_BYTES_INITIAL);
  #view = viewOf(this.#buffer);
  #offset = 0;
  /**
   * The size in bytes that `entryMessage` leaves for a length prefix, estimated from earlier nested
   * messages. If the estimate is wrong, the message has to be moved.
   */
  #estimatedPrefixBytes = 1;

  get length(): number {
    return this.#offset;
  }

  /**
   * Lets the caller write up to `count` bytes directly into the returned view, starting at
   * `this.length`. The caller must then call `commit` with the offset at which its bytes end.
   */
  reserve(count: number): DataView {
    this.#ensureCapacity(count);
    return this.#view;
  }

  commit(end: number): this {
    this.#offset = end;
    return this;
  }

  /** An integer of 0..2^53-1. */
  uint(field: number, value: number): this {
    if (value === 0) return this;
    this.#ensureCapacity(TAG_AND_NUMBER_BYTES);
    this.#writeVarint(tagOf(field, VARINT));
    this.#writeVarint(value);
    return this;
  }

  /** Writes any safe integer, even 0. */
  entryInt(field: number, value: number): this {
    this.#ensureCapacity(TAG_AND_NUMBER_BYTES);
    this.#writeVarint(tagOf(field, VARINT));
    if (value >= 0) this.#writeVarint(value);
    else this.#offset = putNegative(this.#view, this.#offset, value);
    return this;
  }

  /** Any 64-bit integer. */
  bigInt(field: number, value: bigint): this {
    if (value === 0n) return this;
    this.#ensureCapacity(TAG_AND_NUMBER_BYTES);
    this.#writeVarint(tagOf(field, VARINT));
    let rest = BigInt.asUintN(64, value);
    for (; rest >= 0x80n; rest >>= 7n) this.#buffer[this.#offset++] = Number(rest & 0x7fn) | 0x80;
    this.#buffer[this.#offset++] = Number(rest);
    return this;
  }

  /** A packed list of integers of 0..2^53-1. */
  packed(field: number, values: readonly number[]): this {
    if (values.length === 0) return this;
    return this.message(field, () => {
      this.#ensureCapacity(VARINT_BYTES_MAX * values.length);
      for (const value of values) this.#writeVarint(value);
    });
  }

  /** Writes a double, even 0. */
  entryDouble(field: number, value: number): this {
    this.#ensureCapacity(TAG_AND_NUMBER_BYTES);
    this.#writeVarint(tagOf(field, FIXED64));
    this.#offset = this.#buffer.writeDoubleLE(value, this.#offset);
    return this;
  }

  packedDoubles(field: number, values: readonly number[]): this {
    if (values.length === 0) return this;
    this.#beginLengthDelimitedField(field, 8 * values.length);
    for (const value of values) this.#offset = this.#buffer.writeDoubleLE(value, this.#offset);
    return this;
  }

  bool(field: number, value: boolean): this {
    return this.uint(field, value ? 1 : 0);
  }

  text(field: number, value: string): this {
    return value === '' ? this : this.entryText(field, value);
  }

  bytes(field: number, value: Uint8Array): this {
    return value.length === 0 ? this : this.entryBytes(field, value);
  }

  /** A nested message, written whether or not it has fields. */
  message(field: number, write: (writer: this) => void): this {
    const start = this.open(field);
    write(this);
    return this.close(start);
  }

  /**
   * Begins a nested message, reserving `prefixBytes` bytes for its length prefix. Pass the result
   * and the same `prefixBytes` to `close`.
   */
  open(field: number, prefixBytes = 1): number {
    this.#ensureCapacity(TAG_AND_NUMBER_BYTES);
    this.#writeVarint(tagOf(field, BYTES));
    const start = this.#offset;
    this.#offset += prefixBytes;
    return start;
  }

  close(start: number, prefixBytes = 1): this {
    return this.#writeLengthPrefix(start, prefixBytes);
  }

  /** Returns the message, which the caller then owns, and empties the writer. */
  finish(): Buffer {
    const length = this.#offset;
    this.#offset = 0;
    const scratch = this.#buffer;
    if (scratch.length > SCRATCH_BYTES_MAX) {
      this.#buffer = Buffer.allocUnsafeSlow(SCRATCH_BYTES_INITIAL);
      this.#view = viewOf(this.#buffer);
      return scratch.subarray(0, length);
    }
    const message = Buffer.allocUnsafe(length);
    scratch.copy(message, 0, 0, length);
    return message;
  }

  /** Discards a partly written message after a failure. */
  clear(): this {
    this.#offset = 0;
    return this;
  }

  /** Writes a string, even an empty one. */
  entryText(field: number, value: string): this {
    const { length } = value;
    if (length > ASCII_LOOP_MAX) return this.entryBytes(field, Buffer.from(value, 'utf8'));
    this.#ensureCapacity(TAG_AND_NUMBER_BYTES + ASCII_LOOP_MAX);
    const start = this.#offset;
    this.#writeVarint(tagOf(field, BYTES));
    const bytes = this.#buffer;
    let at = this.#offset;
    bytes[at++] = length;
    for (let i = 0; i < length; i++) {
      const code = value.charCodeAt(i);
      // If the string is not ASCII after all, discard what was written, and encode it as UTF-8.
      if (code >= 0x80) {
        this.#offset = start;
        return this.entryBytes(field, Buffer.from(value, 'utf8'));
      }
      bytes[at++] = code;
    }
    this.#offset = at;
    return this;
  }

  /** Writes a bytes field, even an empty one. */
  entryBytes(field: number, value: Uint8Array): this {
    this.#beginLengthDelimitedField(field, value.length);
    this.#buffer.set(value, this.#offset);
    this.#offset += value.length;
    return this;
  }

  /**
   * Writes `bytes[from, to)` as a string field. Invalid UTF-8 is replaced, because a decoder would
   * otherwise refuse the whole message.
   */
  textFromBytes(field: number, bytes: Uint8Array, from: number, to: number): this {
    if (from === to) return this;
    const start = this.#offset;
    this.#beginLengthDelimitedField(field, to - from);
    const into = this.#buffer;
    let at = this.#offset;
    let combinedBits = 0;
    // For a few bytes, a loop copies faster than `subarray` and `set`. ORing the bytes together
    // shows whether all are ASCII.
    for (let i = from; i < to; i++) {
      const byte = bytes[i] as number;
      into[at++] = byte;
      combinedBits |= byte;
    }
    if (combinedBits < 0x80 || isUtf8(bytes.subarray(from, to))) {
      this.#offset = at;
      return this;
    }
    // The bytes are invalid, so discard the field and write it again. `toString` replaces the
    // invalid sequences.
    this.#offset = start;
    return this.text(field, Buffer.from(bytes.subarray(from, to)).toString());
  }

  entryBool(field: number, value: boolean): this {
    return this.entryInt(field, value ? 1 : 0);
  }

  /**
   * Writes a nested message by calling `write(this, message)`. Leaves `#estimatedPrefixBytes` bytes
   * for the length prefix, whereas the method `message()` always leaves one.
   */
  entryMessage<M>(field: number, write: (writer: this, message: M) => void, message: M): this {
    const prefixBytes = this.#estimatedPrefixBytes;
    const start = this.open(field, prefixBytes);
    write(this, message);
    return this.close(start, prefixBytes);
  }

  /** Writes milliseconds since 1970 (any safe integer) as a google.protobuf.Timestamp. */
  entryTime(field: number, time: number): this {
    const view = this.reserve(VARINT_BYTES_MAX + TIME_BYTES_MAX);
    const afterTag = putVarint(view, this.#offset, tagOf(field, BYTES));
    return this.commit(putTimestamp(view, afterTag, time));
  }

  /**
   * Writes a `map<string, string>`. Each pair is a nested message, with the key in field 1 and the
   * value in field 2.
   */
  entryTexts(field: number, texts: Readonly<Record<string, string | null | undefined>>): this {
    for (const name in texts) {
      if (!Object.hasOwn(texts, name)) continue;
      const start = this.open(field);
      this.entryText(1, name)
        .entryText(2, texts[name] ?? '')
        .close(start);
    }
    return this;
  }

  /**
   * Writes only the tag and length of a bytes field. The caller appends the content to the result
   * of `finish`.
   */
  bytesHeader(field: number, length: number): this {
    this.#ensureCapacity(TAG_AND_NUMBER_BYTES);
    this.#writeVarint(tagOf(field, BYTES));
    this.#writeVarint(length);
    return this;
  }

  /**
   * Writes the length of a message at `start`, where `prefixBytes` bytes were left for it. If the
   * length takes a different number of bytes, moves the message, and updates the estimate for
   * `entryMessage`.
   */
  #writeLengthPrefix(start: number, prefixBytes: number): this {
    const length = this.#offset - start - prefixBytes;
    const needed = varintBytes(length);
    if (needed !== prefixBytes) {
      this.#ensureCapacity(VARINT_BYTES_MAX);
      this.#buffer.copyWithin(start + needed, start + prefixBytes, this.#offset);
      this.#estimatedPrefixBytes = needed;
    }
    // `putVarint` cannot be used here: it stores four bytes at once, and would overwrite the start
    // of the message.
    const bytes = this.#buffer;
    let at = start;
    let rest = length;
    for (; rest >= 0x80; rest >>>= 7) bytes[at++] = rest | 0x80;
    bytes[at] = rest;
    this.#offset = at + 1 + length;
    return this;
  }

  /** Writes the tag and length of a field, and reserves at least `length` bytes for its content. */
  #beginLengthDelimitedField(field: number, length: number): void {
    this.#ensureCapacity(TAG_AND_NUMBER_BYTES + length);
    const view = this.#view;
    const afterTag = putVarint(view, this.#offset, tagOf(field, BYTES));
    this.#offset = putVarint(view, afterTag, length);
  }

  #writeVarint(value: number): void {
    this.#offset = putVarint(this.#view, this.#offset, value);
  }

  /** Grows the buffer, if needed, so that `count` more bytes fit. */
  #ensureCapacity(count: number): void {
    const needed = this.#offset + count;
    if (needed <= this.#buffer.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#buffer.length * 2));
    this.#buffer.copy(grown, 0, 0, this.#offset);
    this.#buffer = grown;
    this.#view = viewOf(grown);
  }
}

/** The number with which every field begins. */
function tagOf(field: number, wireType: number): number {
  return (field << 3) | wireType;
}

function varintBytes(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  let count = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) count++;
  return count;
}
