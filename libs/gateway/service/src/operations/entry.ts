/** Converts stored data to its form in the API: entries, checksums, tags, and keys as text. */
import type { Draft, Entry } from '@kvstore/api';
import type { KvEntry } from '@kvstore/cluster-client';
import { crc32c } from '@kvstore/std';

const DIGITS = Buffer.from('0123456789abcdef');
const NO_TAGS: Readonly<Record<string, string>> = Object.freeze({});
const NO_BYTES = Buffer.alloc(0);

/** An entry in an answer. If `chunks` is set, the value is omitted. */
export interface ShownEntry extends Omit<KvEntry, 'chunks'> {
  readonly chunks?: { readonly bytes: number };
}

/** Shows a value that the answer has no room for like a large one: by its size and checksum. */
export function withoutValue(entry: KvEntry): ShownEntry {
  const { value } = entry;
  if (value.length === 0) return entry;
  return { ...entry, value: NO_BYTES, chunks: { bytes: value.length }, checksum: crc32c(value) };
}

/**
 * Omits a large value (one that is stored in `chunks`), because an answer with several entries
 * could not hold it.
 *
 * Entries have the same properties in the same order, set or not, because codecs read objects of a
 * single shape faster.
 */
export function entryOf(namespace: string, key: string, entry: ShownEntry): Draft<Entry> {
  const { chunks } = entry;
  return {
    key,
    namespace,
    value: chunks === undefined ? entry.value : undefined,
    omitted_bytes: chunks?.bytes,
    content_type: entry.contentType,
    content_encoding: entry.contentEncoding,
    version: entry.version,
    create_revision: entry.createRevision,
    mod_revision: entry.modRevision,
    created_at: entry.createdAt,
    updated_at: entry.updatedAt,
    expires_at: entry.expiresAt,
    tags: tagsOf(entry),
    checksum: storedChecksumOf(entry) || undefined,
    lease: entry.lease,
  };
}

/** The record of a large value stores its checksum. An omitted value that was not read has none. */
export function storedChecksumOf({ value, chunks, checksum }: ShownEntry): string {
  if (chunks === undefined) return checksumOf(value);
  return checksum === undefined ? '' : formatChecksum(checksum);
}

export function checksumOf(value: Uint8Array): string {
  return formatChecksum(crc32c(value));
}

/**
 * Returns `crc32c:` (the first seven character codes) and eight hex digits. One `fromCharCode` call
 * produces a flat string, which codecs read faster than a string built by concatenation.
 */
function formatChecksum(sum: number): string {
  const high = sum >>> 16;
  // prettier-ignore
  return String.fromCharCode(
    99, 114, 99, 51, 50, 99, 58,
    digit(high >>> 12), digit(high >>> 8), digit(high >>> 4), digit(high),
    digit(sum >>> 12), digit(sum >>> 8), digit(sum >>> 4), digit(sum),
  );
}

function digit(value: number): number {
  return DIGITS[value & 15] as number;
}

export function tagsOf({ tags }: ShownEntry): Readonly<Record<string, string>> {
  if (tags.length === 0) return NO_TAGS;
  return Object.fromEntries(tags.map(({ name, value }) => [name, value]));
}

/** Only the etcd port writes keys that are not UTF-8. Their invalid bytes become U+FFFD. */
export function decodeKey(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('utf8');
}

/** Like `decodeKey`, but converts all keys in one call, which is several times faster. */
export function decodeKeys(keys: readonly Uint8Array[]): readonly string[] {
  let length = 0;
  for (const key of keys) length += key.length;
  const joined = Buffer.allocUnsafe(length);
  let combinedBits = 0;
  let at = 0;
  for (const key of keys) {
    for (let i = 0; i < key.length; i++) {
      const byte = key[i] as number;
      combinedBits |= byte;
      joined[at++] = byte;
    }
  }
  // The top bit is set if any byte is not ASCII. String offsets then differ from byte offsets, so
  // decode each key separately.
  if (combinedBits >= 0x80) return keys.map(decodeKey);
  const text = joined.toString('latin1');
  let end = 0;
  return keys.map((key) => {
    const start = end;
    end += key.length;
    return text.slice(start, end);
  });
}
