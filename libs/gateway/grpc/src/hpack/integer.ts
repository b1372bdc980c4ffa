/**
 * Integers of HPACK (RFC 7541, section 5.1): a prefix of 1 to 8 bits, then seven bits per octet.
 *
 * No number here needs to be larger than 2^28. Larger values and longer encodings are refused, so
 * that no sum can overflow.
 */
import { BlockEndsError, HpackError } from './hpack-error.ts';

/** Allows four octets after the prefix, which hold 28 bits. */
const SHIFT_MAX = 21;

/** Reads integers from one block. `at` is the position after the last one. */
export class IntegerReader {
  at = 0;

  /** `at` must be the octet with the prefix, which has `bits` bits. */
  read(bytes: Uint8Array, at: number, end: number, bits: number): number {
    if (at >= end) throw new BlockEndsError('a header block ends within an integer');
    const prefixMax = (1 << bits) - 1;
    const prefix = (bytes[at] as number) & prefixMax;
    if (prefix < prefixMax) {
      this.at = at + 1;
      return prefix;
    }
    return this.#readContinuation(bytes, at + 1, end, prefixMax);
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
