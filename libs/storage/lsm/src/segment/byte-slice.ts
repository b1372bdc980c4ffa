/**
 * Compares `bytes[start, start + length)` with `key`, from its offset `keyStart` on. Comparing in
 * place needs no view object.
 */
export function compareSlice(
  bytes: Uint8Array,
  start: number,
  length: number,
  key: Uint8Array,
  keyStart = 0,
): number {
  const keyLength = Math.max(0, key.length - keyStart);
  const common = Math.min(length, keyLength);
  for (let i = 0; i < common; i++) {
    const difference = (bytes[start + i] as number) - (key[keyStart + i] as number);
    if (difference !== 0) return difference;
  }
  return length - keyLength;
}
