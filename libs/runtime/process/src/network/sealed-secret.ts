/**
 * Encrypts a secret for one receiver, over a connection that others may read. Both sides create an
 * ephemeral key pair, the sender a new one for each secret. The cipher is AES-256-GCM, with a key
 * derived by X25519 and HKDF. That key is used only once, so the nonce can be zero.
 *
 *   sealed: public key of the sender (44 bytes, SPKI) · ciphertext · 16 bytes tag, in base64
 */
import {
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';

const SPKI_BYTES = 44;
const TAG_BYTES = 16;
const CIPHER = 'aes-256-gcm';
const NONCE = Buffer.alloc(12);

export interface SecretReceiver {
  /** In base64. */
  readonly publicKey: string;
  /** Returns undefined if the secret was sealed for another receiver, or was tampered with. */
  open(sealed: string): Uint8Array | undefined;
}

export function secretReceiver(): SecretReceiver {
  const { publicKey, privateKey } = generateKeyPairSync('x25519');
  const ownPublicKey = spkiOf(publicKey);
  return {
    publicKey: ownPublicKey.toString('base64'),
    open(sealed) {
      const bytes = Buffer.from(sealed, 'base64');
      const senderSpki = bytes.subarray(0, SPKI_BYTES);
      const key = publicKeyOf(senderSpki);
      if (key === undefined || bytes.length < SPKI_BYTES + TAG_BYTES) return undefined;
      const decipher = createDecipheriv(
        CIPHER,
        deriveKey(privateKey, key, ownPublicKey, senderSpki),
        NONCE,
      );
      decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
      try {
        const ciphertext = bytes.subarray(SPKI_BYTES, -TAG_BYTES);
        return Buffer.concat([decipher.update(ciphertext), decipher.final()]);
      } catch {
        return undefined;
      }
    },
  };
}

/** Returns undefined if `publicKey` is invalid. */
export function sealSecret(publicKey: string, secret: Uint8Array): string | undefined {
  const receiverSpki = Buffer.from(publicKey, 'base64');
  const key = publicKeyOf(receiverSpki);
  if (key === undefined) return undefined;
  const pair = generateKeyPairSync('x25519');
  const ownPublicKey = spkiOf(pair.publicKey);
  const cipher = createCipheriv(
    CIPHER,
    deriveKey(pair.privateKey, key, receiverSpki, ownPublicKey),
    NONCE,
  );
  const ciphertext = Buffer.concat([cipher.update(secret), cipher.final()]);
  return Buffer.concat([ownPublicKey, ciphertext, cipher.getAuthTag()]).toString('base64');
}

function spkiOf(key: KeyObject): Buffer {
  return key.export({ type: 'spki', format: 'der' });
}

function publicKeyOf(spki: Buffer): KeyObject | undefined {
  try {
    const key = createPublicKey({ key: spki, type: 'spki', format: 'der' });
    // A trial exchange throws for a key of another type, and for an unusable one such as all zeros.
    diffieHellman({ privateKey: generateKeyPairSync('x25519').privateKey, publicKey: key });
    return key;
  } catch {
    return undefined;
  }
}

function deriveKey(
  privateKey: KeyObject,
  publicKey: KeyObject,
  receiverSpki: Buffer,
  senderSpki: Buffer,
) {
  const shared = diffieHellman({ privateKey, publicKey });
  const salt = Buffer.concat([receiverSpki, senderSpki]);
  return Buffer.from(hkdfSync('sha256', shared, salt, 'kvstore invitation', 32));
}
