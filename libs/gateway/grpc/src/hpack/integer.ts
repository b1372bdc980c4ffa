/**
 * Integers of HPACK (RFC 7541, section 5.1): a prefix of 1 to 8 bits, then seven bits per octet.
 *
 * The prefix is the low bits of the first octet, and holds a small value directly. A prefix of all
 * ones means that the remainder follows, lowest bits first. The top bit of each further octet says
 * whether another follows. With a 5-bit prefix, 1337 = 31 + 26 + 10 × 128 is 31, 0x80 | 26, 10.
 *
 * No number here needs to be larger than 2^28. Larger values and longer encodings are refused, so
 * that no sum can overflow.
 */
import { BlockEndsError, HpackError } from './hpack-error.ts';

/** Allows four octets after the prefix, which hold 28 bits. */
const SHIFT_MAX = 21;

export class IntegerReader {
  /** The second result of `read`: the offset after the integer. */
  at = 0;

  /** Reads the integer at `start`, whose prefix has `bits` bits. */
  read(bytes: Uint8Array, start: number, end: number, bits: number): number {
    if (start >= end) throw new BlockEndsError('a header block ends within an integer');
    const prefixMax = (1 << bits) - 1;
    const prefix = (bytes[start] as number) & prefixMax;
    if (prefix < prefixMax) {
      this.at = start + 1;
      return prefix;
    }
    return this.#readContinuation(bytes, start + 1, end, prefixMax);
  }

  #readContinuation(bytes: Uint8Array, from: number, end: number, prefixMax: number): number {
    let value = prefixMax;
    let at = from;
    for (let shift = 0; at < end; shift += 7) {
      if (shift > SHIFT_MAX) throw new HpackError('an integer of a header block is too large');
      const octet = bytes[at++] as number;
      value += (octet & 0x7f) << shift;
      if (octet < 0x80) {
        this.at = at;
        return value;
      }
    }
    throw new BlockEndsError('a header block ends within an integer');
  }
}

/** Appends `value`, with `pattern` in the bits above the prefix. */
export function writeInteger(into: number[], value: number, bits: number, pattern: number): void {
  const prefixMax = (1 << bits) - 1;
  if (value < prefixMax) {
    into.push(pattern | value);
    return;
  }
  into.push(pattern | prefixMax);
  let rest = value - prefixMax;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) into.push((rest & 0x7f) | 0x80);
  into.push(rest);
}
