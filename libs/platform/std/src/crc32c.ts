/**
 * CRC-32C (Castagnoli, RFC 3720 B.4), reflected. Detects every burst up to 32 bits: bit rot, torn
 * and misdirected writes.
 */
import * as zlib from 'node:zlib';

/** CRC-32C of `bytes`, unsigned. Pass an earlier result as `seed` to continue over more bytes. */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  return zlib.crc32c(bytes, seed >>> 0);
}
