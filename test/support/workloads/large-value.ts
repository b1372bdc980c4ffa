/** Values of any size that are made from a seed, and compared without printing them. */
import { createHash } from 'node:crypto';

export const MIB = 1024 * 1024;

/** Pseudo-random bytes, so that they do not compress, and a part that is missing, doubled or moved is noticed. */
export function largeValue(bytes: number, seed = 0): Buffer<ArrayBuffer> {
  return createHash('shake256', { outputLength: bytes }).update(String(seed)).digest();
}

export function sumOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}
