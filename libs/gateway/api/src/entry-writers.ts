/**
 * Writes an `Entry` straight from a stored record, as JSON or protobuf, without building a message
 * object.
 *
 * Adjacent small fields share one check of the buffer's capacity:
 *   1. `writer.reserve(n)` returns a view with room for n more bytes after `writer.length`.
 *   2. Each `put…` function writes at an offset of that view, and returns the next offset.
 *   3. `writer.commit` makes the last offset the writer's new length.
 *
 * Invariant: the output is byte for byte what `encodeJson` and `encodeMessage` produce for the same
 * record.
 */
import { crc32c } from '@kvstore/std';
import { textOfBytes } from './json/encoding.ts';
import type { JsonWriter } from './json/json-writer.ts';
import { INT_BYTES_MAX, putInt, putTime, TIME_BYTES_MAX } from './json/json-numbers.ts';
import {
  LiteralCache,
  type Literal,
  literal,
  LITERAL_SLACK_BYTES,
  putHex,
  putLiteral,
} from './literal.ts';
import {
  BYTES,
  putTimestamp,
  putVarint,
  VARINT,
  VARINT_BYTES_MAX,
} from './protobuf/proto-numbers.ts';
import type { ProtoWriter } from './protobuf/proto-writer.ts';

/** A key, either as a string or as the UTF-8 in `bytes[from, to)`. */
export type EntryKey =
  string | { readonly bytes: Uint8Array; readonly from: number; readonly to: number };

/** The fields of an entry if only keys are listed. */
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
  /** Stored for a chunked value. The checksum of any other value is computed. */
  readonly checksum?: number | undefined;
  /** Set if the value is large, and therefore omitted. */
  readonly chunks?: { readonly bytes: number } | undefined;
}

/** The field numbers of `Entry` in `kvstore.proto`. */
const Field = {
  namespace: 1,
  key: 2,
  value: 3,
  contentType: 4,
  tags: 5,
  version: 6,
  createRevision: 7,
  modRevision: 8,
  createdAt: 10,
  updatedAt: 11,
  expiresAt: 12,
  contentEncoding: 13,
  checksum: 14,
  lease: 16,
  omittedBytes: 17,
} as const;

const KEY = literal('{"key":');
const VALUE = member('value');
const OMITTED_BYTES = member('omitted_bytes');
const AS_BASE64 = literal(',"encoding":"base64"');
const AS_UTF8 = literal(',"encoding":"utf8"');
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
const LEASE = member('lease');
const END = literal('}');
const QUOTE = 0x22;

/** Enough for any JSON property name with its punctuation, or for the checksum. */
const NAME_BYTES_MAX = 32;
/**
 * Room for the output of `putJsonNumbers`: three integers and three timestamps, each with its name.
 */
const JSON_NUMBERS_BYTES_MAX = 6 * NAME_BYTES_MAX + 3 * (INT_BYTES_MAX + TIME_BYTES_MAX);
const JSON_END_BYTES_MAX = 3 * NAME_BYTES_MAX + INT_BYTES_MAX;
/**
 * Room for the output of `putNumberFields`: three integers of two varints each (protobuf tag and
 * value), and three timestamps that each fit into the space of three varints.
 */
const PROTO_NUMBERS_BYTES_MAX = 15 * VARINT_BYTES_MAX;

const jsonNamespaces = new LiteralCache((name) => `,"namespace":${JSON.stringify(name)}`);
const jsonContentTypes = new LiteralCache((name) => `,"content_type":${JSON.stringify(name)}`);
const protoNamespaces = new LiteralCache((name) => name);
const protoContentTypes = new LiteralCache((name) => name);

/**
 * Writes an entry as a complete JSON object. The value is written as text if it is valid UTF-8, and
 * otherwise as base64.
 */
export function writeEntryJson(
  writer: JsonWriter,
  namespace: string,
  key: EntryKey,
  record: EntryRecord,
): void {
  const { value, chunks, contentEncoding } = record;
  beginJson(writer, key).literal(jsonNamespaces.get(namespace));
  if (chunks !== undefined) writer.literal(OMITTED_BYTES).int(chunks.bytes);
  else {
    const wasWrittenAsText = writer.literal(VALUE).tryUtf8(value, 0, value.length);
    if (wasWrittenAsText) writer.literal(AS_UTF8);
    else writer.base64(value).literal(AS_BASE64);
  }
  writer.literal(jsonContentTypes.get(record.contentType));
  if (contentEncoding !== undefined) writer.literal(CONTENT_ENCODING).text(contentEncoding);
  writer.commit(putJsonNumbers(writer.reserve(JSON_NUMBERS_BYTES_MAX), writer.length, record));
  if (record.tags.length === 0) writer.literal(NO_TAGS);
  else writer.literal(TAGS).raw(JSON.stringify(tagsOf(record)));
  const checksum = checksumOf(record, value);
  writer.commit(
    putJsonEnd(writer.reserve(JSON_END_BYTES_MAX), writer.length, checksum, record.lease),
  );
}

function putJsonNumbers(view: DataView, start: number, record: EntryRecord): number {
  let at = putInt(view, putLiteral(view, start, VERSION), record.version);
  at = putInt(view, putLiteral(view, at, CREATE_REVISION), record.createRevision);
  at = putInt(view, putLiteral(view, at, MOD_REVISION), record.modRevision);
  at = putTime(view, putLiteral(view, at, CREATED_AT), record.createdAt);
  at = putTime(view, putLiteral(view, at, UPDATED_AT), record.updatedAt);
  const { expiresAt } = record;
  return expiresAt === undefined ? at : putTime(view, putLiteral(view, at, EXPIRES_AT), expiresAt);
}

function putJsonEnd(
  view: DataView,
  start: number,
  checksum: number | undefined,
  lease: number | undefined,
): number {
  let at = start;
  if (checksum !== undefined) {
    at = putHex(view, putLiteral(view, start, CHECKSUM), checksum);
    view.setUint8(at++, QUOTE);
  }
  if (lease !== undefined) at = putInt(view, putLiteral(view, at, LEASE), lease);
  return putLiteral(view, at, END);
}

/** Writes a keys-only entry as a complete JSON object. */
export function writeKeyJson(writer: JsonWriter, key: EntryKey, entry: EntryVersion): void {
  beginJson(writer, key).literal(VERSION).int(entry.version);
  writer.literal(MOD_REVISION).int(entry.modRevision).literal(END);
}

function beginJson(writer: JsonWriter, key: EntryKey): JsonWriter {
  writer.literal(KEY);
  if (typeof key === 'string') return writer.text(key);
  if (writer.tryUtf8(key.bytes, key.from, key.to)) return writer;
  // The key is not valid UTF-8, so `tryUtf8` has written nothing.
  return writer.text(textOfBytes(key.bytes.subarray(key.from, key.to), 'utf8'));
}

/** Writes the fields of the message, without a length prefix. */
export function writeEntryFields(
  writer: ProtoWriter,
  namespace: string,
  key: EntryKey,
  record: EntryRecord,
): void {
  const { value, chunks, contentEncoding, lease } = record;
  writeLiteralField(writer, Field.namespace, protoNamespaces.get(namespace));
  writeProtoKey(writer, key);
  if (chunks === undefined) writer.bytes(Field.value, value);
  writeLiteralField(writer, Field.contentType, protoContentTypes.get(record.contentType));
  if (record.tags.length > 0) writer.entryTexts(Field.tags, tagsOf(record));
  writer.commit(putNumberFields(writer.reserve(PROTO_NUMBERS_BYTES_MAX), writer.length, record));
  if (contentEncoding !== undefined) writer.text(Field.contentEncoding, contentEncoding);
  const checksum = checksumOf(record, value);
  if (checksum !== undefined)
    writer.commit(putChecksumField(writer.reserve(NAME_BYTES_MAX), writer.length, checksum));
  if (lease !== undefined) writer.entryInt(Field.lease, lease);
  if (chunks !== undefined) writer.entryInt(Field.omittedBytes, chunks.bytes);
}

function writeLiteralField(writer: ProtoWriter, field: number, name: Literal): void {
  if (name.length === 0) return;
  const view = writer.reserve(1 + VARINT_BYTES_MAX + name.length + LITERAL_SLACK_BYTES);
  const at = putVarint(view, putTag(view, writer.length, field, BYTES), name.length);
  writer.commit(putLiteral(view, at, name));
}

function putNumberFields(view: DataView, start: number, record: EntryRecord): number {
  let at = putUintField(view, start, Field.version, record.version);
  at = putUintField(view, at, Field.createRevision, record.createRevision);
  at = putUintField(view, at, Field.modRevision, record.modRevision);
  at = putTimestamp(view, putTag(view, at, Field.createdAt, BYTES), record.createdAt);
  at = putTimestamp(view, putTag(view, at, Field.updatedAt, BYTES), record.updatedAt);
  const { expiresAt } = record;
  if (expiresAt === undefined) return at;
  return putTimestamp(view, putTag(view, at, Field.expiresAt, BYTES), expiresAt);
}

function putChecksumField(view: DataView, start: number, checksum: number): number {
  const at = putTag(view, start, Field.checksum, BYTES);
  // The field's length: the prefix and eight hexadecimal digits.
  view.setUint8(at, CRC32C.length + 8);
  return putHex(view, putLiteral(view, at + 1, CRC32C), checksum);
}

function putUintField(view: DataView, at: number, field: number, value: number): number {
  return value === 0 ? at : putVarint(view, putTag(view, at, field, VARINT), value);
}

/**
 * Writes a one-byte protobuf tag (field number and wire type), so the field number must be below
 * 16.
 */
function putTag(view: DataView, at: number, field: number, wireType: number): number {
  view.setUint8(at, (field << 3) | wireType);
  return at + 1;
}

/** Writes the fields of a keys-only entry, without a length prefix. */
export function writeKeyFields(writer: ProtoWriter, key: EntryKey, entry: EntryVersion): void {
  writeProtoKey(writer, key)
    .uint(Field.version, entry.version)
    .uint(Field.modRevision, entry.modRevision);
}

function writeProtoKey(writer: ProtoWriter, key: EntryKey): ProtoWriter {
  return typeof key === 'string'
    ? writer.text(Field.key, key)
    : writer.textFromBytes(Field.key, key.bytes, key.from, key.to);
}

/** The CRC-32C of the whole value, as a signed 32-bit integer. An omitted value may have none. */
function checksumOf(record: EntryRecord, value: Uint8Array): number | undefined {
  if (record.chunks === undefined) return crc32c(value) | 0;
  return record.checksum === undefined ? undefined : record.checksum | 0;
}

function tagsOf({ tags }: EntryRecord): Readonly<Record<string, string>> {
  return Object.fromEntries(tags.map(({ name, value }) => [name, value]));
}

function member(name: string) {
  return literal(`,"${name}":`);
}
