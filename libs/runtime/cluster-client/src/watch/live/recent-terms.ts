/**
 * Caches the index terms (encoded field values) of recently changed keys, so that the terms that a
 * key had before a change need not be read from a storage.
 *
 * Terms are kept per audience: the `IndexAudience` that serves the live queries of one index. An
 * audience sees every change covered by its index, in order. So the terms that it caches at one
 * change of a key are still valid when that key's next change arrives.
 */

/** The limit for all indexes together. */
export const RECENT_BYTES_MAX = 4 * 1024 * 1024;
/** The memory of a string, an array or a slot of a map, without its content. */
const OBJECT_BYTES = 32;

type Terms = readonly string[];

export class RecentTerms {
  #byAudience = new WeakMap<object, Map<string, Terms>>();
  #bytes = 0;

  get(audience: object, key: string): Terms | undefined {
    return this.#byAudience.get(audience)?.get(key);
  }

  /**
   * Stores the key's new terms, and returns its former terms, if cached. If the new terms do not
   * fit, the key is dropped from the cache.
   */
  replace(audience: object, key: string, terms: Terms): Terms | undefined {
    let byKey = this.#byAudience.get(audience);
    if (byKey === undefined) this.#byAudience.set(audience, (byKey = new Map()));
    const former = byKey.get(key);
    if (former !== undefined) this.#bytes -= entryBytes(key, former);
    const bytes = this.#bytes + entryBytes(key, terms);
    if (bytes > RECENT_BYTES_MAX) byKey.delete(key);
    else {
      byKey.set(key, terms);
      this.#bytes = bytes;
    }
    return former;
  }

  /** Clears the cache if it is more than three quarters full, to make room for the next page of changes. */
  trim(): void {
    if (this.#bytes <= RECENT_BYTES_MAX * 0.75) return;
    this.#byAudience = new WeakMap();
    this.#bytes = 0;
  }
}

export function termBytes(terms: readonly ArrayLike<unknown>[]): number {
  return terms.reduce((sum, term) => sum + OBJECT_BYTES + term.length, OBJECT_BYTES);
}

function entryBytes(key: string, terms: Terms): number {
  return 2 * OBJECT_BYTES + key.length + termBytes(terms);
}
