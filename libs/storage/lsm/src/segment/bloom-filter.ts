/**
 * A Bloom filter (Bloom 1970) over prefixes of a segment's keys. The caller chooses the length of
 * each prefix. The filter uses double hashing (Kirsch & Mitzenmacher 2006): probe i tests bit
 * `start + i × step`, modulo the number of bits. There are no false negatives. With 10 bits per
 * prefix and 7 probes, about 0.8 % are false positives.
 *
 * Layout: u8 probes, u32 bits, then the bits, low bit of a byte first.
 */
import { ByteReader, ByteWriter, DecodeError, xxh32 } from '@kvstore/std';

const BITS_PER_PREFIX = 10;
const PROBES = 7;
const HEADER_BYTES = 5;
const SEED = 0x626c_6f6f;
const STEP_SEED = 0x7374_6570;

/** The hash of a prefix. It is computed once for the filters of all segments. */
export interface PrefixHash {
  readonly start: number;
  readonly step: number;
}

export function hashPrefix(key: Uint8Array, prefixLength: number): PrefixHash {
  // `| 1` makes the step odd, and thus never 0.
  return { start: xxh32(key, SEED, prefixLength), step: xxh32(key, STEP_SEED, prefixLength) | 1 };
}

export class BloomFilterBuilder {
  /** Two slots for each prefix: `start`, then `step`. */
  #hashes = new Uint32Array(1024);
  #usedSlots = 0;

  add(hash: PrefixHash): void {
    if (this.#usedSlots === this.#hashes.length) {
      const grown = new Uint32Array(this.#hashes.length * 2);
      grown.set(this.#hashes);
      this.#hashes = grown;
    }
    this.#hashes[this.#usedSlots++] = hash.start;
    this.#hashes[this.#usedSlots++] = hash.step;
  }

  finish(): Uint8Array {
    const prefixes = this.#usedSlots / 2;
    const bits = Math.max(64, prefixes * BITS_PER_PREFIX);
    const array = new Uint8Array(Math.ceil(bits / 8));
    for (let i = 0; i < this.#usedSlots; i += 2) {
      let hash = this.#hashes[i] as number;
      const step = this.#hashes[i + 1] as number;
      for (let probe = 0; probe < PROBES; probe++) {
        const bit = hash % bits;
        array[bit >>> 3] = (array[bit >>> 3] as number) | (1 << (bit & 7));
        hash = (hash + step) >>> 0;
      }
    }
    return new ByteWriter(array.length + HEADER_BYTES).u8(PROBES).u32(bits).raw(array).finish();
  }
}

export interface FilterShape {
  readonly probes: number;
  readonly bits: number;
}

export class BloomFilter {
  readonly #array: Uint8Array;
  readonly #bits: number;
  readonly #probes: number;

  /** Throws `DecodeError` if the layout is invalid. */
  constructor(bytes: Uint8Array) {
    const reader = new ByteReader(bytes);
    this.#probes = reader.u8();
    this.#bits = reader.u32();
    this.#array = reader.raw(Math.ceil(this.#bits / 8));
    reader.end();
    if (this.#bits === 0 || this.#probes === 0) throw new DecodeError('empty filter');
  }

  get shape(): FilterShape {
    return { probes: this.#probes, bits: this.#bits };
  }

  /** Returns false only if no key of the segment has this prefix. */
  mayContain(hash: PrefixHash): boolean {
    let position = hash.start;
    for (let probe = 0; probe < this.#probes; probe++) {
      const bit = position % this.#bits;
      if (((this.#array[bit >>> 3] as number) & (1 << (bit & 7))) === 0) return false;
      position = (position + hash.step) >>> 0;
    }
    return true;
  }
}

/**
 * Like `BloomFilter.mayContain`, for a filter that is not in memory. `byteAt` returns a byte of its
 * encoding. The result is undefined if `byteAt` returns undefined.
 */
export function probeFilter(
  { probes, bits }: FilterShape,
  hash: PrefixHash,
  byteAt: (offset: number) => number | undefined,
): boolean | undefined {
  let position = hash.start;
  for (let probe = 0; probe < probes; probe++) {
    const bit = position % bits;
    const byte = byteAt(HEADER_BYTES + (bit >>> 3));
    if (byte === undefined) return undefined;
    if ((byte & (1 << (bit & 7))) === 0) return false;
    position = (position + hash.step) >>> 0;
  }
  return true;
}
