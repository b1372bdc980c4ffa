/**
 * The MAC of frames: HMAC-SHA-256 (RFC 2104, FIPS 180-4), truncated to 128 bits.
 *
 * Small frames are hashed in JavaScript, because `createHmac` makes a stream, a native context and
 * a buffer for each, which costs several times as much as the hash. Here the two blocks that HMAC
 * derives from the key (the inner and outer pad) are hashed only once, and nothing is allocated for
 * a small frame. Large frames do use `createHmac`. No branch and no memory access depends on the
 * key or the MAC.
 */
import { createHash, createHmac, createSecretKey, type KeyObject } from 'node:crypto';
import { assert } from '@kvstore/std';

export const MAC_BYTES = 16;
/** Above this size, OpenSSL's faster hash makes up for its setup. */
const NATIVE_BYTES_MIN = 2_048;
const BLOCK_BYTES = 64;
const DIGEST_BYTES = 32;

/** The constants of SHA-256 are the fractional bits of the roots of the first 64 primes. */
const PRIMES: number[] = [];
for (let n = 2; PRIMES.length < 64; n++) if (PRIMES.every((prime) => n % prime > 0)) PRIMES.push(n);
const fractionBits = (root: number): number => (root % 1) * 2 ** 32;
const INITIAL_STATE = Int32Array.from(PRIMES.slice(0, 8), (prime) =>
  fractionBits(Math.sqrt(prime)),
);
const ROUND_CONSTANTS = Int32Array.from(PRIMES, (prime) => fractionBits(Math.cbrt(prime)));

/**
 * The running SHA-256 state. Like `words` and `result`, this is a scratch buffer that all instances
 * share.
 */
const state = new Int32Array(8);
/** The SHA-256 message schedule. The first 16 words hold the current block. */
const words = new Int32Array(64);
const result = new Uint8Array(MAC_BYTES);

export class FrameMac {
  readonly #key: KeyObject;
  /** The hash state after the key's inner pad block. `#outerPadState` is the same for the outer pad. */
  readonly #innerPadState: Int32Array;
  readonly #outerPadState: Int32Array;

  constructor(secret: Uint8Array) {
    assert(secret.length >= 16, 'the cluster secret must have at least 16 bytes');
    this.#key = createSecretKey(secret);
    const block = new Uint8Array(BLOCK_BYTES);
    block.set(secret.length > BLOCK_BYTES ? createHash('sha256').update(secret).digest() : secret);
    this.#innerPadState = stateAfter(block.map((byte) => byte ^ 0x36));
    this.#outerPadState = stateAfter(block.map((byte) => byte ^ 0x5c));
  }

  /** Overwrites the last `MAC_BYTES` of the frame with the MAC of the rest. */
  sign(frame: Uint8Array): void {
    const length = frame.length - MAC_BYTES;
    frame.set(this.#compute(frame, length), length);
  }

  hasValidMac(frame: Uint8Array): boolean {
    return endsWithTag(frame, this.#compute(frame, frame.length - MAC_BYTES));
  }

  /**
   * Returns the MAC of the first `length` bytes: hash(outer pad, hash(inner pad, bytes)). The
   * result is valid until the next call.
   */
  #compute(bytes: Uint8Array, length: number): Uint8Array {
    if (length >= NATIVE_BYTES_MIN) {
      const hmac = createHmac('sha256', this.#key).update(bytes.subarray(0, length));
      return hmac.digest().subarray(0, MAC_BYTES);
    }
    // The inner hash continues after the inner pad: first the whole blocks, then the rest.
    for (let i = 0; i < 8; i++) state[i] = this.#innerPadState[i] as number;
    let at = 0;
    for (; at + BLOCK_BYTES <= length; at += BLOCK_BYTES) {
      loadBlock(bytes, at, BLOCK_BYTES);
      compress();
    }
    loadBlock(bytes, at, length - at);
    hashLastBlock(length - at, BLOCK_BYTES + length);
    // The outer hash continues after the outer pad. Its last block is the inner digest, then zeros.
    for (let i = 0; i < 8; i++) {
      words[i] = state[i] as number;
      words[i + 8] = 0;
      state[i] = this.#outerPadState[i] as number;
    }
    hashLastBlock(DIGEST_BYTES, BLOCK_BYTES + DIGEST_BYTES);
    // The MAC is the first half of the digest. Byte i is in word i / 4.
    for (let i = 0; i < MAC_BYTES; i++) result[i] = (state[i >> 2] as number) >>> shiftOf(i);
    return result;
  }
}

/** Whether the frame ends with `mac`. The comparison takes constant time. */
export function endsWithTag(frame: Uint8Array, mac: Uint8Array): boolean {
  const at = frame.length - MAC_BYTES;
  let difference = 0;
  for (let i = 0; i < MAC_BYTES; i++) difference |= (frame[at + i] as number) ^ (mac[i] as number);
  return at >= 0 && difference === 0;
}

function stateAfter(block: Uint8Array): Int32Array {
  state.set(INITIAL_STATE);
  loadBlock(block, 0, BLOCK_BYTES);
  compress();
  return state.slice();
}

/** The shift of a byte within its big-endian word: 24, 16, 8, 0, 24, … for bytes 0, 1, 2, … */
function shiftOf(byte: number): number {
  return 24 - 8 * (byte & 3);
}

/** Fills the current block in `words` with `count` bytes, then zeros. */
function loadBlock(bytes: Uint8Array, at: number, count: number): void {
  const wholeWords = count >> 2;
  for (let i = 0, from = at; i < wholeWords; i++, from += 4) {
    words[i] =
      ((bytes[from] as number) << 24) |
      ((bytes[from + 1] as number) << 16) |
      ((bytes[from + 2] as number) << 8) |
      (bytes[from + 3] as number);
  }
  for (let i = wholeWords; i < 16; i++) words[i] = 0;
  for (let i = 4 * wholeWords; i < count; i++) {
    words[i >> 2] = (words[i >> 2] as number) | ((bytes[at + i] as number) << shiftOf(i));
  }
}

/**
 * Pads and hashes the last block, which has `count` bytes. The padding is the byte 0x80, zeros, and
 * the input's length in bits as 8 bytes. If that length does not fit, it goes into an extra block.
 * `totalBytes` includes the first block, which HMAC derives from the key.
 */
function hashLastBlock(count: number, totalBytes: number): void {
  words[count >> 2] = (words[count >> 2] as number) | (0x80 << shiftOf(count));
  if (count >= BLOCK_BYTES - 8) {
    compress();
    for (let i = 0; i < 16; i++) words[i] = 0;
  }
  words[15] = 8 * totalBytes;
  compress();
}

/**
 * Hashes the block in `words` into `state` (FIPS 180-4, 6.2.2). The bit rotations use no helper
 * function, because V8 would inline only some of its calls.
 */
function compress(): void {
  for (let i = 16; i < 64; i++) {
    const x = words[i - 15] as number;
    const y = words[i - 2] as number;
    const s0 = ((x >>> 7) | (x << 25)) ^ ((x >>> 18) | (x << 14)) ^ (x >>> 3);
    const s1 = ((y >>> 17) | (y << 15)) ^ ((y >>> 19) | (y << 13)) ^ (y >>> 10);
    words[i] = ((((words[i - 16] as number) + s0) | 0) + (((words[i - 7] as number) + s1) | 0)) | 0;
  }
  let a = state[0] as number;
  let b = state[1] as number;
  let c = state[2] as number;
  let d = state[3] as number;
  let e = state[4] as number;
  let f = state[5] as number;
  let g = state[6] as number;
  let h = state[7] as number;
  for (let i = 0; i < 64; i++) {
    const s1 = ((e >>> 6) | (e << 26)) ^ ((e >>> 11) | (e << 21)) ^ ((e >>> 25) | (e << 7));
    const input = ((ROUND_CONSTANTS[i] as number) + (words[i] as number)) | 0;
    const t1 = (((h + s1) | 0) + ((((e & f) ^ (~e & g)) + input) | 0)) | 0;
    const s0 = ((a >>> 2) | (a << 30)) ^ ((a >>> 13) | (a << 19)) ^ ((a >>> 22) | (a << 10));
    const t2 = (s0 + ((a & b) ^ (a & c) ^ (b & c))) | 0;
    h = g;
    g = f;
    f = e;
    e = (d + t1) | 0;
    d = c;
    c = b;
    b = a;
    a = (t1 + t2) | 0;
  }
  addToState(0, a);
  addToState(1, b);
  addToState(2, c);
  addToState(3, d);
  addToState(4, e);
  addToState(5, f);
  addToState(6, g);
  addToState(7, h);
}

function addToState(index: number, word: number): void {
  state[index] = ((state[index] as number) + word) | 0;
}
