/**
 * Finds a duplicate among the strings ("texts") of a file, without keeping them all in memory. The
 * file is read in several passes:
 *
 *   1. `record` sets a bit for each text's hash. A hash that occurs twice is a suspect: either a
 *      text is repeated, or two different texts collide.
 *   2. Only a comparison of the texts can decide that, and only those of one batch of suspects fit
 *      in memory. `narrowSuspects` chooses a batch with a real duplicate, if there is one.
 *   3. `findEarlier`, the last pass, compares the texts whose hash is in that batch.
 *
 * Invariant: if any text is repeated, the last pass reports at least one repeat.
 */
import { crc32 } from 'node:zlib';
import { HashSet } from './hash-set.ts';

const HASHES = 2 ** 27;
/**
 * The number of suspects in one batch. Ten million distinct texts produce roughly this many by hash
 * collisions alone.
 */
const SUSPECTS_MAX = 400_000;

export class DuplicateFinder<Place> {
  readonly #hashCount: number;
  readonly #suspectsMax: number;
  readonly #seen: HashSet;
  readonly #seenTwice: HashSet;
  readonly #places = new Map<string, Place>();
  #suspectBatch = new Set<number>();

  /** `hashes` is the number of possible hash values, and must be a multiple of 8. */
  constructor(hashes = HASHES, suspectsMax = SUSPECTS_MAX) {
    this.#hashCount = hashes;
    this.#suspectsMax = suspectsMax;
    this.#seen = new HashSet(hashes);
    this.#seenTwice = new HashSet(hashes);
  }

  /** Records a text during the first pass. */
  record(text: string): void {
    const hash = this.#hashOf(text);
    if (this.#seen.has(hash)) this.#seenTwice.add(hash);
    else this.#seen.add(hash);
  }

  /**
   * Fills `#suspectBatch`, so it must be called even if there are few suspects. Rereads the file
   * once per batch, and stops at the first batch with a real duplicate. The final batch needs no
   * such check, because no other is left to choose. So a single batch causes no rereading.
   */
  async narrowSuspects(readTexts: () => AsyncIterable<string>): Promise<void> {
    for (const hash of this.#seenTwice) {
      if (this.#suspectBatch.size === this.#suspectsMax) {
        if (await this.#hasRepeat(readTexts())) return;
        this.#suspectBatch = new Set();
      }
      this.#suspectBatch.add(hash);
    }
  }

  /**
   * Returns the position of an earlier occurrence of the text. Call it in the last pass, after
   * `narrowSuspects`.
   */
  findEarlier(text: string, place: Place): Place | undefined {
    if (!this.#suspectBatch.has(this.#hashOf(text))) return undefined;
    const earlier = this.#places.get(text);
    // Copy the string, because in V8 a substring keeps its whole parent string in memory.
    this.#places.set(structuredClone(text), place);
    return earlier;
  }

  async #hasRepeat(texts: AsyncIterable<string>): Promise<boolean> {
    const seen = new Set<string>();
    for await (const text of texts) {
      if (!this.#suspectBatch.has(this.#hashOf(text))) continue;
      if (seen.has(text)) return true;
      seen.add(structuredClone(text));
    }
    return false;
  }

  #hashOf(text: string): number {
    return crc32(text) % this.#hashCount;
  }
}
