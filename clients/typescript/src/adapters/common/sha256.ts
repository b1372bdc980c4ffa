/**
 * SHA-256 (FIPS 180-4). Browsers lack `node:crypto`, and Web Crypto is asynchronous, which would let
 * later calls overtake one whose key is hashed.
 */
type State = [number, number, number, number, number, number, number, number];

const BLOCK_BYTES = 64;
const LENGTH_BYTES = 8;
const PRIMES = firstPrimes(64);
const INITIAL_STATE = PRIMES.slice(0, 8).map((prime) => fractionBits(Math.sqrt(prime))) as State;
const ROUND_CONSTANTS = PRIMES.map((prime) => fractionBits(Math.cbrt(prime)));

/** Returns the digest in hexadecimal. */
export function sha256(bytes: Uint8Array): string {
  const blocks = Math.ceil((bytes.length + 1 + LENGTH_BYTES) / BLOCK_BYTES);
  const padded = new Uint8Array(blocks * BLOCK_BYTES);
  padded.set(bytes);
  padded[bytes.length] = 0x80;
  new DataView(padded.buffer).setBigUint64(padded.length - LENGTH_BYTES, BigInt(bytes.length * 8));
  let state = INITIAL_STATE;
  for (let at = 0; at < padded.length; at += BLOCK_BYTES)
    state = compress(state, new DataView(padded.buffer, at));
  return state.map((word) => word.toString(16).padStart(8, '0')).join('');
}

function compress(state: State, block: DataView): State {
  const words: number[] = [];
  let [a, b, c, d, e, f, g, h] = state;
  for (const [round, constant] of ROUND_CONSTANTS.entries()) {
    const word = round < 16 ? block.getUint32(4 * round) : nextWord(words);
    words.push(word);
    const choice = (e & f) ^ (~e & g);
    const majority = (a & b) ^ (a & c) ^ (b & c);
    const t1 = h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + choice + constant + word;
    const t2 = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + majority;
    [a, b, c, d, e, f, g, h] = [(t1 + t2) | 0, a, b, c, (d + t1) | 0, e, f, g];
  }
  return [a, b, c, d, e, f, g, h].map((word, i) => (word + (state[i] as number)) >>> 0) as State;
}

function nextWord(words: readonly number[]): number {
  const back = (distance: number) => words.at(-distance) as number;
  const sigma0 = rotate(back(15), 7) ^ rotate(back(15), 18) ^ (back(15) >>> 3);
  const sigma1 = rotate(back(2), 17) ^ rotate(back(2), 19) ^ (back(2) >>> 10);
  return (back(16) + sigma0 + back(7) + sigma1) | 0;
}

function rotate(word: number, bits: number): number {
  return (word >>> bits) | (word << (32 - bits));
}

function fractionBits(root: number): number {
  return Math.floor((root % 1) * 2 ** 32);
}

function firstPrimes(count: number): number[] {
  const primes: number[] = [];
  for (let n = 2; primes.length < count; n++)
    if (primes.every((prime) => n % prime !== 0)) primes.push(n);
  return primes;
}
