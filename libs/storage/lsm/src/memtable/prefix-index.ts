/**
 * Finds the first node of a memtable for each filter prefix: a hash table with open addressing and
 * linear probing, from the hash of a prefix to a node's address.
 *
 * The index knows only hashes and addresses. The memtable checks whether a node really has the
 * prefix. A probe visits at most 128 slots, whatever keys a client chooses; at a load factor of
 * 0.5, such a long probe does not occur by chance. If a prefix finds no free slot, it is left out,
 * and `complete` is false from then on.
 *
 * Invariant: a prefix in the index always maps to its first node. So no prefix is added to an
 * incomplete index: a missing prefix may already have earlier nodes.
 */
const SLOTS_MIN = 1024;
const PROBE_MAX = 128;
/** Words of a slot: hash and node. Node 0 marks an empty slot. */
const SLOT_WORDS = 2;

export class PrefixIndex {
  #slots = new Int32Array(SLOTS_MIN * SLOT_WORDS);
  #mask = SLOTS_MIN - 1;
  #used = 0;
  #complete = true;

  /** If true, a prefix that is not found has no node. */
  get complete(): boolean {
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
    if (2 * (this.#used + 1) > this.#mask + 1) this.#grow();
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
