/**
 * Lets a point lookup find a key in a memtable without searching its sorted nodes. The index maps
 * each filter prefix (the leading key bytes that all versions of a key share) to its first node.
 *
 * This is a hash table with open addressing and linear probing. It stores only hashes and node
 * addresses; the memtable checks whether a node really has the prefix.
 *
 * A probe visits at most 128 slots, so that crafted keys cannot make it slow. At a load factor of
 * 0.5, that limit is not reached by chance. A prefix that finds no free slot is left out, and
 * `isComplete` is false from then on.
 *
 * Invariant: an indexed prefix always maps to its first node. An incomplete index therefore accepts
 * no more prefixes. Suppose that node A was left out, and node B with the same prefix sorts after
 * it. `find` misses the prefix, so B would be added as its first node, and would hide A.
 */
const SLOTS_MIN = 1024;
const PROBE_MAX = 128;
/** A slot is two 32-bit words: the hash, then the node's address. Address 0 marks an empty slot. */
const SLOT_WORDS = 2;

export class PrefixIndex {
  #slots = new Int32Array(SLOTS_MIN * SLOT_WORDS);
  #mask = SLOTS_MIN - 1;
  #used = 0;
  #complete = true;

  /** If true, a prefix that is not found has no node. */
  get isComplete(): boolean {
    return this.#complete;
  }

  /** The first node with this hash for which `matches` is true, or 0. */
  find(hash: number, matches: (node: number) => boolean): number {
    for (let probe = 0; probe < PROBE_MAX; probe++) {
      const slot = ((hash + probe) & this.#mask) * SLOT_WORDS;
      const node = this.#slots[slot + 1] as number;
      if (node === 0) return 0;
      if (this.#slots[slot] === hash && matches(node)) return node;
    }
    return 0;
  }

  /** Replaces `before`, which `find` returned for the same hash, by `node`. */
  replace(hash: number, before: number, node: number): void {
    for (let probe = 0; probe < PROBE_MAX; probe++) {
      const slot = ((hash + probe) & this.#mask) * SLOT_WORDS;
      if (this.#slots[slot + 1] !== before) continue;
      this.#slots[slot + 1] = node;
      return;
    }
  }

  /** Adds a prefix that `find` did not find. */
  add(hash: number, node: number): void {
    if (!this.#complete) return;
    const slotCount = this.#mask + 1;
    if (this.#used >= slotCount / 2) this.#grow();
    this.#insert(hash, node);
  }

  #insert(hash: number, node: number): void {
    for (let probe = 0; probe < PROBE_MAX; probe++) {
      const slot = ((hash + probe) & this.#mask) * SLOT_WORDS;
      if (this.#slots[slot + 1] !== 0) continue;
      this.#slots[slot] = hash;
      this.#slots[slot + 1] = node;
      this.#used += 1;
      return;
    }
    this.#complete = false;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(old.length * 2);
    this.#mask = this.#mask * 2 + 1;
    this.#used = 0;
    for (let slot = 0; slot < old.length; slot += SLOT_WORDS) {
      const node = old[slot + 1] as number;
      if (node !== 0) this.#insert(old[slot] as number, node);
    }
  }
}
