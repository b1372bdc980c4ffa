/**
 * Reads the fields of a protobuf message in order (protobuf encoding, proto3). Bounds-checked and
 * strict: malformed input, including invalid UTF-8, throws `DecodeError`. The caller uses `skip`
 * for unknown fields, and `matchOrSkip` for known ones, whose wire type may be wrong.
 *
 * 64-bit integers are read as JavaScript numbers: exact up to 2^53, and rounded above that. Only
 * `bigInt64` is always exact.
 */
import { isUtf8 } from 'node:buffer';
import { DecodeError } from '@kvstore/std';

export const WireType = {
  varint: 0,
  fixed64: 1,
  bytes: 2,
  startGroup: 3,
  endGroup: 4,
  fixed32: 5,
} as const;

const VARINT_BYTES_MAX = 10;
const TAG_BYTES_MAX = 5;
const GROUP_DEPTH_MAX = 32;
const VARINT_BASE = 128;
const TAG_MAX = 0xffff_ffff;

export class ProtoReader {
  readonly #bytes: Buffer;
  #offset: number;
  readonly #end: number;
  #fieldNumber = 0;
  #wireType = 0;

  /** The message is `bytes[start, end)`. */
  constructor(bytes: Buffer, start = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#offset = start;
    this.#end = end;
  }

  get done(): boolean {
    return this.#offset === this.#end;
  }

  get wireType(): number {
    return this.#wireType;
  }

  /** The number of the next field, or 0 at the end. */
  nextField(): number {
    if (this.#offset === this.#end) return 0;
    const start = this.#offset;
    const tag = this.uint64();
    if (tag > TAG_MAX || this.#offset - start > TAG_BYTES_MAX)
      throw new DecodeError('a field number is too large');
    // A tag is the field number, followed by three bits for the wire type.
    this.#fieldNumber = tag >>> 3;
    this.#wireType = tag & 7;
    if (this.#fieldNumber === 0) throw new DecodeError('a field has the number 0');
    return this.#fieldNumber;
  }

  /** Whether the value has this wire type; if not, it is skipped. */
  matchOrSkip(wireType: number): boolean {
    if (this.#wireType === wireType) return true;
    this.skip();
    return false;
  }

  /** Reads a varint: seven bits per byte, lowest first. A set top bit means that more follow. */
  uint64(): number {
    const bytes = this.#bytes;
    let value = 0;
    let scale = 1;
    for (let count = 0; count < VARINT_BYTES_MAX; count++) {
      if (this.#offset >= this.#end) throw new DecodeError('a number is truncated');
      const byte = bytes[this.#offset++] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
      scale *= VARINT_BASE;
    }
    throw new DecodeError('a varint is too long');
  }

  /**
   * Reads a two's complement integer. The sign is bit 63, the lowest bit of the varint's tenth
   * byte. Negative values are exact down to -2^53.
   */
  int64(): number {
    const start = this.#offset;
    const value = this.uint64();
    const last = this.#offset - 1;
    const hasTenBytes = this.#offset - start === VARINT_BYTES_MAX;
    const isNegative = hasTenBytes && ((this.#bytes[last] as number) & 1) === 1;
    if (!isNegative) return value;
    // The number is negative. Its unsigned form is near 2^64, where a double loses precision. So
    // read the inverted bits, which give its distance below -1. For example, -3 is …11101, which
    // inverts to 2.
    let distance = 0;
    let scale = 1;
    for (let at = start; at < last; at++) {
      distance += (~(this.#bytes[at] as number) & 0x7f) * scale;
      scale *= VARINT_BASE;
    }
    return -1 - distance;
  }

  /** Reads a two's complement integer without rounding. */
  bigInt64(): bigint {
    const start = this.#offset;
    const rounded = this.uint64();
    if (rounded <= Number.MAX_SAFE_INTEGER) return BigInt(rounded);
    let value = 0n;
    for (let at = this.#offset - 1; at >= start; at--)
      value = (value << 7n) | BigInt((this.#bytes[at] as number) & 0x7f);
    return BigInt.asIntN(64, value);
  }

  double(): number {
    this.#skipBytes(8);
    return this.#bytes.readDoubleLE(this.#offset - 8);
  }

  bool(): boolean {
    const start = this.#offset;
    const value = this.uint64();
    const hasTenBytes = this.#offset - start === VARINT_BYTES_MAX;
    // Reject a varint of more than 64 bits: nine bytes hold 63, so the tenth may only be 0 or 1.
    // Other decoders drop the extra bits, and could read false where this one would read true.
    if (hasTenBytes && (this.#bytes[this.#offset - 1] as number) > 1)
      throw new DecodeError('a number has more than 64 bits');
    return value !== 0;
  }

  /** Returns a view of the input, not a copy. */
  bytes(): Buffer {
    const start = this.#skipDelimited();
    return this.#bytes.subarray(start, this.#offset);
  }

  text(): string {
    const start = this.#skipDelimited();
    const isAscii = this.#checkUtf8AndDetectAscii(start);
    const encoding = isAscii ? 'latin1' : 'utf8';
    return start === this.#offset ? '' : this.#bytes.toString(encoding, start, this.#offset);
  }

  /** Returns the validated UTF-8 bytes of a string, as a view of the input. */
  utf8(): Buffer {
    const start = this.#skipDelimited();
    this.#checkUtf8AndDetectAscii(start);
    return this.#bytes.subarray(start, this.#offset);
  }

  /** A nested message. */
  message(): ProtoReader {
    const start = this.#skipDelimited();
    return new ProtoReader(this.#bytes, start, this.#offset);
  }

  /** Advances past a length-delimited value, and returns its start offset. */
  #skipDelimited(): number {
    const length = this.uint64();
    const start = this.#offset;
    if (length > this.#end - start) throw new DecodeError('a length exceeds the message');
    this.#offset = start + length;
    return start;
  }

  /** Checks that the value just read is UTF-8. Returns true if it is also known to be ASCII. */
  #checkUtf8AndDetectAscii(start: number): boolean {
    if (isShortAscii(this.#bytes, start, this.#offset)) return true;
    if (isUtf8(this.#bytes.subarray(start, this.#offset))) return false;
    throw new DecodeError('a string is not UTF-8');
  }

  /** Skips the value of the current field. `depth` is the number of enclosing groups. */
  skip(depth = 0): void {
    switch (this.#wireType) {
      case WireType.varint:
        this.uint64();
        return;
      case WireType.fixed64:
        return this.#skipBytes(8);
      case WireType.bytes:
        this.#skipDelimited();
        return;
      case WireType.startGroup:
        return this.#skipGroup(this.#fieldNumber, depth + 1);
      case WireType.fixed32:
        return this.#skipBytes(4);
      default:
        throw new DecodeError('a field has an unknown wire type');
    }
  }

  #skipBytes(count: number): void {
    if (count > this.#end - this.#offset) throw new DecodeError('a value is truncated');
    this.#offset += count;
  }

  /** A group is proto2's form of a nested message: fields between a start tag and an end tag. */
  #skipGroup(field: number, depth: number): void {
    if (depth > GROUP_DEPTH_MAX) throw new DecodeError('groups are nested too deep');
    for (;;) {
      const next = this.nextField();
      if (next === 0) throw new DecodeError('a group is not terminated');
      if (this.#wireType !== WireType.endGroup) this.skip(depth);
      else if (next === field) return;
      else throw new DecodeError('a group has a mismatched end tag');
    }
  }
}

const ASCII_LOOP_MAX = 64;

/**
 * Returns false for long values without scanning them, because the native check is faster there.
 */
function isShortAscii(bytes: Buffer, start: number, end: number): boolean {
  if (end - start > ASCII_LOOP_MAX) return false;
  for (let at = start; at < end; at++) if ((bytes[at] as number) >= 0x80) return false;
  return true;
}
