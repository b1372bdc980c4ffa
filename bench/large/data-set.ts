/**
 * Numbered writes to a fixed set of keys. Write `n` goes to the key `n % keys`, so the first ones fill the store and later ones
 * overwrite. Keys come in no order, and values do not compress. What a key must hold follows from the number of writes.
 */
import { randomBytes } from 'node:crypto';

/**
 * Both constants are prime, so each of the first `POOL_BYTES` values begins at a different offset
 * in the pool.
 */
const POOL_BYTES = 16_777_213;
const STRIDE = 1_000_003;

export interface Pair {
  readonly key: string;
  readonly value: Buffer;
}

export class DataSet {
  readonly keys: number;
  readonly valueBytes: number;
  readonly #pool: Buffer;
  #writes = 0;

  constructor(keys: number, valueBytes: number) {
    this.keys = keys;
    this.valueBytes = valueBytes;
    this.#pool = randomBytes(POOL_BYTES + valueBytes);
  }

  get writes(): number {
    return this.#writes;
  }

  /** The caller has to write these pairs before it checks any. */
  take(count: number): readonly Pair[] {
    return Array.from({ length: count }, () => this.#pair(this.#writes++));
  }

  /** The last write to a random key, among the newest `span` writes. */
  sample(span = this.keys): Pair {
    return this.#pair(this.#writes - 1 - Math.floor(Math.random() * Math.min(span, this.keys)));
  }

  #pair(write: number): Pair {
    // An odd factor permutes the 32-bit integers.
    const scattered = Math.imul(write % this.keys, 0x9e3779b1) >>> 0;
    const at = (write * STRIDE) % POOL_BYTES;
    return {
      key: `large/${scattered.toString(16).padStart(8, '0')}`,
      value: this.#pool.subarray(at, at + this.valueBytes),
    };
  }
}
