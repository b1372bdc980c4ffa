/**
 * Finds a text that occurs twice in a file, in two passes and bounded memory. The first pass sets a bit
 * for each hash. The second one compares only the texts whose bit was set twice.
 */
import { crc32 } from 'node:zlib';

const BITS = 2 ** 27;
/** About ten million different texts collide so often. Later repeats may be missed. */
const SUSPECTS_MAX = 400_000;

export class Repeats<Place> {
  readonly #bits = new Uint8Array(BITS / 8);
  readonly #suspects = new Set<number>();
  readonly #places = new Map<string, Place>();

  /** For the first pass. */
  note(text: string): void {
    const hash = crc32(text) % BITS;
    const [byte = 0, bit] = [this.#bits[hash >> 3], 1 << (hash & 7)];
    if ((byte & bit) !== 0 && this.#suspects.size < SUSPECTS_MAX) this.#suspects.add(hash);
    this.#bits[hash >> 3] = byte | bit;
  }

  /** For the second pass. Returns the place of an earlier occurrence. */
  earlier(text: string, place: Place): Place | undefined {
    if (!this.#suspects.has(crc32(text) % BITS)) return undefined;
    const earlier = this.#places.get(text);
    // Why a copy: a slice would keep the whole text that it was cut from in memory.
    this.#places.set(structuredClone(text), place);
    return earlier;
  }
}
