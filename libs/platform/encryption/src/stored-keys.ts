/**
 * Tracks whether the encrypted files of a process could still be opened.
 *
 * Each file stores its data key, wrapped (encrypted) by a master key. A master key of the right
 * name may still fail to unwrap it: a key service can retire a version, or give the name to a new
 * key. So the caller tries to unwrap each stored key, and this class keeps the results.
 */
import type { KeyUnavailableError } from './key-unavailable-error.ts';
import type { EncryptableData } from './keyring.ts';
import { type WrappedKey, wrappingText } from './wrapped-key.ts';

export class StoredKeys {
  readonly #sources = new Set<Pick<EncryptableData, 'keys'>>();
  /**
   * The result of each key's last check: the error, or undefined if the key could be unwrapped. The
   * map is indexed by `wrappingText` (the master key's name and the wrapped bytes), and ordered
   * from the oldest check to the newest.
   */
  readonly #results = new Map<string, KeyUnavailableError | undefined>();
  readonly #current: () => WrappedKey;

  /**
   * `current` returns the data key for new files. Once a source has been added, that key also
   * counts as stored, because the next file will contain it.
   */
  constructor(current: () => WrappedKey) {
    this.#current = current;
  }

  /** Registers a set of encrypted files whose data keys are to be tracked. */
  addSource(data: Pick<EncryptableData, 'keys'>): void {
    this.#sources.add(data);
  }

  /** All stored keys, indexed by `wrappingText`. */
  all(): ReadonlyMap<string, WrappedKey> {
    return keysByWrapping([...this.#sources].flatMap((data) => [...data.keys(), this.#current()]));
  }

  /** The error of a stored key that cannot be unwrapped, if any. */
  failure(): KeyUnavailableError | undefined {
    return [...this.all().keys()].map((text) => this.#results.get(text)).find(Boolean);
  }

  hasFailed(key: WrappedKey): boolean {
    return this.#results.get(wrappingText(key)) !== undefined;
  }

  recordCheck(key: WrappedKey, failure: KeyUnavailableError | undefined): void {
    const text = wrappingText(key);
    // Deleting first moves the key to the end of the map's order.
    this.#results.delete(text);
    this.#results.set(text, failure);
  }

  /**
   * Returns the failed keys, then the unchecked ones, then the others, least recently checked
   * first. Also forgets the results of keys that no file holds.
   */
  inCheckOrder(): readonly WrappedKey[] {
    const stored = this.all();
    const failed: WrappedKey[] = [];
    const passed: WrappedKey[] = [];
    for (const [text, failure] of this.#results) {
      const key = stored.get(text);
      if (key === undefined) this.#results.delete(text);
      else if (failure === undefined) passed.push(key);
      else failed.push(key);
    }
    const unchecked = [...stored].flatMap(([text, key]) => (this.#results.has(text) ? [] : [key]));
    return [...failed, ...unchecked, ...passed];
  }
}

/** Deduplicates keys by `wrappingText`. */
export function keysByWrapping(keys: readonly WrappedKey[]): ReadonlyMap<string, WrappedKey> {
  return new Map(keys.map((key) => [wrappingText(key), key]));
}
