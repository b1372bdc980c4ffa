/**
 * The stored record of one version of a key. Replicas send these bytes unchanged and gateways
 * decode them, so this is also a wire format.
 *
 * Notation: `@n` is a byte offset, and `·` means "followed by". `u8+x` is a u8 length followed by
 * the bytes of x. `[flag n: x]` is present only if that flag is set.
 *
 * A live version has the kind `value`, or the kind `extended` if it has optional attributes such as
 * a lease. Builds of feature level 1 do not know those attributes. A tombstone has the kind
 * `deleted` or `expired`. A decoded record has only two kinds: 'value' for any live version (a
 * "value record"), and 'tombstone'.
 *
 *   all kinds:  @0 u8 kind · @1 u64 mod revision
 *   tombstone:  @9 u64 log time
 *   value:      @9 u64 create revision · @17 u64 version · @25 u64 created at · @33 u64 updated at
 *               · @41 u64 expires at (0: never) · @49 u32 value length · @53 value
 *               · u8+content type · u8 tag count · for each tag (u8+name · u16+value)
 *   extended:   like `value` before @49 · @49 u32 length of the whole value · @53 u8 flags
 *               · [flag 1: u8+content encoding] · [flag 2: u64 lease]
 *               · [flag 4: u32 CRC-32C of the whole value] · [flag 8: u64 upload id · u32 chunk count]
 *               · [flag 16: i64 alias of the lease] · [flag 32: u64 restored at]
 *               · u32+value (empty if stored in chunks) · content type and tags as in `value`
 *
 * The fields that the state machine reads from an earlier version (`readLiveVersion`) have fixed
 * offsets, except the lease and the chunks. Such `read…` functions pick fields out of the bytes,
 * whereas `decodeRecord` and `RecordView` decode and validate a whole record.
 */
import {
  type ByteReader,
  ByteWriter,
  DecodeError,
  decodeName,
  encodeName,
  encodeUtf8,
  type LogTimeMs,
  plainBytes,
  type Revision,
} from '@kvstore/std';
import type { Tag } from '../commands/write.ts';
import { readU32, readU64, utf8Length, writeU32, writeU64, writeUtf8 } from './fixed-fields.ts';
import type { Scratch } from './scratch.ts';
import type { Slab } from './slab.ts';
import { nonZeroId, wideIdAt, writeWideId } from '../leases/wide-ids.ts';

const RecordKind = { value: 1, deleted: 2, expired: 3, extended: 4 } as const;
const AttributeFlag = {
  contentEncoding: 1,
  lease: 2,
  checksum: 4,
  chunks: 8,
  leaseAlias: 16,
  restoredAt: 32,
} as const;
const ALL_ATTRIBUTE_FLAGS = 63;

const NOTHING = new Uint8Array(0);
const NO_VIEW = new DataView(NOTHING.buffer);
const NO_TAGS: readonly Tag[] = [];
const NO_OFFSET = -1;
const WORD_BYTES = 4;
/** The two lengths that precede the name and the value of a tag. */
const TAG_LENGTHS_BYTES = 3;
/**
 * The end of the fixed fields. A record of kind `value` has its value here, and a record of kind
 * `extended` has its flags.
 */
const FIXED_FIELDS_END = 53;
const TOMBSTONE_BYTES = 17;
const MOD_REVISION_OFFSET = 1;
const REMOVED_AT_OFFSET = 9;
const CREATE_REVISION_OFFSET = 9;
const VERSION_OFFSET = 17;
const CREATED_AT_OFFSET = 25;
const UPDATED_AT_OFFSET = 33;
const EXPIRES_AT_OFFSET = 41;
const VALUE_LENGTH_OFFSET = 49;

export type TombstoneCause = 'delete' | 'expire';

export interface ValueRecord {
  readonly kind: 'value';
  readonly modRevision: Revision;
  readonly createRevision: Revision;
  /** Starts at 1 when the key is created, and increases with each write. */
  readonly version: number;
  readonly createdAt: LogTimeMs;
  readonly updatedAt: LogTimeMs;
  readonly expiresAt: LogTimeMs | undefined;
  readonly contentType: string;
  readonly tags: readonly Tag[];
  readonly value: Uint8Array;
  readonly contentEncoding?: string;
  /** The key expires with this lease. */
  readonly lease?: number;
  /** The id that a client has chosen for that lease (`wide-ids.ts`). */
  readonly leaseAlias?: bigint;
  /** CRC-32C of the whole value. Stored for chunked values. */
  readonly checksum?: number;
  /** The value consists of these chunks, and `value` is empty. */
  readonly chunks?: Chunks;
  /** Log time at which a restore wrote this version. `updatedAt` is then that of the backup. */
  readonly restoredAt?: LogTimeMs;
}

type OptionalAttribute =
  'contentEncoding' | 'lease' | 'leaseAlias' | 'checksum' | 'chunks' | 'restoredAt';

/**
 * The input for encoding a record. The optional attributes may be undefined, so that all these
 * objects have the same V8 shape.
 */
type RecordFields = Omit<ValueRecord, 'kind' | OptionalAttribute> & {
  readonly [Name in OptionalAttribute]?: ValueRecord[Name] | undefined;
};

export interface Chunks {
  readonly upload: number;
  readonly count: number;
  readonly bytes: number;
}

export interface TombstoneRecord {
  readonly kind: 'tombstone';
  readonly modRevision: Revision;
  readonly cause: TombstoneCause;
  /** Log time of the removal. */
  readonly removedAt: LogTimeMs;
}

export type StoredRecord = ValueRecord | TombstoneRecord;

/**
 * The fields of a live version that are needed to apply commands and serve reads. They can be read
 * without decoding the whole record.
 */
export interface LiveVersion {
  readonly modRevision: Revision;
  readonly createRevision: Revision;
  readonly version: number;
  readonly createdAt: LogTimeMs;
  readonly expiresAt: LogTimeMs | undefined;
  /** The key expires with this lease. */
  readonly lease: number | undefined;
  readonly leaseAlias: bigint | undefined;
  readonly valueLength: number;
  /** The value consists of these chunks. */
  readonly chunks: Chunks | undefined;
}

/** Undefined for a tombstone. Throws `DecodeError`. */
export function readLiveVersion(record: Uint8Array): LiveVersion | undefined {
  if (!isValueRecord(record)) return undefined;
  const { lease, leaseAlias, chunks } =
    record[0] === RecordKind.extended ? readLeaseAndChunks(record) : NO_LEASE_OR_CHUNKS;
  return {
    modRevision: readU64(record, MOD_REVISION_OFFSET) as Revision,
    createRevision: readU64(record, CREATE_REVISION_OFFSET) as Revision,
    version: readU64(record, VERSION_OFFSET),
    createdAt: readU64(record, CREATED_AT_OFFSET) as LogTimeMs,
    expiresAt: readExpiresAt(record),
    lease,
    leaseAlias,
    valueLength: readValueLength(record),
    chunks,
  };
}

/**
 * Whether these leading bytes of a record have its fixed fields and optional attributes. That is
 * enough for every `read…` function here, and for `withoutContent`.
 */
export function coversAttributes(head: Uint8Array): boolean {
  if (head[0] !== RecordKind.extended) return head.length >= FIXED_FIELDS_END;
  return head.length >= attributeOffset(head, ALL_ATTRIBUTE_FLAGS + 1);
}

/**
 * The bytes of the names and values of a value record's tags. `head` must cover the attributes, and
 * `trailer` is as in `KEY_RULES.valueTrailers`. Undefined if the trailer lacks the number of tags.
 */
export function readTagBytes(
  head: Uint8Array,
  trailer: Uint8Array,
  recordLength: number,
): number | undefined {
  if (isChunked(head)) return undefined;
  const typeAt = valueOffsetOf(head) - FIXED_FIELDS_END;
  const countAt = typeAt + 1 + (trailer[typeAt] ?? 0);
  const count = trailer[countAt];
  if (count === undefined) return undefined;
  const tagsStart = trailerOffset(head) + countAt + 1;
  return recordLength - tagsStart - count * TAG_LENGTHS_BYTES;
}

/** Where the trailer of a value record begins, unless its value is in chunks. */
export function trailerOffset(head: Uint8Array): number {
  return FIXED_FIELDS_END + readValueLength(head);
}

/**
 * A record with everything but its value. It looks like that of a large value: `chunks.bytes` is
 * the size, but there are no chunks to read, and no checksum. `trailer` must reach to the end of the
 * record, which must have a value of its own.
 */
export function outlineOf(head: Uint8Array, trailer: Uint8Array): Uint8Array {
  const valueOffset = valueOffsetOf(head);
  const typeAndTags = trailer.subarray(valueOffset - FIXED_FIELDS_END);
  const emptied = new Uint8Array(valueOffset + typeAndTags.length);
  // Both kinds of record have the length of their value just before it, which stays 0.
  emptied.set(head.subarray(0, valueOffset - WORD_BYTES));
  emptied.set(typeAndTags, valueOffset);
  writeU32(emptied, VALUE_LENGTH_OFFSET, 0);
  const chunks = { upload: 0, count: 0, bytes: readValueLength(head) };
  return encodeValueRecord({ ...(decodeRecord(emptied) as ValueRecord), chunks });
}

export function isChunked(head: Uint8Array): boolean {
  return head[0] === RecordKind.extended && readLeaseAndChunks(head).chunks !== undefined;
}

function valueOffsetOf(head: Uint8Array): number {
  return head[0] === RecordKind.extended
    ? attributeOffset(head, ALL_ATTRIBUTE_FLAGS + 1) + WORD_BYTES
    : FIXED_FIELDS_END;
}

/** Where the attribute of `flag` begins in a record of kind `extended`: after those of lower flags. */
function attributeOffset(record: Uint8Array, flag: number): number {
  const preceding = (record[FIXED_FIELDS_END] ?? 0) & (flag - 1);
  let at = FIXED_FIELDS_END + 1;
  if (preceding & AttributeFlag.contentEncoding) at += 1 + (record[at] ?? 0);
  if (preceding & AttributeFlag.lease) at += 8;
  if (preceding & AttributeFlag.checksum) at += 4;
  if (preceding & AttributeFlag.chunks) at += 12;
  if (preceding & AttributeFlag.leaseAlias) at += 8;
  if (preceding & AttributeFlag.restoredAt) at += 8;
  return at;
}

/**
 * Returns true for a live version, and false for a tombstone. Throws `DecodeError` for an unknown
 * kind. Here and below, `at` is the record's offset within a larger buffer.
 */
export function isValueRecord(record: Uint8Array, at = 0): boolean {
  const kind = record[at];
  if (kind === RecordKind.value || kind === RecordKind.extended) return true;
  if (kind === RecordKind.deleted || kind === RecordKind.expired) return false;
  throw new DecodeError(`unknown record kind ${kind}`);
}

/** Log time at which the version was written, also for a removal. */
export function writtenAt(record: StoredRecord): LogTimeMs {
  return record.kind === 'value' ? (record.restoredAt ?? record.updatedAt) : record.removedAt;
}

/** Like `writtenAt`, for a record that is not decoded. Its head is enough. */
export function readWrittenAt(record: Uint8Array): LogTimeMs {
  if (isRestored(record))
    return readU64(record, attributeOffset(record, AttributeFlag.restoredAt)) as LogTimeMs;
  return readU64(
    record,
    isValueRecord(record) ? UPDATED_AT_OFFSET : REMOVED_AT_OFFSET,
  ) as LogTimeMs;
}

function isRestored(record: Uint8Array): boolean {
  return (
    record[0] === RecordKind.extended &&
    ((record[FIXED_FIELDS_END] ?? 0) & AttributeFlag.restoredAt) !== 0
  );
}

export function readModRevision(record: Uint8Array): Revision {
  return readU64(record, MOD_REVISION_OFFSET) as Revision;
}

/**
 * Copies a value record with other revisions. Without `createRevision`, the copy keeps that of the
 * record. With `resetAt`, the copy also becomes version 1, written at that time.
 */
export function withRevisions(
  record: Uint8Array,
  modRevision: Revision,
  createRevision: Revision | undefined,
  resetAt: LogTimeMs | undefined,
  slab: Slab,
): Uint8Array {
  const bytes = slab.allocate(record.length);
  bytes.set(record);
  writeU64(bytes, MOD_REVISION_OFFSET, modRevision);
  if (createRevision !== undefined) writeU64(bytes, CREATE_REVISION_OFFSET, createRevision);
  if (resetAt === undefined) return bytes;
  writeU64(bytes, VERSION_OFFSET, 1);
  writeU64(bytes, CREATED_AT_OFFSET, resetAt);
  writeU64(bytes, UPDATED_AT_OFFSET, resetAt);
  return bytes;
}

/** The record must not be a tombstone. */
export function readExpiresAt(record: Uint8Array, at = 0): LogTimeMs | undefined {
  const expiresAt = readU64(record, at + EXPIRES_AT_OFFSET);
  return expiresAt === 0 ? undefined : (expiresAt as LogTimeMs);
}

/**
 * Returns the length of the whole value, even if it is stored in chunks. The record must not be a
 * tombstone.
 */
export function readValueLength(record: Uint8Array, at = 0): number {
  return readU32(record, at + VALUE_LENGTH_OFFSET);
}

type LeaseAndChunks = Pick<LiveVersion, 'lease' | 'leaseAlias' | 'chunks'>;

const NO_LEASE_OR_CHUNKS: LeaseAndChunks = {
  lease: undefined,
  leaseAlias: undefined,
  chunks: undefined,
};

/** Reads the fields that have no fixed offset. The record must be of kind `extended`. */
function readLeaseAndChunks(record: Uint8Array): LeaseAndChunks {
  const flags = record[FIXED_FIELDS_END] ?? 0;
  const read = <Field>(flag: number, readAt: (bytes: Uint8Array, at: number) => Field) =>
    flags & flag ? readAt(record, attributeOffset(record, flag)) : undefined;
  return {
    lease: read(AttributeFlag.lease, readU64),
    leaseAlias: read(AttributeFlag.leaseAlias, wideIdAt),
    chunks: read(AttributeFlag.chunks, readChunks),
  };
}

function readChunks(record: Uint8Array, at: number): Chunks {
  return {
    upload: readU64(record, at),
    count: readU32(record, at + 8),
    bytes: readValueLength(record),
  };
}

/**
 * The content type has at most 255 bytes. There are at most 255 tags, with names of at most 255
 * bytes. The caller owns the record, unless it is made in `scratch`.
 */
export function encodeValueRecord(record: RecordFields, scratch?: Scratch): Uint8Array {
  const { value, contentType, tags } = record;
  const attributeBytes = hasOptionalAttributes(record) ? encodeOptionalAttributes(record) : NOTHING;
  const valueOffset = FIXED_FIELDS_END + attributeBytes.length;
  const type = encodeName(contentType);
  // The content type's length and the tag count take one byte each.
  let length = valueOffset + value.length + 1 + type.length + 1;
  for (const tag of tags)
    length += TAG_LENGTHS_BYTES + utf8Length(tag.name) + utf8Length(tag.value);
  const bytes = scratch?.take(length) ?? new Uint8Array(length);
  bytes[0] = attributeBytes.length === 0 ? RecordKind.value : RecordKind.extended;
  writeU64(bytes, MOD_REVISION_OFFSET, record.modRevision);
  writeU64(bytes, CREATE_REVISION_OFFSET, record.createRevision);
  writeU64(bytes, VERSION_OFFSET, record.version);
  writeU64(bytes, CREATED_AT_OFFSET, record.createdAt);
  writeU64(bytes, UPDATED_AT_OFFSET, record.updatedAt);
  writeU64(bytes, EXPIRES_AT_OFFSET, record.expiresAt ?? 0);
  writeU32(
    bytes,
    VALUE_LENGTH_OFFSET,
    record.chunks === undefined ? value.length : record.chunks.bytes,
  );
  if (attributeBytes.length > 0) bytes.set(attributeBytes, FIXED_FIELDS_END);
  bytes.set(value, valueOffset);
  let at = valueOffset + value.length;
  bytes[at++] = type.length;
  bytes.set(type, at);
  at += type.length;
  bytes[at++] = tags.length;
  for (const tag of tags) at = writeTag(bytes, at, tag);
  return bytes;
}

/**
 * Whether the record needs the kind `extended`. `leaseAlias` is not checked, because it never
 * occurs without `lease`.
 */
function hasOptionalAttributes({
  contentEncoding,
  lease,
  checksum,
  chunks,
  restoredAt,
}: RecordFields): boolean {
  return (contentEncoding ?? lease ?? checksum ?? chunks ?? restoredAt) !== undefined;
}

/**
 * Encodes the fields that only the kind `extended` has: the flags, the optional attributes, and the
 * length of the stored value.
 */
function encodeOptionalAttributes(record: RecordFields): Uint8Array {
  const { contentEncoding, lease, leaseAlias, checksum, chunks, restoredAt, value } = record;
  const flags =
    (contentEncoding === undefined ? 0 : AttributeFlag.contentEncoding) |
    (lease === undefined ? 0 : AttributeFlag.lease) |
    (checksum === undefined ? 0 : AttributeFlag.checksum) |
    (chunks === undefined ? 0 : AttributeFlag.chunks) |
    (leaseAlias === undefined ? 0 : AttributeFlag.leaseAlias) |
    (restoredAt === undefined ? 0 : AttributeFlag.restoredAt);
  const writer = new ByteWriter(32).u8(flags);
  if (contentEncoding !== undefined) writer.bytes8(encodeUtf8(contentEncoding));
  if (lease !== undefined) writer.u64(lease);
  if (checksum !== undefined) writer.u32(checksum);
  if (chunks !== undefined) writer.u64(chunks.upload).u32(chunks.count);
  if (leaseAlias !== undefined) writeWideId(writer, leaseAlias);
  if (restoredAt !== undefined) writer.u64(restoredAt);
  return writer.u32(value.length).finish();
}

/**
 * Builds a later version of a key with the same value, but a different expiry and lease. No restore
 * writes that version, so it has no `restoredAt`.
 */
export function withExpiry(
  record: Uint8Array,
  successor: Pick<
    RecordFields,
    'modRevision' | 'version' | 'updatedAt' | 'expiresAt' | 'lease' | 'leaseAlias'
  >,
): Uint8Array {
  const { lease, leaseAlias } = successor;
  const previousLease =
    record[0] === RecordKind.extended ? readLeaseAndChunks(record).lease : undefined;
  // Changing the lease or dropping `restoredAt` affects the optional attributes, so the record must
  // be encoded again. Otherwise it is enough to overwrite the fixed fields in a copy.
  if (lease !== previousLease || isRestored(record)) {
    const previous = decodeRecord(record) as ValueRecord;
    return encodeValueRecord({
      ...previous,
      ...successor,
      lease,
      leaseAlias,
      restoredAt: undefined,
    });
  }
  const { modRevision, version, updatedAt, expiresAt } = successor;
  const bytes = record.slice();
  writeU64(bytes, MOD_REVISION_OFFSET, modRevision);
  writeU64(bytes, VERSION_OFFSET, version);
  writeU64(bytes, UPDATED_AT_OFFSET, updatedAt);
  writeU64(bytes, EXPIRES_AT_OFFSET, expiresAt ?? 0);
  return bytes;
}

/** A value's record with only its revisions, times and lease. The record's head is enough. */
export function withoutContent(head: Uint8Array): Uint8Array {
  const live = readLiveVersion(head);
  if (live === undefined) throw new DecodeError('a removal among live keys');
  const { modRevision, createRevision, version, createdAt, expiresAt, lease, leaseAlias } = live;
  const updatedAt = readU64(head, UPDATED_AT_OFFSET) as LogTimeMs;
  return encodeValueRecord({
    modRevision,
    createRevision,
    version,
    createdAt,
    updatedAt,
    expiresAt,
    contentType: '',
    tags: NO_TAGS,
    value: NOTHING,
    lease,
    leaseAlias,
  });
}

function writeTag(bytes: Uint8Array, offset: number, tag: Tag): number {
  const nameLength = utf8Length(tag.name);
  bytes[offset] = nameLength;
  const at = writeUtf8(bytes, offset + 1, tag.name, nameLength);
  const valueLength = utf8Length(tag.value);
  bytes[at] = valueLength >>> 8;
  bytes[at + 1] = valueLength;
  return writeUtf8(bytes, at + 2, tag.value, valueLength);
}

export function encodeTombstone(
  modRevision: Revision,
  cause: TombstoneCause,
  removedAt: LogTimeMs,
): Uint8Array {
  const bytes = new Uint8Array(TOMBSTONE_BYTES);
  bytes[0] = cause === 'delete' ? RecordKind.deleted : RecordKind.expired;
  writeU64(bytes, MOD_REVISION_OFFSET, modRevision);
  writeU64(bytes, REMOVED_AT_OFFSET, removedAt);
  return bytes;
}

/** Throws `DecodeError`. `value` is a view into `bytes`. */
export function decodeRecord(bytes: Uint8Array): StoredRecord {
  if (bytes.length === 0) throw new DecodeError('truncated');
  if (isValueRecord(bytes))
    return new RecordView().read(plainBytes(bytes), 0, bytes.length).toRecord();
  const modRevision = readU64(bytes, MOD_REVISION_OFFSET) as Revision;
  const removedAt = readU64(bytes, REMOVED_AT_OFFSET) as LogTimeMs;
  expectEnd(TOMBSTONE_BYTES, bytes.length);
  const cause = bytes[0] === RecordKind.deleted ? 'delete' : 'expire';
  return { kind: 'tombstone', modRevision, cause, removedAt };
}

/** Reads a stored record that is preceded by its length as a u32. Throws `DecodeError`. */
export function readRecord32(reader: ByteReader): StoredRecord {
  return decodeRecord(reader.bytes32());
}

/**
 * A reusable decoder of value records. Each `read` overwrites the fields, which are those of
 * `ValueRecord`.
 */
export class RecordView {
  modRevision = 0 as Revision;
  createRevision = 0 as Revision;
  version = 0;
  createdAt = 0 as LogTimeMs;
  updatedAt = 0 as LogTimeMs;
  expiresAt: LogTimeMs | undefined;
  contentType = '';
  tags = NO_TAGS;
  contentEncoding: string | undefined;
  lease: number | undefined;
  leaseAlias: bigint | undefined;
  checksum: number | undefined;
  chunks: Chunks | undefined;
  restoredAt: LogTimeMs | undefined;
  #bytes: Uint8Array = NOTHING;
  #view: DataView = NO_VIEW;
  /**
   * Adjacent records usually have the same content type, so the last decoded one is reused. This is
   * where it begins in `#bytes`, including its length byte. `NO_OFFSET` if none has been decoded
   * from this buffer yet.
   */
  #lastTypeOffset = NO_OFFSET;
  #valueStart = 0;
  #valueEnd = 0;
  /** The offset of the next unread byte. */
  #offset = 0;
  #end = 0;

  /** A view of the value, not a copy. */
  get value(): Uint8Array {
    return this.#bytes.subarray(this.#valueStart, this.#valueEnd);
  }

  /**
   * Decodes `bytes[from, to)`. The bytes must never change, because `value` and the cached content
   * type refer to them. Throws `DecodeError`, also for a tombstone.
   */
  read(bytes: Uint8Array, from: number, to: number): this {
    if (from === to || to > bytes.length) throw new DecodeError('truncated');
    if (bytes !== this.#bytes) {
      this.#bytes = bytes;
      this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
      this.#lastTypeOffset = NO_OFFSET;
    }
    this.#offset = from;
    this.#end = to;
    if (!isValueRecord(bytes, from)) throw new DecodeError('a removal among live keys');
    this.#advance(FIXED_FIELDS_END);
    this.modRevision = this.#peekU64(from + MOD_REVISION_OFFSET) as Revision;
    this.createRevision = this.#peekU64(from + CREATE_REVISION_OFFSET) as Revision;
    this.version = this.#peekU64(from + VERSION_OFFSET);
    this.createdAt = this.#peekU64(from + CREATED_AT_OFFSET) as LogTimeMs;
    this.updatedAt = this.#peekU64(from + UPDATED_AT_OFFSET) as LogTimeMs;
    this.expiresAt = (this.#peekU64(from + EXPIRES_AT_OFFSET) || undefined) as
      LogTimeMs | undefined;
    this.contentEncoding = this.lease = this.leaseAlias = this.checksum = this.chunks = undefined;
    this.restoredAt = undefined;
    const wholeLength = this.#view.getUint32(from + VALUE_LENGTH_OFFSET);
    let storedLength = wholeLength;
    if (bytes[from] === RecordKind.extended)
      storedLength = this.#readOptionalAttributes(wholeLength);
    this.#valueStart = this.#advance(storedLength);
    this.#valueEnd = this.#offset;
    this.#readContentType();
    const tagCount = this.#readU8();
    this.tags = tagCount === 0 ? NO_TAGS : this.#readTags(tagCount);
    expectEnd(this.#offset, to);
    return this;
  }

  /** Returns the current record as a separate object. */
  toRecord(): ValueRecord {
    const { contentEncoding, lease, leaseAlias, checksum, chunks, restoredAt } = this;
    const record: ValueRecord = {
      kind: 'value',
      modRevision: this.modRevision,
      createRevision: this.createRevision,
      version: this.version,
      createdAt: this.createdAt,
      updatedAt: this.updatedAt,
      expiresAt: this.expiresAt,
      contentType: this.contentType,
      tags: this.tags,
      value: this.value,
    };
    if ((contentEncoding ?? lease ?? checksum ?? chunks ?? restoredAt) === undefined) return record;
    return {
      ...record,
      ...(contentEncoding !== undefined && { contentEncoding }),
      ...(lease !== undefined && { lease }),
      ...(leaseAlias !== undefined && { leaseAlias }),
      ...(checksum !== undefined && { checksum }),
      ...(chunks !== undefined && { chunks }),
      ...(restoredAt !== undefined && { restoredAt }),
    };
  }

  /**
   * Reads the optional attributes of a record of kind `extended`. `wholeLength` is the length of
   * the whole value. Returns the number of value bytes in the record itself, which is 0 for a
   * chunked value.
   */
  #readOptionalAttributes(wholeLength: number): number {
    const bytes = this.#bytes;
    const flags = this.#readU8();
    if (flags === 0 || flags > ALL_ATTRIBUTE_FLAGS)
      throw new DecodeError('unknown flags of a record');
    if (flags & AttributeFlag.contentEncoding) this.contentEncoding = this.#readName();
    if (flags & AttributeFlag.lease) this.lease = readU64(bytes, this.#advance(8));
    if (flags & AttributeFlag.checksum) this.checksum = readU32(bytes, this.#advance(4));
    if (flags & AttributeFlag.chunks) {
      const at = this.#advance(12);
      this.chunks = {
        upload: readU64(bytes, at),
        count: readU32(bytes, at + 8),
        bytes: wholeLength,
      };
    }
    if (flags & AttributeFlag.leaseAlias) {
      if (this.lease === undefined) throw new DecodeError('an alias without a lease');
      this.leaseAlias = nonZeroId(wideIdAt(bytes, this.#advance(8)));
    }
    if (flags & AttributeFlag.restoredAt)
      this.restoredAt = this.#peekU64(this.#advance(8)) as LogTimeMs;
    const storedLength = readU32(bytes, this.#advance(4));
    const expectedLength = this.chunks === undefined ? wholeLength : 0;
    if (storedLength === expectedLength) return storedLength;
    throw new DecodeError('a value of another length than its record says');
  }

  #readTags(count: number): readonly Tag[] {
    const tags: Tag[] = [];
    while (tags.length < count) {
      const name = this.#readName();
      const length = (this.#readU8() << 8) | this.#readU8();
      tags.push({ name, value: decodeName(this.#bytes, this.#advance(length), length) });
    }
    return tags;
  }

  /** Keeps `contentType` if this record repeats it. */
  #readContentType(): void {
    const at = this.#offset;
    const length = this.#readU8();
    const textAt = this.#advance(length);
    if (this.#repeatsLastType(at, length)) return;
    this.contentType = decodeName(this.#bytes, textAt, length);
    this.#lastTypeOffset = at;
  }

  /**
   * Whether the content type field at `at`, a length byte and a text, equals the last decoded one.
   * Compares whole words for speed, so a field that is shorter than a word counts as different.
   */
  #repeatsLastType(at: number, textLength: number): boolean {
    const view = this.#view;
    const previous = this.#lastTypeOffset;
    const fieldBytes = 1 + textLength;
    if (previous === NO_OFFSET || fieldBytes < WORD_BYTES) return false;
    if (view.getUint8(previous) !== textLength) return false;
    for (let compared = 0; compared < fieldBytes; compared += WORD_BYTES) {
      // The last word ends with the field: 10 bytes are compared at the offsets 0, 4 and 6.
      const offset = Math.min(compared, fieldBytes - WORD_BYTES);
      if (view.getInt32(at + offset, true) !== view.getInt32(previous + offset, true)) return false;
    }
    return true;
  }

  #peekU64(at: number): number {
    const high = this.#view.getUint32(at);
    if (high > 0x1f_ffff) throw new DecodeError('integer above 2^53-1');
    return high * 0x1_0000_0000 + this.#view.getUint32(at + 4);
  }

  #readName(): string {
    const length = this.#readU8();
    return decodeName(this.#bytes, this.#advance(length), length);
  }

  #readU8(): number {
    return this.#bytes[this.#advance(1)] as number;
  }

  /** Advances by `count` bytes, and returns the offset of the first of them. */
  #advance(count: number): number {
    const at = this.#offset;
    if (count > this.#end - at) throw new DecodeError('truncated');
    this.#offset = at + count;
    return at;
  }
}

function expectEnd(at: number, end: number): void {
  if (at !== end) throw new DecodeError(`${end - at} trailing bytes`);
}
