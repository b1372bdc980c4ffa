/**
 * The dynamic table of HPACK (RFC 7541, sections 2.3.2 and 4). The newest entry has the lowest
 * index, and the oldest is evicted first.
 *
 * Invariants
 *   1. The size (name + value + 32 for each entry) is at most `sizeMax`, which is at most the
 *      limit.
 *   2. `version` changes whenever the meaning of an index changes.
 */
import { HpackError } from './hpack-error.ts';
import { STATIC_INDEX_MAX, STATIC_TABLE, type HeaderField } from './static-table.ts';

const ENTRY_OVERHEAD = 32;

export class DynamicTable {
  version = 0;
  /** The highest `#sizeMax` that the peer may choose. */
  readonly #sizeLimit: number;
  /** The table's current capacity, which the peer sets by a table size update. */
  #sizeMax: number;
  #size = 0;
  #count = 0;
  /**
   * A ring buffer whose length is a power of two. `#newest` is the slot of the newest entry, whose
   * HPACK index is 62, the first after the static table.
   */
  #ring: (HeaderField | undefined)[] = new Array<undefined>(16);
  #newest = 0;

  constructor(sizeLimit: number) {
    this.#sizeLimit = sizeLimit;
    this.#sizeMax = sizeLimit;
  }

  get count(): number {
    return this.#count;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns the field with this HPACK index, from the static or the dynamic table. */
  field(index: number): HeaderField {
    if (index === 0) throw new HpackError('a header field has index 0');
    if (index <= STATIC_INDEX_MAX) return STATIC_TABLE[index] as HeaderField;
    const back = index - STATIC_INDEX_MAX - 1;
    if (back >= this.#count) throw new HpackError('a header field has an index without an entry');
    return this.#ring[this.#slotOf(back)] as HeaderField;
  }

  /** An entry that is larger than the table empties it (section 4.4). */
  add(field: HeaderField): void {
    this.version++;
    const size = field.name.length + field.value.length + ENTRY_OVERHEAD;
    this.#evictTo(this.#sizeMax - size);
    if (size > this.#sizeMax) return;
    if (this.#count === this.#ring.length) this.#grow();
    this.#newest = (this.#newest + 1) & (this.#ring.length - 1);
    this.#ring[this.#newest] = field;
    this.#count++;
    this.#size += size;
  }

  clear(): void {
    this.version++;
    this.#evictTo(0);
  }

  resize(sizeMax: number): void {
    if (sizeMax > this.#sizeLimit) throw new HpackError('a table size is above the limit');
    this.version++;
    this.#sizeMax = sizeMax;
    this.#evictTo(sizeMax);
  }

  /** The slot of the entry that is `back` entries older than the newest. The mask wraps around. */
  #slotOf(back: number): number {
    return (this.#newest - back) & (this.#ring.length - 1);
  }

  #evictTo(size: number): void {
    while (this.#count > 0 && this.#size > size) {
      const oldestSlot = this.#slotOf(this.#count - 1);
      const { name, value } = this.#ring[oldestSlot] as HeaderField;
      this.#size -= name.length + value.length + ENTRY_OVERHEAD;
      this.#ring[oldestSlot] = undefined;
      this.#count--;
    }
  }

  /** Doubles the ring, and moves the entries to its start, the oldest first. */
  #grow(): void {
    const old = this.#ring;
    const ring = new Array<HeaderField | undefined>(old.length * 2);
    for (let back = 0; back < this.#count; back++) {
      ring[this.#count - 1 - back] = old[this.#slotOf(back)];
    }
    this.#ring = ring;
    this.#newest = this.#count - 1;
  }
}
