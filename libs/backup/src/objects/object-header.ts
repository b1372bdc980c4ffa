/**
 * The first bytes of a sealed (encrypted or checksummed) backup object, in this order:
 *
 *   `KVBACKUP` · u8 version · u8 compression · u8 encryption · u8 id length · key id · salt
 *
 * The salt has 32 bytes. Its first half is random. Its second half comes from the SHA-256 of the
 * first half and the object's path. So an object at the wrong path can be told from one with
 * damaged content, even without a key.
 */
import { createHash, randomBytes } from 'node:crypto';
import { ByteReader, ByteWriter, equalBytes } from '@kvstore/std';
import { damaged, newerFormat } from './damage.ts';

export const ObjectCompression = { none: 0, zstd: 1 } as const;
export type ObjectCompression = (typeof ObjectCompression)[keyof typeof ObjectCompression];

export interface ObjectHeader {
  readonly compression: ObjectCompression;
  /** Undefined if the object is not encrypted. */
  readonly keyId: string | undefined;
  readonly salt: Uint8Array;
}

const MAGIC = Buffer.from('KVBACKUP');
const VERSION = 1;
const Encryption = { none: 0, aesGcm: 1 } as const;
const KEY_ID_BYTES = 8;
const SALT_BYTES = 32;
const RANDOM_BYTES = 16;

/** Size of the header's fixed prefix, which ends with the length of the key id. */
export const HEADER_START_BYTES = MAGIC.length + 4;
export const HEADER_BYTES_MIN = HEADER_START_BYTES + SALT_BYTES;

export function saltFor(path: string): Uint8Array {
  return withPathHash(randomBytes(RANDOM_BYTES), path);
}

export function encodeObjectHeader({ compression, keyId, salt }: ObjectHeader): Uint8Array {
  return new ByteWriter()
    .raw(MAGIC)
    .u8(VERSION)
    .u8(compression)
    .u8(keyId === undefined ? Encryption.none : Encryption.aesGcm)
    .bytes8(Buffer.from(keyId ?? '', 'hex'))
    .raw(salt)
    .finish();
}

/**
 * How many bytes the header has after its first `HEADER_START_BYTES`. Throws `BackupError` if
 * `start` is not the beginning of an object that this version can read.
 */
export function headerRestBytes(path: string, start: Uint8Array): number {
  if (start.length < HEADER_START_BYTES) throw damaged(path, 'is truncated within its header');
  const reader = new ByteReader(start);
  if (!equalBytes(reader.raw(MAGIC.length), MAGIC)) throw damaged(path, 'is not a backup object');
  const version = reader.u8();
  if (version > VERSION) throw newerFormat(path, `the format ${version}`);
  const compression = reader.u8();
  if (compression > ObjectCompression.zstd)
    throw newerFormat(path, `the compression ${compression}`);
  const encryption = reader.u8();
  if (encryption > Encryption.aesGcm) throw newerFormat(path, `the encryption ${encryption}`);
  const keyIdBytes = reader.u8();
  const expectedKeyIdBytes = encryption === Encryption.none ? 0 : KEY_ID_BYTES;
  if (version === 0 || keyIdBytes !== expectedKeyIdBytes)
    throw damaged(path, 'has a damaged header');
  return keyIdBytes + SALT_BYTES;
}

/**
 * Decodes the whole header. Throws `BackupError` if the header is invalid or the object was written
 * for a different path.
 */
export function decodeObjectHeader(path: string, bytes: Uint8Array): ObjectHeader {
  const restBytes = headerRestBytes(path, bytes.subarray(0, HEADER_START_BYTES));
  if (bytes.length < HEADER_START_BYTES + restBytes)
    throw damaged(path, 'is truncated within its header');
  if (bytes.length > HEADER_START_BYTES + restBytes) throw damaged(path, 'has a damaged header');
  const reader = new ByteReader(bytes);
  // The magic, the version and the encryption byte are skipped: `headerRestBytes` has checked them.
  reader.raw(MAGIC.length + 1);
  const compression = reader.u8() as ObjectCompression;
  reader.u8();
  const keyId = reader.bytes8();
  const salt = reader.raw(SALT_BYTES);
  if (!equalBytes(salt, withPathHash(salt.subarray(0, RANDOM_BYTES), path))) {
    throw damaged(path, 'holds another object, or its header is damaged');
  }
  return {
    compression,
    keyId: keyId.length === 0 ? undefined : Buffer.from(keyId).toString('hex'),
    salt,
  };
}

function withPathHash(random: Uint8Array, path: string): Uint8Array {
  const pathHash = createHash('sha256').update(random).update(path).digest();
  return Buffer.concat([random, pathHash.subarray(0, SALT_BYTES - RANDOM_BYTES)]);
}
