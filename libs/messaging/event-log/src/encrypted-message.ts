/**
 * An encrypted message of the JetStream stream that archives the log. The message carries its data
 * key, wrapped (encrypted) with the master key, so a reader needs only the master key.
 *
 *   frame of kind `encryptedArchive`, body: u16+wrapped data key · salt (16) · encrypted body of a plain message · tag (16)
 *
 * The cipher's key is derived from the data key and the random salt. It therefore differs for each
 * message, which makes a constant nonce safe.
 *
 * The frame's MAC covers the encrypted bytes, and is checked before the data key is unwrapped. So a
 * damaged message is never mistaken for one whose master key is missing.
 */
import { randomBytes } from 'node:crypto';
import { claimedKind, type FrameCodec, FrameKind, FrameRefusal } from '@kvstore/contract';
import {
  type DataKey,
  decodeWrappedKey,
  encodeWrappedKey,
  FileCipher,
  type Keyring,
  missingKey,
  NONCE_BYTES,
  type WrappedKey,
} from '@kvstore/encryption';
import { ByteReader, ByteWriter } from '@kvstore/std';

const SALT_BYTES = 16;
const PURPOSE = 'archive';
const NONCE = new Uint8Array(NONCE_BYTES);

export interface EncryptedBody {
  readonly key: WrappedKey;
  readonly salt: Uint8Array;
  readonly encrypted: Uint8Array;
}

export function encryptBody({ wrapped, secret }: DataKey, plain: Uint8Array): Uint8Array {
  const salt = randomBytes(SALT_BYTES);
  const encrypted = new FileCipher(secret, salt, PURPOSE).seal(NONCE, plain);
  return new ByteWriter().bytes16(encodeWrappedKey(wrapped)).raw(salt).raw(encrypted).finish();
}

/** Returns undefined unless the message is an encrypted frame from this cluster. */
export function encryptedBodyOf(
  frames: FrameCodec,
  message: Uint8Array,
): EncryptedBody | undefined {
  if (claimedKind(message) !== FrameKind.encryptedArchive) return undefined;
  return frames.receive(message, FrameKind.encryptedArchive, (body) => {
    const reader = new ByteReader(body);
    const key = decodeWrappedKey(reader.bytes16());
    return { key, salt: reader.raw(SALT_BYTES), encrypted: reader.raw(reader.remaining) };
  })?.body;
}

/**
 * Returns undefined if the authentication tag is wrong, and counts that in `frames`. Rejects with
 * `KeyUnavailableError`.
 */
export async function decryptBody(
  frames: FrameCodec,
  keyring: Keyring | undefined,
  { key, salt, encrypted }: EncryptedBody,
): Promise<Uint8Array | undefined> {
  if (keyring === undefined) throw missingKey(key);
  const { secret } = await keyring.open(key);
  const plain = new FileCipher(secret, salt, PURPOSE).open(NONCE, encrypted);
  if (plain === undefined) frames.recordRefusal(FrameRefusal.malformed);
  return plain;
}
