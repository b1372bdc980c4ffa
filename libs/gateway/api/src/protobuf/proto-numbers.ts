/**
 * Writes varints and times in protobuf's encoding, into space that the caller has reserved. Each
 * `put…` function returns the end offset. Non-negative varints are stored four bytes at a time, so
 * up to three bytes after that offset may be overwritten. The `…_BYTES_MAX` sizes allow for this.
 *
 * A varint holds 7 bits in each byte, the lowest bits first. The top bit of a byte, the
 * continuation bit, says that another byte follows. For example, 300 (0x12c) is `ac 02`.
 */

// Protobuf's wire types. A field begins with a tag: its number, then three bits of wire type.
export const VARINT = 0;
export const BYTES = 2;
export const VARINT_BYTES_MAX = 10;
/** A length byte, then two fields, each with a tag byte and a varint. */
export const TIME_BYTES_MAX = 1 + 2 * (1 + VARINT_BYTES_MAX);

const TWO_28 = 0x1000_0000;
const CONTINUATION_BITS = 0x8080_8080 | 0;
const SECONDS_TAG = (1 << 3) | VARINT;
const NANOS_TAG = (2 << 3) | VARINT;

/**
 * Writes an integer from 0 to 2^53-1. From 2^28 on, that takes two stores: the low 28 bits, then
 * the rest.
 */
export function putVarint(view: DataView, at: number, value: number): number {
  if (value < TWO_28) return putVarint28(view, at, value | 0);
  view.setInt32(at, spreadSevenBitGroups(value | 0) | CONTINUATION_BITS, true);
  return putVarint28(view, at + 4, (value / TWO_28) | 0);
}

/** Writes a negative integer as 64-bit two's complement. */
export function putNegative(view: DataView, offset: number, value: number): number {
  let at = offset;
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest >= 0x80n; rest >>= 7n) view.setUint8(at++, Number(rest & 0x7fn) | 0x80);
  view.setUint8(at, Number(rest));
  return at + 1;
}

/**
 * Writes a length-prefixed `google.protobuf.Timestamp`: field 1 is the seconds, and field 2 the
 * nanoseconds. The length byte at `start` is filled in last. `time` is milliseconds since 1970, and
 * may be any integer within 2^53-1 of 0.
 */
export function putTimestamp(view: DataView, start: number, time: number): number {
  let seconds = Math.floor(time / 1_000);
  // Far from 1970, the floating-point division may round up to the next second.
  if (seconds * 1_000 > time) seconds--;
  const nanos = ((time - seconds * 1_000) * 1_000_000) | 0;
  let at = start + 1;
  if (seconds !== 0) {
    view.setUint8(at, SECONDS_TAG);
    at = seconds > 0 ? putVarint(view, at + 1, seconds) : putNegative(view, at + 1, seconds);
  }
  if (nanos !== 0) {
    view.setUint8(at, NANOS_TAG);
    at = putVarint(view, at + 1, nanos);
  }
  view.setUint8(start, at - start - 1);
  return at;
}

/** Writes an integer below 2^28 with a single 32-bit store. */
function putVarint28(view: DataView, at: number, value: number): number {
  // `| 1` gives the value 0 a length of one byte.
  const significantBits = 32 - Math.clz32(value | 1);
  // Each byte holds 7 bits. Adding 6 rounds the division up.
  const length = ((significantBits + 6) / 7) | 0;
  // One bit for each byte except the last: 0, 0x80, 0x8080 or 0x80_8080 for a length of 1 to 4.
  const continuationBits = 0x80_8080 >> (32 - 8 * length);
  view.setInt32(at, spreadSevenBitGroups(value) | continuationBits, true);
  return at + length;
}

/**
 * Spreads the lowest 28 bits over four bytes, seven bits each:
 *
 *   value    ....dddd dddccccc ccbbbbbb baaaaaaa
 *   halves   00dddddd dccccccc 00bbbbbb baaaaaaa
 *   result   0ddddddd 0ccccccc 0bbbbbbb 0aaaaaaa
 */
function spreadSevenBitGroups(value: number): number {
  const halves = (value & 0x3fff) | ((value & 0xfff_c000) << 2);
  return (halves & 0x007f_007f) | ((halves & 0x3f80_3f80) << 1);
}
