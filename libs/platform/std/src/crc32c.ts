/**
 * CRC-32C (Castagnoli, RFC 3720 B.4), reflected. Detects every burst up to 32 bits: bit rot, torn
 * and misdirected writes.
 */
import { crc32cModule, DATA_AT, DATA_BYTES } from './crc32c-module.ts';

const POLYNOMIAL = 0x82f6_3b78;
/** Below this size the WebAssembly module is slower, because the bytes must be copied into its memory. */
const MODULE_BYTES_MIN = 64;

const table = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
  return crc;
});
const { memory, run } = crc32cModule(table);
const data = new Uint8Array(memory.buffer, DATA_AT);

/** CRC-32C of `bytes`, unsigned. Pass an earlier result as `seed` to continue over more bytes. */
export function crc32c(bytes: Uint8Array, seed = 0): number {
  const { length } = bytes;
  let crc = ~seed;
  if (length < MODULE_BYTES_MIN) {
    for (let i = 0; i < length; i++) {
      crc = (table[(crc ^ (bytes[i] as number)) & 0xff] as number) ^ (crc >>> 8);
    }
    return ~crc >>> 0;
  }
  for (let at = 0; at < length; at += DATA_BYTES) {
    const part = length <= DATA_BYTES ? bytes : bytes.subarray(at, at + DATA_BYTES);
    data.set(part);
    crc = run(DATA_AT, DATA_AT + part.length, crc);
  }
  return ~crc >>> 0;
}
