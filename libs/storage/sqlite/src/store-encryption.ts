/**
 * Implements `EncryptableData` for an `LsmStore`. Each encrypted file has a data key, which is
 * stored wrapped (encrypted) by a master key. This class reports how much data depends on each
 * master key. To reseal is to encrypt the plaintext files, and to wrap all data keys with the
 * current master key.
 */
import {
  decodeWrappedKey,
  encodeWrappedKey,
  type Keyring,
  type EncryptableData,
  type EncryptionUsage,
  type WrappedKey,
} from '@kvstore/encryption';
import type { LsmStore } from '@kvstore/lsm';

export class StoreEncryption implements EncryptableData {
  readonly #store: LsmStore;
  readonly #keyring: Keyring | undefined;
  readonly #leftovers: () => readonly string[];

  /**
   * `keyring` is the one that the store was opened with. `leftovers` lists folders with old data
   * that was set aside, which a reseal does not touch.
   */
  constructor(store: LsmStore, keyring: Keyring | undefined, leftovers: () => readonly string[]) {
    this.#store = store;
    this.#keyring = keyring;
    this.#leftovers = leftovers;
  }

  usage(): EncryptionUsage {
    let plaintextBytes = 0;
    const byMasterKey = new Map<string, number>();
    for (const { dataKey, bytes } of this.#store.files) {
      if (dataKey === undefined) {
        plaintextBytes += bytes;
        continue;
      }
      const { masterKey } = decodeWrappedKey(dataKey);
      byMasterKey.set(masterKey, (byMasterKey.get(masterKey) ?? 0) + bytes);
    }
    const bytesByMasterKey = Object.fromEntries(byMasterKey);
    return { plaintextBytes, bytesByMasterKey, plainLeftovers: this.#leftovers() };
  }

  keys(): readonly WrappedKey[] {
    return this.#store.files.flatMap(({ dataKey }) => (dataKey ? [decodeWrappedKey(dataKey)] : []));
  }

  async reseal(): Promise<void> {
    const keyring = this.#keyring;
    if (keyring === undefined) throw new Error('this storage has no encryption key');
    const isDone = await this.#store.reseal(async (dataKey) => {
      const key = decodeWrappedKey(dataKey);
      // Undefined tells the store to keep the wrapped key as it is.
      return keyring.isUnderCurrentMaster(key)
        ? undefined
        : encodeWrappedKey(await keyring.rewrap(key));
    });
    if (!isDone) throw new Error('the feature level of this storage does not allow encryption yet');
  }
}
