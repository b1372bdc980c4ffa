/**
 * Maps each name in a `.env` file to the offset of its last assignment. A file may have three
 * million names, and a `Map` of them would not fit the memory of a small container. So this hash
 * table, with linear probing, stores only offsets, and reads the names from the file's text.
 */
import { crc32 } from 'node:zlib';

/**
 * The shortest assignment is `a=` and a line break. The table has one slot more than the number of
 * such assignments that fit in the text, so probing always finds a free slot.
 */
const ASSIGNMENT_CHARS_MIN = 3;
const FREE = -1;

export class LastAssignments {
  readonly #offsets: Int32Array;
  readonly #nameAt: (offset: number) => string | undefined;
  #hasRepeats = false;

  constructor(textLength: number, nameAt: (offset: number) => string | undefined) {
    this.#offsets = new Int32Array(Math.ceil(textLength / ASSIGNMENT_CHARS_MIN) + 1).fill(FREE);
    this.#nameAt = nameAt;
  }

  set(name: string, offset: number): void {
    const slot = this.#slotOf(name);
    this.#hasRepeats ||= this.#offsets[slot] !== FREE;
    this.#offsets[slot] = offset;
  }

  /** The assignment must have been recorded with `set`. */
  isLast(name: string, offset: number): boolean {
    return !this.#hasRepeats || this.#offsets[this.#slotOf(name)] === offset;
  }

  #slotOf(name: string): number {
    const { length } = this.#offsets;
    for (let slot = crc32(name) % length; ; slot = (slot + 1) % length) {
      const offset = this.#offsets[slot] ?? FREE;
      if (offset === FREE || this.#nameAt(offset) === name) return slot;
    }
  }
}
