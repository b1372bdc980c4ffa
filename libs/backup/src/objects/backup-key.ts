/**
 * The operator's key, and the keys derived from it with HKDF-SHA-256 (RFC 5869): one for each
 * object, and one for the MACs of records.
 */
import { createHmac, hkdfSync } from 'node:crypto';
import { assert } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';

export const BACKUP_KEY_BYTES = 32;

const ID_BYTES = 8;
const DERIVED_BYTES = 32;
const NO_SALT = new Uint8Array(0);

export class BackupKey {
  /**
   * 16 hex digits, stored in everything written with the key. The id is derived from the key, so
   * the key needs no name, and a wrong key can be distinguished from damage.
   */
  readonly id: string;
  readonly #secret: Uint8Array;

  /** `secret` must be 32 random bytes, not a password. */
  constructor(secret: Uint8Array) {
    assert(secret.length === BACKUP_KEY_BYTES, 'a backup key must have 32 bytes');
    this.#secret = Uint8Array.from(secret);
    this.id = Buffer.from(this.#derive(NO_SALT, 'id', ID_BYTES)).toString('hex');
  }

  /** The AES key of the object with this salt. */
  objectKey(salt: Uint8Array): Uint8Array {
    return this.#derive(salt, 'object', DERIVED_BYTES);
  }

  /** HMAC-SHA-256, in hexadecimal digits. */
  macOf(text: string): string {
    const key = this.#derive(NO_SALT, 'record', DERIVED_BYTES);
    return createHmac('sha256', key).update(text).digest('hex');
  }

  #derive(salt: Uint8Array, use: string, bytes: number): Uint8Array {
    return new Uint8Array(hkdfSync('sha256', this.#secret, salt, `kvstore backup ${use}`, bytes));
  }
}

/** Throws `BackupError` WRONG_KEY if none of `keys` has this id. */
export function keyOf(path: string, id: string, keys: readonly BackupKey[]): BackupKey {
  const key = keys.find((each) => each.id === id);
  if (key !== undefined) return key;
  const given =
    keys.length === 0
      ? 'no key is given'
      : `the configured keys are ${keys.map((each) => each.id).join(', ')}`;
  throw new BackupError(
    'WRONG_KEY',
    `${path} is encrypted with the key ${id}, and ${given}`,
    `Set backup_key or backup_key_also to the key ${id}. This backup cannot be read without it.`,
  );
}
