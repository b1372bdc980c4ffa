/** Streams of parts, as tests write them. */

export async function* partsOf(
  bytes: Uint8Array,
  partBytes = Math.max(1, bytes.length),
): AsyncGenerator<Uint8Array, void, undefined> {
  for (let at = 0; at < bytes.length; at += partBytes) yield bytes.subarray(at, at + partBytes);
}
