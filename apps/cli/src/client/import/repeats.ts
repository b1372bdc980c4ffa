/**
 * Finds a text that occurs twice in a file, without holding all texts. The first pass sets a bit for each
 * hash. The last pass compares only the suspects: the texts whose hash has occurred twice. If there are
 * too many suspects, passes in between examine them in batches.
 *
 * Invariant: if any text is repeated, the last pass reports at least one repeat.
 */
import { crc32 } from 'node:zlib';

const HASHES = 2 ** 27;
/** About ten million different texts have this many collisions. */
const SUSPECTS_MAX = 400_000;

export class Repeats<Place> {
  readonly #hashes: number;
  readonly #suspectsMax: number;
  readonly #seen: Uint8Array;
  readonly #seenTwice: Uint8Array;
  readonly #places = new Map<string, Place>();
  #collisions = 0;
  #suspects = new Set<number>();

  /** `hashes` is a multiple of 8. */
  constructor(hashes = HASHES, suspectsMax = SUSPECTS_MAX) {
    this.#hashes = hashes;
    this.#suspectsMax = suspectsMax;
    this.#seen = new Uint8Array(hashes / 8);
    this.#seenTwice = new Uint8Array(hashes / 8);
  }

  /** For the first pass. */
  note(text: string): void {
    const hash = this.#hashOf(text);
    if (!hasBit(this.#seen, hash)) {
      setBit(this.#seen, hash);
    } else if (!hasBit(this.#seenTwice, hash)) {
      setBit(this.#seenTwice, hash);
      this.#collisions += 1;
    }
  }

  /** Chooses the suspects of the last pass: the first batch with a repeat, or else the last batch. */
  async narrow(readTexts: () => AsyncIterable<string>): Promise<void> {
    for (const hash of this.#collidingHashes()) {
      if (this.#suspects.size === this.#suspectsMax) {
        if (await this.#hasRepeat(readTexts())) return;
        this.#suspects = new Set();
      }
      this.#suspects.add(hash);
    }
  }

  /** For the last pass, after `narrow`. Returns the place of an earlier occurrence. */
  earlier(text: string, place: Place): Place | undefined {
    if (!this.#suspects.has(this.#hashOf(text))) return undefined;
    const earlier = this.#places.get(text);
    // Why a copy: a slice would keep the whole text that it was cut from in memory.
    this.#places.set(structuredClone(text), place);
    return earlier;
  }

  *#collidingHashes(): Generator<number, void> {
    let hash = -1;
    for (let found = 0; found < this.#collisions; found++) {
      hash = nextBit(this.#seenTwice, hash + 1);
      yield hash;
    }
  }

  async #hasRepeat(texts: AsyncIterable<string>): Promise<boolean> {
    const seen = new Set<string>();
    for await (const text of texts) {
      if (!this.#suspects.has(this.#hashOf(text))) continue;
      if (seen.has(text)) return true;
      seen.add(structuredClone(text));
    }
    return false;
  }

  #hashOf(text: string): number {
    return crc32(text) % this.#hashes;
  }
}

function hasBit(bits: Uint8Array, at: number): boolean {
  return ((bits[at >> 3] ?? 0) & (1 << (at & 7))) !== 0;
}

function setBit(bits: Uint8Array, at: number): void {
  bits[at >> 3] = (bits[at >> 3] ?? 0) | (1 << (at & 7));
}

/** Returns the first set bit at or after `from`. There must be one. */
function nextBit(bits: Uint8Array, from: number): number {
  let byte = from >> 3;
  let rest = (bits[byte] ?? 0) & (0xff << (from & 7));
  while (rest === 0 && byte < bits.length) rest = bits[++byte] ?? 0;
  const lowestBit = rest & -rest;
  return 8 * byte + 31 - Math.clz32(lowestBit);
}
