/**
 * A `Keyring` whose master keys are derived from their names, so that two keyrings of the same name
 * open each other's files. `new MemoryKeyring('b', ['a'])` is a process whose master key was changed.
 */
import { createHash, randomBytes } from 'node:crypto';
import {
  type DataKey,
  FileCipher,
  KEY_ID_BYTES,
  type Keyring,
  KeyUnavailableError,
  NONCE_BYTES,
  type WrappedKey,
} from '@kvstore/encryption';

const NONCE = new Uint8Array(NONCE_BYTES);

export class MemoryKeyring implements Keyring {
  readonly #masterKey: string;
  readonly #known: readonly string[];
  #current: DataKey;

  constructor(masterKey = 'test', previous: readonly string[] = []) {
    this.#masterKey = masterKey;
    this.#known = [masterKey, ...previous];
    this.#current = this.#newKey();
  }

  /** Begins a new data key, as a process does daily. */
  rotate(): void {
    this.#current = this.#newKey();
  }

  current(): DataKey {
    return this.#current;
  }

  open(key: WrappedKey): Promise<DataKey> {
    const secret = this.#known.includes(key.masterKey)
      ? cipherOf(key.masterKey, key.id).open(NONCE, key.wrapped)
      : undefined;
    if (secret !== undefined) return Promise.resolve({ wrapped: key, secret });
    const message = `the master key ${key.masterKey} is not set`;
    return Promise.reject(new KeyUnavailableError(key.masterKey, message, 'Set it.'));
  }

  isUnderCurrentMaster(key: WrappedKey): boolean {
    return key.masterKey === this.#masterKey;
  }

  async rewrap(key: WrappedKey, from: Keyring = this): Promise<WrappedKey> {
    return this.#wrap(key.id, key.createdAt, (await from.open(key)).secret);
  }

  #newKey(): DataKey {
    const secret = Uint8Array.from(randomBytes(32));
    const id = Uint8Array.from(randomBytes(KEY_ID_BYTES));
    return { wrapped: this.#wrap(id, Date.now(), secret), secret };
  }

  #wrap(id: Uint8Array, createdAt: number, secret: Uint8Array): WrappedKey {
    const masterKey = this.#masterKey;
    return { id, masterKey, createdAt, wrapped: cipherOf(masterKey, id).seal(NONCE, secret) };
  }
}

function cipherOf(masterKey: string, id: Uint8Array): FileCipher {
  return new FileCipher(createHash('sha256').update(masterKey).digest(), id, 'test');
}
