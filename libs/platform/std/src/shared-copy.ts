/** From this length on, two fast copies take less time than one slow copy. */
const ALIGNED_COPY_BYTES_MIN = 512;

/**
 * `target.set(source, at)` for a source that may be shared memory, such as a memtable. V8 copies that
 * byte by byte unless both sides are aligned alike. So a long source is copied to such an offset
 * first, and then moved back by up to 7 bytes.
 */
export function copyFromShared(source: Uint8Array, target: Uint8Array, at: number): void {
  const { length } = source;
  const isSlow = length >= ALIGNED_COPY_BYTES_MIN && source.buffer instanceof SharedArrayBuffer;
  const shift = isSlow ? (source.byteOffset - target.byteOffset - at) & 7 : 0;
  if (shift === 0) return target.set(source, at);
  target.set(source.subarray(0, length - shift), at + shift);
  target.copyWithin(at, at + shift, at + length);
  for (let i = length - shift; i < length; i++) target[at + i] = source[i] as number;
}
