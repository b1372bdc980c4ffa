/**
 * A set of integer hashes below a limit. The set starts sparse and becomes a bitmap as it grows, so
 * that a small file needs little memory.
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
    return members instanceof Set
      ? members.has(hash)
      : ((members[hash >> 3] ?? 0) & (1 << (hash & 7))) !== 0;
  }

  add(hash: number): void {
    const members = this.#members;
    if (!(members instanceof Set)) {
      members[hash >> 3] = (members[hash >> 3] ?? 0) | (1 << (hash & 7));
    } else if (members.add(hash).size > this.#limit * SPARSE_SHARE) {
      this.#members = new Uint8Array(this.#limit / 8);
      for (const each of members) this.add(each);
    }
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
