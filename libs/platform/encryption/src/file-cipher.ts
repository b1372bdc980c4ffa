/**
 * AES-256-GCM under a key derived with HKDF-SHA-256 (RFC 5869) from a secret, a salt and a purpose.
 * The caller must never use one nonce for two different plain texts under the same secret, salt and
 * purpose.
 */
import {
  createCipheriv,
  createDecipheriv,
  createSecretKey,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';
import { assert, plainBytes } from '@kvstore/std';

export const KEY_BYTES = 32;
export const NONCE_BYTES = 12;
export const TAG_BYTES = 16;

const ALGORITHM = 'aes-256-gcm';
const AES_BLOCK_BYTES = 16;
/** GCM encrypts in counter mode, and begins with this count (NIST SP 800-38D, 7.1). */
const FIRST_COUNT = 2;

export class FileCipher {
  readonly #key: KeyObject;

  constructor(secret: Uint8Array, salt: Uint8Array, purpose: string) {
    assert(secret.length === KEY_BYTES, 'a secret must have 32 bytes');
    const derived = hkdfSync('sha256', secret, salt, `kvstore ${purpose}`, KEY_BYTES);
    this.#key = createSecretKey(new Uint8Array(derived));
  }

  /** Returns the ciphertext followed by the tag. The caller owns the result. */
  seal(nonce: Uint8Array, plain: Uint8Array, aad?: Uint8Array): Uint8Array {
    assert(nonce.length === NONCE_BYTES, 'a nonce must have 12 bytes');
    const cipher = createCipheriv(ALGORITHM, this.#key, nonce);
    if (aad !== undefined) cipher.setAAD(aad);
    const sealed = new Uint8Array(plain.length + TAG_BYTES);
    // In GCM, `update` returns the whole ciphertext, and `final` only computes the tag.
    sealed.set(cipher.update(plain));
    cipher.final();
    sealed.set(cipher.getAuthTag(), plain.length);
    return sealed;
  }

  /** Undefined unless `sealed` came from `seal` with the same key, nonce and `aad`. */
  open(nonce: Uint8Array, sealed: Uint8Array, aad?: Uint8Array): Uint8Array | undefined {
    assert(nonce.length === NONCE_BYTES, 'a nonce must have 12 bytes');
    const length = sealed.length - TAG_BYTES;
    if (length < 0) return undefined;
    const decipher = createDecipheriv(ALGORITHM, this.#key, nonce);
    if (aad !== undefined) decipher.setAAD(aad);
    decipher.setAuthTag(sealed.subarray(length));
    const plain = decipher.update(sealed.subarray(0, length));
    try {
      decipher.final();
    } catch {
      return undefined;
    }
    return plainBytes(plain);
  }

  /**
   * Decrypts the part of a sealed text that begins at `offset`, a multiple of 16. Nothing is
   * authenticated: the caller must know that `ciphertext` is part of a text that `open` has accepted.
   */
  decryptVerified(nonce: Uint8Array, offset: number, ciphertext: Uint8Array): Uint8Array {
    assert(offset % AES_BLOCK_BYTES === 0, 'decryption must begin at a block');
    const counter = Buffer.alloc(AES_BLOCK_BYTES);
    counter.set(nonce);
    counter.writeUInt32BE(FIRST_COUNT + offset / AES_BLOCK_BYTES, NONCE_BYTES);
    return plainBytes(createDecipheriv('aes-256-ctr', this.#key, counter).update(ciphertext));
  }
}
