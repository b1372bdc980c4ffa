/** Prefixes of keys, as bounds of a range. */

/** The smallest key above all keys with this prefix. Undefined if there is none. */
export function prefixEnd(key: Uint8Array, prefixLength: number): Uint8Array | undefined {
  let length = prefixLength;
  while (length > 0 && key[length - 1] === 0xff) length--;
  if (length === 0) return undefined;
  // Copy in a loop. `slice` would not copy a Buffer, and `subarray` makes V8 move a short array off
  // its heap, which is slow.
  const end = new Uint8Array(length);
  for (let i = 0; i < length; i++) end[i] = key[i] as number;
  end[length - 1] = (end[length - 1] as number) + 1;
  return end;
}

export function sharesPrefix(a: Uint8Array, b: Uint8Array, prefixLength: number): boolean {
  if (a.length < prefixLength || b.length < prefixLength) return false;
  for (let i = 0; i < prefixLength; i++) if (a[i] !== b[i]) return false;
  return true;
}
