/**
 * Small buffers for messages, cut from a shared slab. A separate `ArrayBuffer` per message costs a
 * native allocation and work for the garbage collector, which is more than encoding a small
 * message.
 *
 * A slab is never reused: it is freed with its last view. So a view keeps the whole slab alive, and
 * its `buffer` must not be transferred to another thread. Long-lived data should get its own
 * buffer.
 */
const SLAB_BYTES = 32 * 1024;
const POOLED_BYTES_MAX = 4 * 1024;

let slab = new ArrayBuffer(0);
let freeBytes = 0;

/** Returns a zero-filled buffer. */
export function pooledBytes(length: number): Uint8Array {
  if (length > POOLED_BYTES_MAX) return new Uint8Array(length);
  if (length > freeBytes) {
    slab = new ArrayBuffer(SLAB_BYTES);
    freeBytes = SLAB_BYTES;
  }
  freeBytes -= length;
  // The slab is used from its end, so `freeBytes` is also the offset of the new buffer.
  return new Uint8Array(slab, freeBytes, length);
}

export function pooledCopy(bytes: Uint8Array): Uint8Array {
  const copy = pooledBytes(bytes.length);
  copy.set(bytes);
  return copy;
}
