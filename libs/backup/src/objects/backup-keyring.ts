/**
 * A keyring that uses the backup keys as master keys, so that a backup can be read without the
 * cluster's master key. The keyring wraps the data keys in a backup of an encrypted store. It also
 * provides the data key of the temporary (scratch) store that a restore uses.
 */
import { randomBytes } from 'node:crypto';
import {
  type DataKey,
  FileCipher,
  KEY_ID_BYTES,
  type Keyring,
  KeyUnavailableError,
  NONCE_BYTES,
  type WrappedKey,
} from '@kvstore/encryption';
import { BACKUP_KEY_BYTES, type BackupKey } from './backup-key.ts';

/** A fixed nonce is safe, because each data key is wrapped under a separate key derived from its id. */
const NONCE = new Uint8Array(NONCE_BYTES);

export class BackupKeyring implements Keyring {
  readonly #keys: readonly BackupKey[];
  readonly #wrappingKey: BackupKey;
  #scratchDataKey: DataKey | undefined;

  private constructor(first: BackupKey, keys: readonly BackupKey[]) {
    this.#wrappingKey = first;
    this.#keys = keys;
  }

  /** The first key is used for wrapping, and any key for unwrapping. Returns undefined if `keys` is empty. */
  static fromKeys(keys: readonly BackupKey[]): BackupKeyring | undefined {
    return keys[0] && new BackupKeyring(keys[0], keys);
  }

  /** The data key never rotates: a scratch store lives for one restore. */
  current(): DataKey {
    if (this.#scratchDataKey === undefined) {
      const secret = randomBytes(BACKUP_KEY_BYTES);
      const key = { id: randomBytes(KEY_ID_BYTES), createdAt: Date.now() };
      this.#scratchDataKey = { wrapped: this.wrap(key, secret), secret };
    }
    return this.#scratchDataKey;
  }

  async open(wrapped: WrappedKey): Promise<DataKey> {
    const { id, masterKey } = wrapped;
    const key = this.#keys.find((each) => nameOf(each) === masterKey);
    // The inner `wrapped` holds the encrypted bytes of the data key.
    const secret = key && cipherOf(key, id).open(NONCE, wrapped.wrapped);
    if (secret !== undefined) return { wrapped, secret };
    const message = `the data is encrypted with the key ${masterKey}, which is not set`;
    throw new KeyUnavailableError(masterKey, message, 'Set backup_key_also to that key.');
  }

  isUnderCurrentMaster({ masterKey }: WrappedKey): boolean {
    return masterKey === nameOf(this.#wrappingKey);
  }

  async rewrap(key: WrappedKey, from: Keyring = this): Promise<WrappedKey> {
    return this.wrap(key, (await from.open(key)).secret);
  }

  /**
   * Wrapping is deterministic. A manifest contains wrapped data keys, so an unchanged manifest has
   * the same bytes in every backup, and is stored only once.
   */
  wrap({ id, createdAt }: Pick<WrappedKey, 'id' | 'createdAt'>, secret: Uint8Array): WrappedKey {
    const wrapped = cipherOf(this.#wrappingKey, id).seal(NONCE, secret);
    return { id, createdAt, masterKey: nameOf(this.#wrappingKey), wrapped };
  }
}

function nameOf({ id }: BackupKey): string {
  return `backup:${id}`;
}

function cipherOf(key: BackupKey, id: Uint8Array): FileCipher {
  return new FileCipher(key.objectKey(id), id, 'backup data key');
}
