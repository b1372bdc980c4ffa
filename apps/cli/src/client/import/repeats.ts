/**
 * Finds a duplicate text in a file, without keeping all texts in memory. The first pass sets a bit
 * for each hash. The last pass compares only the suspects: the texts whose hash has occurred twice.
 * If there are too many suspects, passes in between examine them in batches.
 *
 * Invariant: if any text is repeated, the last pass reports at least one repeat.
 */
import { crc32 } from 'node:zlib';
import { HashSet } from './hash-set.ts';

const HASHES = 2 ** 27;
/** Roughly the number of hash collisions among ten million distinct texts. */
const SUSPECTS_MAX = 400_000;

export class Repeats<Place> {
  readonly #hashes: number;
  readonly #suspectsMax: number;
  readonly #seen: HashSet;
  readonly #seenTwice: HashSet;
  readonly #places = new Map<string, Place>();
  #suspects = new Set<number>();

  /** `hashes` is the number of possible hash values, and must be a multiple of 8. */
  constructor(hashes = HASHES, suspectsMax = SUSPECTS_MAX) {
    this.#hashes = hashes;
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
   * Limits the suspects of the last pass to one batch, which fits in memory. Rereads the file for
   * one batch after another, and keeps the first batch that contains a real duplicate. The final
   * batch is kept unchecked, because the last pass checks it.
   */
  async narrowSuspects(readTexts: () => AsyncIterable<string>): Promise<void> {
    for (const hash of this.#seenTwice) {
      if (this.#suspects.size === this.#suspectsMax) {
        if (await this.#hasRepeat(readTexts())) return;
        this.#suspects = new Set();
      }
      this.#suspects.add(hash);
    }
  }

  /** Returns the position of an earlier occurrence of the text. Call it in the last pass, after `narrowSuspects`. */
  findEarlier(text: string, place: Place): Place | undefined {
    if (!this.#suspects.has(this.#hashOf(text))) return undefined;
    const earlier = this.#places.get(text);
    // Copy the string, because a slice would keep the whole text that it was cut from in memory.
    this.#places.set(structuredClone(text), place);
    return earlier;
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
