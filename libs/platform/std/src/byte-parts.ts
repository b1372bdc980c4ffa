/**
 * A byte string in consecutive parts. An encoder returns these so that a large body is not copied
 * behind each header that it gets. The parts are joined once, where the bytes leave the thread.
 */
import { pooledBytes } from './byte-pool.ts';

export type ByteParts = Uint8Array | readonly Uint8Array[];

export function partsOf(bytes: ByteParts): readonly Uint8Array[] {
  return ArrayBuffer.isView(bytes) ? [bytes] : bytes;
}

export function partsLength(bytes: ByteParts): number {
  if (ArrayBuffer.isView(bytes)) return bytes.length;
  let length = 0;
  for (const part of bytes) length += part.length;
  return length;
}

/** Copies only if there are several parts. The result may be pooled (`pooledBytes`). */
export function joinParts(bytes: ByteParts): Uint8Array {
  if (ArrayBuffer.isView(bytes)) return bytes;
  const joined = pooledBytes(partsLength(bytes));
  let at = 0;
  for (const part of bytes) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}
