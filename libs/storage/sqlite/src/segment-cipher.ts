/**
 * Encrypts the blocks, the parts (index, filter, properties) and the directory of one segment file,
 * each independently. The file has its own key, derived from a data key and a random salt, and is
 * written once. So no block number is used twice with one key, which makes that number a safe
 * nonce. A block moved to another position or file fails authentication.
 */
import { randomBytes } from 'node:crypto';
import { FileCipher, NONCE_BYTES } from '@kvstore/encryption';
import { DecodeError } from '@kvstore/std';
import { SALT_BYTES } from './segment-layout.ts';

/**
 * The nonce of the block directory. It cannot collide with another: block numbers are lower, and
 * the numbers of the parts (`SegmentPart`) are higher.
 */
export const DIRECTORY_NUMBER = 0xffff_fffc;

export class SegmentCipher {
  readonly salt: Uint8Array;
  readonly #cipher: FileCipher;
  readonly #nonce = Buffer.alloc(NONCE_BYTES);

  /** Omit `salt` for a new file. */
  constructor(secret: Uint8Array, salt: Uint8Array = randomBytes(SALT_BYTES)) {
    this.salt = salt;
    this.#cipher = new FileCipher(secret, salt, 'segment');
  }

  encrypt(number: number, plain: Uint8Array): Uint8Array {
    this.#nonce.writeUInt32BE(number);
    return this.#cipher.seal(this.#nonce, plain);
  }

  /**
   * Throws `DecodeError` if decryption fails. That means damage, because the key was already
   * verified against the manifest.
   */
  decrypt(number: number, encrypted: Uint8Array): Uint8Array {
    this.#nonce.writeUInt32BE(number);
    const plain = this.#cipher.open(this.#nonce, encrypted);
    if (plain === undefined) throw new DecodeError('authentication failed');
    return plain;
  }

  /** See `FileCipher.decryptVerified`. */
  decryptVerified(number: number, offset: number, ciphertext: Uint8Array): Uint8Array {
    this.#nonce.writeUInt32BE(number);
    return this.#cipher.decryptVerified(this.#nonce, offset, ciphertext);
  }
}
