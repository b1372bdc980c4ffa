/**
 * Tracks the data keys that the files of a process hold, and whether the master key still unwraps
 * them. The name of a master key is no proof of that: a key service can retire a version, or give
 * the name to a new key.
 */
import type { KeyUnavailableError } from './key-unavailable-error.ts';
import type { SealedData } from './keyring.ts';
import { type WrappedKey, wrappingText } from './wrapped-key.ts';

export class StoredKeys {
  readonly #sources = new Set<Pick<SealedData, 'keys'>>();
  /**
   * The result of each key's last check: the error, or undefined if the key could be unwrapped. The
   * map is indexed by `wrappingText` (the master key's name and the wrapped bytes), and ordered
   * from the oldest check to the newest.
   */
  readonly #results = new Map<string, KeyUnavailableError | undefined>();
  readonly #current: () => WrappedKey;

  /**
   * `current` returns the data key for new files. After the first call of `add`, that key also
   * counts as stored, because the next file will contain it.
   */
  constructor(current: () => WrappedKey) {
    this.#current = current;
  }

  /** Registers a set of encrypted files whose data keys are to be tracked. */
  addSource(data: Pick<SealedData, 'keys'>): void {
    this.#sources.add(data);
  }

  /** All stored keys, indexed by `wrappingText`. */
  all(): ReadonlyMap<string, WrappedKey> {
    return keysByWrapping([...this.#sources].flatMap((data) => [...data.keys(), this.#current()]));
  }

  /** The error of a stored key that cannot be unwrapped, if any. */
  failure(): KeyUnavailableError | undefined {
    return [...this.all().keys()].map((name) => this.#results.get(name)).find(Boolean);
  }

  hasFailed(key: WrappedKey): boolean {
    return this.#results.get(wrappingText(key)) !== undefined;
  }

  recordCheck(key: WrappedKey, failure: KeyUnavailableError | undefined): void {
    const name = wrappingText(key);
    this.#results.delete(name);
    this.#results.set(name, failure);
  }

  /** Failed keys, then unchecked ones, then the least recently checked. Forgets keys that no file holds. */
  inCheckOrder(): readonly WrappedKey[] {
    const stored = this.all();
    const failed: WrappedKey[] = [];
    const passed: WrappedKey[] = [];
    for (const [name, failure] of this.#results) {
      const key = stored.get(name);
      if (key === undefined) this.#results.delete(name);
      else if (failure === undefined) passed.push(key);
      else failed.push(key);
    }
    const unchecked = [...stored].flatMap(([name, key]) => (this.#results.has(name) ? [] : [key]));
    return [...failed, ...unchecked, ...passed];
  }
}

/** Deduplicates keys by `wrappingText`. */
export function keysByWrapping(keys: readonly WrappedKey[]): ReadonlyMap<string, WrappedKey> {
  return new Map(keys.map((key) => [wrappingText(key), key]));
}
