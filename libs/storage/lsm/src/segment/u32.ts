/**
 * Reads and writes big-endian 32-bit integers in a block. Avoids `DataView`, because creating one
 * costs more than processing the whole entry.
 */

/** Returns the offset after the integer. */
export function putU32(into: Uint8Array, at: number, value: number): number {
  into[at] = value >>> 24;
  into[at + 1] = value >>> 16;
  into[at + 2] = value >>> 8;
  into[at + 3] = value;
  return at + 4;
}

/** The caller has checked the bounds. */
export function u32At(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16);
  return (high | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0;
}
