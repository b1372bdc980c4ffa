/**
 * XXH32 (xxHash specification 0.1.1): a fast 32-bit hash for chains and Bloom filters. Not a MAC.
 */

const P1 = 0x9e37_79b1;
const P2 = 0x85eb_ca77;
const P3 = 0xc2b2_ae3d;
const P4 = 0x27d4_eb2f;
const P5 = 0x1656_67b1;
const STRIPE_BYTES = 16;
// `Math.imul` is cached, because in a `vm` context, the lookup of a global costs far more than the
// multiplication.
const { imul } = Math;

function rotate(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}

function word(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24)
  );
}

function round(lane: number, input: number): number {
  return imul(rotate((lane + imul(input, P2)) | 0, 13), P1);
}

/** Unsigned hash of the first `length` bytes, with a 32-bit seed. */
export function xxh32(bytes: Uint8Array, seed = 0, length = bytes.length): number {
  let at = 0;
  let hash: number;
  if (length >= STRIPE_BYTES) {
    let a = (seed + P1 + P2) | 0;
    let b = (seed + P2) | 0;
    let c = seed | 0;
    let d = (seed - P1) | 0;
    for (; at <= length - 16; at += 16) {
      a = round(a, word(bytes, at));
      b = round(b, word(bytes, at + 4));
      c = round(c, word(bytes, at + 8));
      d = round(d, word(bytes, at + 12));
    }
    hash = (rotate(a, 1) + rotate(b, 7) + rotate(c, 12) + rotate(d, 18)) | 0;
  } else {
    hash = (seed + P5) | 0;
  }
  hash = (hash + length) | 0;
  for (; at <= length - 4; at += 4) {
    hash = imul(rotate((hash + imul(word(bytes, at), P3)) | 0, 17), P4);
  }
  for (; at < length; at++) {
    hash = imul(rotate((hash + imul(bytes[at] as number, P5)) | 0, 11), P1);
  }
  hash = imul(hash ^ (hash >>> 15), P2);
  hash = imul(hash ^ (hash >>> 13), P3);
  return (hash ^ (hash >>> 16)) >>> 0;
}
