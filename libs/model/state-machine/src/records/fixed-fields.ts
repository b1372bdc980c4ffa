/**
 * Writes and reads fields at fixed offsets of a buffer whose size is known in advance. This takes
 * one allocation per key or record and no reader or writer object, which matters for puts.
 *
 * Integers are unsigned and big-endian, in four or eight bytes, and at most 2^53-1. Text is UTF-8;
 * ASCII text, the usual case, is copied character by character. Writers do not check bounds: the
 * caller has computed the size.
 */
import { DecodeError, encodeUtf8 } from '@kvstore/std';

const TWO_32 = 0x1_0000_0000;

export function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

/** Throws `DecodeError` if the bytes are too short. */
export function readU32(bytes: Uint8Array, at: number): number {
  if (at + 4 > bytes.length) throw new DecodeError('truncated');
  return int32At(bytes, at) >>> 0;
}

function int32At(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16);
  return high | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number);
}

export function writeU64(bytes: Uint8Array, at: number, value: number): void {
  writeU32(bytes, at, Math.floor(value / TWO_32));
  writeU32(bytes, at + 4, value >>> 0);
}

/** An integer in eight bytes of its own, for example as an id in the expiry index. */
export function u64Bytes(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  writeU64(bytes, 0, value);
  return bytes;
}

/** Throws `DecodeError` above 2^53-1, or if the bytes are too short. */
export function readU64(bytes: Uint8Array, at: number): number {
  const high = readU32(bytes, at);
  if (high > 0x1f_ffff) throw new DecodeError('integer above 2^53-1');
  const low = readU32(bytes, at + 4);
  return high === 0 ? low : high * TWO_32 + low;
}

/** Length of `text` in UTF-8. A lone surrogate counts as U+FFFD, which replaces it in the encoding. */
export function utf8Length(text: string): number {
  // Start with one byte per UTF-16 code unit, and add the extra bytes. A surrogate pair is two
  // units and four bytes, so it adds two, like a three-byte character.
  let length = text.length;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) continue;
    if (unit < 0x800) length += 1;
    else {
      length += 2;
      if (isSurrogatePair(unit, text.charCodeAt(i + 1))) i += 1;
    }
  }
  return length;
}

function isSurrogatePair(unit: number, next: number): boolean {
  return unit >= 0xd800 && unit < 0xdc00 && next >= 0xdc00 && next < 0xe000;
}

/** Writes `text`, whose `utf8Length` is `length`, and returns the offset after it. */
export function writeUtf8(bytes: Uint8Array, at: number, text: string, length: number): number {
  // The two lengths are equal only for ASCII text.
  if (length !== text.length) bytes.set(encodeUtf8(text), at);
  else for (let i = 0; i < length; i++) bytes[at + i] = text.charCodeAt(i);
  return at + length;
}
