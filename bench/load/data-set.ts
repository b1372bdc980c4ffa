/**
 * Keys and values that are generated on demand, identically in every process. Keys are text, and
 * sort in numeric order. Values are pieces of JSON records.
 */
import { SeededRandom } from '@kvstore/std';

export interface DataSetOptions {
  readonly keys: number;
  /** The minimum and maximum size of a value. */
  readonly valueBytes: readonly [number, number];
}

const SEED = 20_260_101;
const POOL_BYTES_MIN = 4 * 1024 * 1024;
const KEY_START = Buffer.from('user/');
const KEY_DIGITS = 11;
const KEY_BYTES_MIN = KEY_START.length + KEY_DIGITS;
const KEY_BYTES_MAX = 32;
const LETTER_A = 0x61;
const DIGIT_0 = 0x30;

export class DataSet {
  readonly keys: number;
  readonly #valueBytes: readonly [number, number];
  readonly #pool: Buffer;

  constructor({ keys, valueBytes }: DataSetOptions) {
    this.keys = keys;
    this.#valueBytes = valueBytes;
    this.#pool = jsonRecords(Math.max(POOL_BYTES_MIN, 16 * valueBytes[1]));
  }

  /** A key has 16 to 32 bytes. */
  key(at: number): Buffer {
    return keyOf(at);
  }

  /** Each version of a key has a different value. */
  value(at: number, version: number): Buffer {
    const [min, max] = this.#valueBytes;
    const hash = mix(at, version);
    const length = min + (hash % (max - min + 1));
    const start = mix(hash, at) % (this.#pool.length - length);
    return this.#pool.subarray(start, start + length);
  }

  /** Maps `at` through a random permutation of the numbers below `keys`, selected by `seed`. */
  shuffled(at: number, seed: number): number {
    const bits = Math.max(2, Math.ceil(Math.log2(this.keys)));
    const mask = 2 ** bits - 1;
    let found = at;
    // Each step permutes the numbers of `bits` bits. The loop repeats until the result is below
    // `keys`.
    do {
      for (let step = 0; step < 3; step++) {
        found = Math.imul(found + seed, 0x9e37_79b1) & mask;
        found ^= found >>> (bits >> 1);
      }
    } while (found >= this.keys);
    return found;
  }
}

function keyOf(number: number): Buffer {
  let rest = mix(number, 7);
  const length = KEY_BYTES_MIN + (rest % (KEY_BYTES_MAX - KEY_BYTES_MIN + 1));
  const key = Buffer.allocUnsafe(length);
  KEY_START.copy(key);
  for (let at = KEY_BYTES_MIN - 1, left = number; at >= KEY_START.length; at--) {
    key[at] = DIGIT_0 + (left % 10);
    left = Math.floor(left / 10);
  }
  for (let at = KEY_BYTES_MIN; at < length; at++) {
    rest = (Math.imul(rest, 1_664_525) + 1_013_904_223) >>> 0;
    key[at] = LETTER_A + ((rest >>> 24) % 26);
  }
  return key;
}

/** 32 bits that look random (the finalizer of MurmurHash3). */
function mix(a: number, b: number): number {
  let hash = Math.imul(a ^ Math.imul(b, 0x85eb_ca6b), 0xcc9e_2d51);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

const WORDS =
  'amber basin cedar delta ember fjord grove haven inlet jetty knoll larch maple north ocean pearl quartz ridge slate tulip'.split(
    ' ',
  );

function jsonRecords(bytes: number): Buffer {
  const random = new SeededRandom(SEED);
  const word = (): string => WORDS[random.below(WORDS.length)] as string;
  const pool = Buffer.allocUnsafe(bytes);
  for (let at = 0; at < bytes;) {
    const record = {
      id: random.below(2 ** 32).toString(16),
      name: `${word()} ${word()}`,
      email: `${word()}${random.below(1_000)}@example.com`,
      active: random.below(2) === 1,
      balance: random.below(1_000_000) / 100,
      updated_at: 1_760_000_000 + random.below(30_000_000),
      tags: [word(), word()],
    };
    at += pool.write(JSON.stringify(record), at, 'latin1');
  }
  return pool;
}
