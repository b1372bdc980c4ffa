/**
 * Caches the index terms of recently changed keys. An `IndexAudience` sees every change covered by
 * its index, in order, so the terms after one change of a key are the terms before the next one,
 * and need not be read from a storage.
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

  /** Returns the former terms, if known. A key whose new terms do not fit is forgotten. */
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
