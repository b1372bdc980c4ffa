/** Compares `bytes[start, start + length)` with `key`. Comparing in place needs no view object. */
export function compareSlice(
  bytes: Uint8Array,
  start: number,
  length: number,
  key: Uint8Array,
): number {
  const common = Math.min(length, key.length);
  for (let i = 0; i < common; i++) {
    const difference = (bytes[start + i] as number) - (key[i] as number);
    if (difference !== 0) return difference;
  }
  return length - key.length;
}
