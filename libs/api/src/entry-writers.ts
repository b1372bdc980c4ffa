/**
 * Writes an `Entry` straight from a stored record, as JSON or protobuf, without making a message of it.
 *
 * Invariant: the bytes are those that `encodeJson` and `encodeMessage` give for the message of the same record.
 */
import { crc32c } from '@kvstore/std';
import { textOfBytes } from './json/encoding.ts';
import type { JsonWriter } from './json/json-writer.ts';
import { literal } from './literal.ts';
import type { ProtoWriter } from './protobuf/proto-writer.ts';

/** Text, or the UTF-8 in `bytes[from, to)`. */
export type EntryKey =
  string | { readonly bytes: Uint8Array; readonly from: number; readonly to: number };

/** What an entry shows if only keys are listed. */
export interface EntryVersion {
  readonly version: number;
  readonly modRevision: number;
}

/** A stored value with its attributes. */
export interface EntryRecord extends EntryVersion {
  readonly createRevision: number;
  readonly createdAt: number;
  readonly updatedAt: number;
  readonly expiresAt: number | undefined;
  readonly contentType: string;
  readonly tags: readonly { readonly name: string; readonly value: string }[];
  readonly value: Uint8Array;
  readonly contentEncoding?: string | undefined;
  readonly lease?: number | undefined;
  /** Of a value in chunks. That of any other is computed. */
  readonly checksum?: number | undefined;
  /** The value is large, and is left out. */
  readonly chunks?: { readonly bytes: number } | undefined;
}

const KEY = literal('{"key":');
const NAMESPACE = member('namespace');
const VALUE = member('value');
const AS_UTF8 = literal(',"encoding":"utf8"');
const AS_BASE64 = literal(',"encoding":"base64"');
const OMITTED_BYTES = member('omitted_bytes');
const CONTENT_TYPE = member('content_type');
const CONTENT_ENCODING = member('content_encoding');
const VERSION = member('version');
const CREATE_REVISION = member('create_revision');
const MOD_REVISION = member('mod_revision');
const CREATED_AT = member('created_at');
const UPDATED_AT = member('updated_at');
const EXPIRES_AT = member('expires_at');
const TAGS = member('tags');
const NO_TAGS = literal(',"tags":{}');
const CHECKSUM = literal(',"checksum":"crc32c:');
const CRC32C = literal('crc32c:');
const QUOTE = literal('"');
const LEASE = member('lease');
const END = literal('}');

/** A whole object. */
export function writeEntryJson(
  to: JsonWriter,
  namespace: string,
  key: EntryKey,
  record: EntryRecord,
): void {
  const { value, chunks, contentEncoding, expiresAt, lease } = record;
  beginJson(to, key).literal(NAMESPACE).name(namespace);
  if (chunks !== undefined) to.literal(OMITTED_BYTES).int(chunks.bytes);
  else if (to.literal(VALUE).utf8(value, 0, value.length)) to.literal(AS_UTF8);
  else to.base64(value).literal(AS_BASE64);
  to.literal(CONTENT_TYPE).name(record.contentType);
  if (contentEncoding !== undefined) to.literal(CONTENT_ENCODING).text(contentEncoding);
  to.literal(VERSION).int(record.version);
  to.literal(CREATE_REVISION).int(record.createRevision);
  to.literal(MOD_REVISION).int(record.modRevision);
  to.literal(CREATED_AT).time(record.createdAt);
  to.literal(UPDATED_AT).time(record.updatedAt);
  if (expiresAt !== undefined) to.literal(EXPIRES_AT).time(expiresAt);
  if (record.tags.length === 0) to.literal(NO_TAGS);
  else to.literal(TAGS).raw(JSON.stringify(tagsOf(record)));
  to.literal(CHECKSUM).hex(checksumOf(record, value)).literal(QUOTE);
  if (lease !== undefined) to.literal(LEASE).int(lease);
  to.literal(END);
}

/** A whole object. */
export function writeKeyJson(to: JsonWriter, key: EntryKey, of: EntryVersion): void {
  beginJson(to, key).literal(VERSION).int(of.version);
  to.literal(MOD_REVISION).int(of.modRevision).literal(END);
}

function beginJson(to: JsonWriter, key: EntryKey): JsonWriter {
  to.literal(KEY);
  if (typeof key === 'string') return to.text(key);
  if (to.utf8(key.bytes, key.from, key.to)) return to;
  return to.text(textOfBytes(key.bytes.subarray(key.from, key.to), 'utf8'));
}

/** The fields of the message, without its length. */
export function writeEntryFields(
  to: ProtoWriter,
  namespace: string,
  key: EntryKey,
  record: EntryRecord,
): void {
  const { value, chunks, contentEncoding, expiresAt, lease } = record;
  keyField(to.name(1, namespace), key);
  if (chunks === undefined) to.bytes(3, value);
  to.name(4, record.contentType);
  if (record.tags.length > 0) to.entryTexts(5, tagsOf(record));
  to.uint(6, record.version).uint(7, record.createRevision).uint(8, record.modRevision);
  to.entryTime(10, record.createdAt).entryTime(11, record.updatedAt);
  if (expiresAt !== undefined) to.entryTime(12, expiresAt);
  if (contentEncoding !== undefined) to.text(13, contentEncoding);
  to.hexText(14, CRC32C, checksumOf(record, value));
  if (lease !== undefined) to.entryInt(16, lease);
  if (chunks !== undefined) to.entryInt(17, chunks.bytes);
}

/** The fields of the message, without its length. */
export function writeKeyFields(to: ProtoWriter, key: EntryKey, of: EntryVersion): void {
  keyField(to, key).uint(6, of.version).uint(8, of.modRevision);
}

function keyField(to: ProtoWriter, key: EntryKey): ProtoWriter {
  return typeof key === 'string' ? to.text(2, key) : to.shortBytes(2, key.bytes, key.from, key.to);
}

function checksumOf(record: EntryRecord, value: Uint8Array): number {
  return (record.chunks === undefined ? crc32c(value) : (record.checksum ?? 0)) | 0;
}

function tagsOf({ tags }: EntryRecord): Readonly<Record<string, string>> {
  return Object.fromEntries(tags.map(({ name, value }) => [name, value]));
}

function member(name: string) {
  return literal(`,"${name}":`);
}
