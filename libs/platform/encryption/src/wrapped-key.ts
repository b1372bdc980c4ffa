/**
 * A data key in its stored form, encrypted by a master key.
 *
 *   u8 version · id (8) · u64 createdAt · u8+masterKey · u16+wrapped
 *
 * The encoding has no checksum. The containing file must provide one, to distinguish damage from a
 * wrong key.
 */
import { assert, ByteReader, ByteWriter, DecodeError, encodeUtf8 } from '@kvstore/std';

export const KEY_ID_BYTES = 8;
export const WRAPPED_KEY_BYTES_MAX = 512;

const VERSION = 1;
const PRINTABLE = /^[!-~]+$/;

export interface WrappedKey {
  /** A random id, which stays the same when the key is wrapped by another master key. */
  readonly id: Uint8Array;
  /** Name of the master key: printable ASCII without spaces, containing nothing secret. */
  readonly masterKey: string;
  /** Milliseconds since 1970. */
  readonly createdAt: number;
  readonly wrapped: Uint8Array;
}

export function keyIdText(id: Uint8Array): string {
  return Buffer.from(id).toString('hex');
}

/**
 * Identifies one wrapping of a data key. The key's id and master key name are not enough, because
 * two master keys can have the same name.
 */
export function wrappingText({ masterKey, wrapped }: WrappedKey): string {
  return `${masterKey} ${Buffer.from(wrapped).toString('base64')}`;
}

export function encodeWrappedKey(key: WrappedKey): Uint8Array {
  assert(key.id.length === KEY_ID_BYTES, 'the id of a data key must have 8 bytes');
  assert(PRINTABLE.test(key.masterKey), 'the name of a master key must be printable ASCII');
  const bytes = new ByteWriter()
    .u8(VERSION)
    .raw(key.id)
    .u64(key.createdAt)
    .bytes8(encodeUtf8(key.masterKey))
    .bytes16(key.wrapped)
    .finishCopy();
  assert(bytes.length <= WRAPPED_KEY_BYTES_MAX, 'a wrapped key is too long');
  return bytes;
}

/** `bytes` is exactly one encoded key. The result shares no memory with it. Throws `DecodeError`. */
export function decodeWrappedKey(bytes: Uint8Array): WrappedKey {
  if (bytes.length > WRAPPED_KEY_BYTES_MAX) throw new DecodeError('a wrapped key is too long');
  const reader = new ByteReader(Uint8Array.from(bytes));
  if (reader.u8() !== VERSION) throw new DecodeError('a wrapped key has an unknown version');
  const id = reader.raw(KEY_ID_BYTES);
  const createdAt = reader.u64();
  const masterKey = String.fromCharCode(...reader.bytes8());
  if (!PRINTABLE.test(masterKey)) throw new DecodeError('a master key has an invalid name');
  const wrapped = reader.bytes16();
  reader.end();
  return { id, masterKey, createdAt, wrapped };
}
