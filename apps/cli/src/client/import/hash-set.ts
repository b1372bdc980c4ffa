/**
 * A set of integer hashes below a limit, with which `repeats.ts` finds duplicates in an imported
 * file. A small file needs only a small `Set`. For a large file, the set becomes a bitmap with one
 * bit for each possible hash.
 */

/** The fraction of all possible hashes above which the `Set` is replaced by a bitmap. */
const SPARSE_SHARE = 2 ** -12;

export class HashSet {
  readonly #limit: number;
  #members: Set<number> | Uint8Array = new Set();

  /** `limit` is a multiple of 8. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  has(hash: number): boolean {
    const members = this.#members;
    return members instanceof Set ? members.has(hash) : hasBit(members, hash);
  }

  add(hash: number): void {
    const members = this.#members;
    if (!(members instanceof Set)) return setBit(members, hash);
    members.add(hash);
    if (members.size <= this.#limit * SPARSE_SHARE) return;
    const bitmap = new Uint8Array(this.#limit / 8);
    for (const each of members) setBit(bitmap, each);
    this.#members = bitmap;
  }

  *[Symbol.iterator](): Generator<number, void> {
    const members = this.#members;
    if (members instanceof Set) {
      yield* members;
      return;
    }
    for (let byte = 0; byte < members.length; byte++) {
      if (members[byte] === 0) continue;
      for (let hash = 8 * byte; hash < 8 * (byte + 1); hash++) if (this.has(hash)) yield hash;
    }
  }
}

function hasBit(bitmap: Uint8Array, bit: number): boolean {
  return ((bitmap[bit >> 3] ?? 0) & (1 << (bit & 7))) !== 0;
}

function setBit(bitmap: Uint8Array, bit: number): void {
  bitmap[bit >> 3] = (bitmap[bit >> 3] ?? 0) | (1 << (bit & 7));
}
