/**
 * CRC-32C (Castagnoli, RFC 3720 B.4), reflected. Detects every burst up to 32 bits: bit rot, torn
 * and misdirected writes.
 */
import { crc32c as nativeCrc32c } from '@node-rs/crc32';

const POLYNOMIAL = 0x82f6_3b78;
/** Below this size, the call into the addon costs more than the loop. */
const NATIVE_BYTES_MIN = 64;

const table = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
  return crc;
});

/** CRC-32C of `bytes`, unsigned. Pass an earlier result as `seed` to continue over more bytes. */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  const { length } = bytes;
  if (length >= NATIVE_BYTES_MIN) return nativeCrc32c(bytes, seed >>> 0);
  let crc = ~seed;
  for (let i = 0; i < length; i++) {
    crc = (table[(crc ^ (bytes[i] as number)) & 0xff] as number) ^ (crc >>> 8);
  }
  return ~crc >>> 0;
}
