/**
 * Wire formats of fields that several commands share. A middle dot means "followed by". `u16+x` is
 * x with a u16 length prefix, `u8 × (x)` is a u8 count followed by that many x, and `[2: x]` is
 * present if flag 2 is set.
 *
 *   key:        u16+key, 1 to 1,024 bytes
 *   idempotency key: u8+text (empty: none)
 *   conditions: u8 × (u8 kind · fields)
 *   content:    u64 ttl ms (0: none) · u8+content type · u8 tags × (u8+name · u16+value) · u32+value
 *   extras:     u8 flags · [2: u8+content encoding] · [4: u64 lease] · [16: u64 create revision]
 *               · [8: u64 version · u64 created at · u64 updated at · u64 expires at (0: never)]
 *
 * The extras are the fields of a `Content` that feature level 1 lacks. Their flags:
 *   1  The key keeps its current expiry. This flag has no field, and the content's ttl is 0.
 *   2  The value is compressed.
 *   4  The key has a lease (from feature level 3 on).
 *   8  The key is restored, with the version and times that it had in a backup (from level 26 on).
 *  16  The key keeps the create revision that it had in a backup or a source (from level 31 on).
 *
 * The read functions throw `DecodeError`. The bytes that they return are views into the input.
 */
import {
  assertNever,
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeName,
  encodeUtf8,
  layout,
  logTimeMs,
  revision,
  type Revision,
  xxh32,
} from '@kvstore/std';
import {
  FIRST_RELEASE_LEVEL,
  KEPT_CREATION_LEVEL,
  RESTORED_METADATA_LEVEL,
} from '../feature-level.ts';
import type { Condition, Tag } from './write.ts';
import type { Content, RestoredMetadata } from './content.ts';

const ConditionKind = {
  modRevisionIn: 1,
  modRevisionNotIn: 2,
  versionIs: 3,
  exists: 4,
  absent: 5,
} as const;
const ExtraFlag = {
  keepsTtl: 1,
  contentEncoding: 2,
  lease: 4,
  restored: 8,
  keptCreateRevision: 16,
} as const;

const EXTRAS_LEVEL = 2;
const LEASES_LEVEL = 3;
const KEY_BYTES_MAX = 1024;
const RESTORED_BYTES = 32;
const REVISION_BYTES = 8;
const TAGS_MAX = 16;
/** A name of up to 64 bytes and a value of up to 256, each after its length prefix. */
const TAG_BYTES_MAX = 1 + 64 + 2 + 256;
/** An upper bound on the size of the principal, namespace, idempotency key and length prefixes. */
export const COMMON_BYTES_MAX = 600;
const NO_BYTES = new Uint8Array(0);

export function writeIdempotencyKey(writer: ByteWriter, idempotencyKey: string | undefined): void {
  writer.bytes8(idempotencyKey === undefined ? NO_BYTES : encodeUtf8(idempotencyKey));
}

export function readIdempotencyKey(reader: ByteReader): string | undefined {
  const length = reader.u8();
  return length === 0 ? undefined : decodeUtf8(reader.raw(length));
}

export const KEY = layout({ read: readKey, write: (writer, key) => writer.bytes16(key) });
export const CONDITIONS = layout({ read: readConditions, write: writeConditions });

export function readKey(reader: ByteReader): Uint8Array {
  const key = reader.bytes16();
  if (key.length === 0 || key.length > KEY_BYTES_MAX) throw new DecodeError('key length');
  return key;
}

export function writeConditions(writer: ByteWriter, conditions: readonly Condition[]): void {
  writer.u8(conditions.length);
  for (const condition of conditions) writeCondition(writer, condition);
}

function writeCondition(writer: ByteWriter, condition: Condition): void {
  switch (condition.kind) {
    case 'mod-revision-in':
      writeRevisions(writer.u8(ConditionKind.modRevisionIn), condition.revisions);
      return;
    case 'mod-revision-not-in':
      writeRevisions(writer.u8(ConditionKind.modRevisionNotIn), condition.revisions);
      return;
    case 'version-is':
      writer.u8(ConditionKind.versionIs).u64(condition.version);
      return;
    case 'exists':
      writer.u8(ConditionKind.exists);
      return;
    case 'absent':
      writer.u8(ConditionKind.absent);
      return;
    default:
      assertNever(condition);
  }
}

function writeRevisions(writer: ByteWriter, revisions: readonly Revision[]): void {
  writer.u16(revisions.length);
  for (const each of revisions) writer.u64(each);
}

const NO_CONDITIONS: readonly Condition[] = [];

export function readConditions(reader: ByteReader): readonly Condition[] {
  const count = reader.u8();
  if (count === 0) return NO_CONDITIONS;
  const conditions: Condition[] = [];
  for (let i = 0; i < count; i++) conditions.push(readCondition(reader));
  return conditions;
}

function readCondition(reader: ByteReader): Condition {
  const kind = reader.u8();
  switch (kind) {
    case ConditionKind.modRevisionIn:
      return { kind: 'mod-revision-in', revisions: readRevisions(reader) };
    case ConditionKind.modRevisionNotIn:
      return { kind: 'mod-revision-not-in', revisions: readRevisions(reader) };
    case ConditionKind.versionIs:
      return { kind: 'version-is', version: reader.u64() };
    case ConditionKind.exists:
      return { kind: 'exists' };
    case ConditionKind.absent:
      return { kind: 'absent' };
    default:
      throw new DecodeError(`unknown condition kind ${kind}`);
  }
}

function readRevisions(reader: ByteReader): Revision[] {
  return reader.list(reader.u16(), () => revision(reader.u64()));
}

/**
 * Upper bound for the size of a write without its content. Each condition has a u8 kind, followed
 * by either a u16 count and u64 revisions, or at most one u64.
 */
export function keyWriteBytesMax(key: Uint8Array, conditions: readonly Condition[]): number {
  let bytes = COMMON_BYTES_MAX + key.length;
  for (const condition of conditions) {
    if ('revisions' in condition) bytes += 3 + 8 * condition.revisions.length;
    else bytes += 9;
  }
  return bytes;
}

export function writeContent(writer: ByteWriter, content: Content): void {
  writer
    .u64(typeof content.ttlMs === 'number' ? content.ttlMs : 0)
    .bytes8(encodeName(content.contentType))
    .u8(content.tags.length);
  for (const tag of content.tags)
    writer.bytes8(encodeName(tag.name)).bytes16(encodeUtf8(tag.value));
  writer.bytes32(content.value);
}

export function readContent(reader: ByteReader): Content {
  const ttlMs = reader.u64() || undefined;
  const contentType = reader.name8();
  const count = reader.u8();
  if (count > TAGS_MAX) throw new DecodeError('too many tags');
  const tags = count === 0 ? NO_TAGS : reader.list(count, readTag);
  const value = reader.bytes32();
  return { value, contentType, tags, ttlMs, contentEncoding: undefined, lease: undefined };
}

const NO_TAGS: readonly Tag[] = [];

function readTag(reader: ByteReader): Tag {
  return { name: reader.name8(), value: decodeUtf8(reader.bytes16()) };
}

/**
 * An upper bound on the encoded size of the content and its extras. 24 bytes cover the fixed fields
 * and length prefixes, and a UTF-16 code unit takes at most 3 bytes of UTF-8.
 */
export function contentBytesMax(content: Content): number {
  const { value, contentType, tags, contentEncoding = '' } = content;
  return (
    24 +
    (content.restored === undefined ? 0 : RESTORED_BYTES) +
    (content.keptCreateRevision === undefined ? 0 : REVISION_BYTES) +
    value.length +
    3 * (contentType.length + contentEncoding.length) +
    tags.length * TAG_BYTES_MAX
  );
}

/** The lowest feature level that can express this content. */
export function contentLevel(content: Content): number {
  const { ttlMs, contentEncoding, lease, restored, keptCreateRevision } = content;
  if (keptCreateRevision !== undefined) return KEPT_CREATION_LEVEL;
  if (restored !== undefined) return RESTORED_METADATA_LEVEL;
  if (lease !== undefined) return LEASES_LEVEL;
  return ttlMs === 'keep' || contentEncoding !== undefined ? EXTRAS_LEVEL : FIRST_RELEASE_LEVEL;
}

export function writeExtras(writer: ByteWriter, content: Content): void {
  const { ttlMs, contentEncoding, lease, restored, keptCreateRevision } = content;
  let flags = 0;
  if (ttlMs === 'keep') flags |= ExtraFlag.keepsTtl;
  if (contentEncoding !== undefined) flags |= ExtraFlag.contentEncoding;
  if (lease !== undefined) flags |= ExtraFlag.lease;
  if (restored !== undefined) flags |= ExtraFlag.restored;
  if (keptCreateRevision !== undefined) flags |= ExtraFlag.keptCreateRevision;
  writer.u8(flags);
  if (contentEncoding !== undefined) writer.bytes8(encodeName(contentEncoding));
  if (lease !== undefined) writer.u64(lease);
  if (keptCreateRevision !== undefined) writer.u64(keptCreateRevision);
  if (restored === undefined) return;
  const { version, createdAt, updatedAt, expiresAt = 0 } = restored;
  writer.u64(version).u64(createdAt).u64(updatedAt).u64(expiresAt);
}

/** Reads the extras, and adds them to `content`. */
export function readExtras(reader: ByteReader, content: Content, level: number): Content {
  const flags = reader.u8();
  if (flags === 0) return content;
  if (flags > knownExtraFlags(level)) throw new DecodeError('unknown flags of a content');
  const keepsTtl = (flags & ExtraFlag.keepsTtl) !== 0;
  if (keepsTtl && content.ttlMs !== undefined)
    throw new DecodeError('a time to live that stays and one that does not');
  const ttlMs = keepsTtl ? 'keep' : content.ttlMs;
  const contentEncoding = (flags & ExtraFlag.contentEncoding) === 0 ? undefined : reader.name8();
  const lease = (flags & ExtraFlag.lease) === 0 ? undefined : reader.u64();
  const { value, contentType, tags } = content;
  const withExtras = { value, contentType, tags, ttlMs, contentEncoding, lease };
  if (flags < ExtraFlag.restored) return withExtras;
  return {
    ...withExtras,
    ...((flags & ExtraFlag.keptCreateRevision) !== 0 && {
      keptCreateRevision: revision(reader.u64()),
    }),
    ...((flags & ExtraFlag.restored) !== 0 && { restored: readRestored(reader) }),
  };
}

/** The mask of all `ExtraFlag` bits that exist at this feature level. */
function knownExtraFlags(level: number): number {
  let flags = ExtraFlag.keepsTtl | ExtraFlag.contentEncoding;
  if (level >= LEASES_LEVEL) flags |= ExtraFlag.lease;
  if (level >= RESTORED_METADATA_LEVEL) flags |= ExtraFlag.restored;
  if (level >= KEPT_CREATION_LEVEL) flags |= ExtraFlag.keptCreateRevision;
  return flags;
}

function readRestored(reader: ByteReader): RestoredMetadata {
  return {
    version: reader.u64(),
    createdAt: logTimeMs(reader.u64()),
    updatedAt: logTimeMs(reader.u64()),
    expiresAt: logTimeMs(reader.u64()) || undefined,
  };
}

/** Writes a signed integer: u8 sign (1: negative), then u64 absolute value. */
export function writeInteger(writer: ByteWriter, value: number): ByteWriter {
  return writer.u8(value < 0 ? 1 : 0).u64(Math.abs(value));
}

export function readInteger(reader: ByteReader): number {
  const isNegative = reader.flag();
  const amount = reader.u64();
  if (isNegative && amount === 0) throw new DecodeError('a negative nothing');
  return isNegative ? -amount : amount;
}

interface DigestInput {
  readonly namespace: string;
  readonly idempotencyKey: string | undefined;
  readonly key?: Uint8Array;
}

/**
 * Computes a 53-bit digest of the request: its kind, namespace and key, and the bytes that `reader`
 * has read since `start`. When an idempotency key is used again, the digest tells a retry from a
 * different request. Returns 0 if there is no idempotency key.
 */
export function requestDigest(
  reader: ByteReader,
  start: number,
  kind: number,
  { namespace, idempotencyKey, key = NO_BYTES }: DigestInput,
): number {
  if (idempotencyKey === undefined) return 0;
  const request = reader.bytesSince(start);
  const seed = (xxh32(encodeUtf8(namespace), kind) ^ xxh32(key, kind)) >>> 0;
  // Two hashes with different seeds fill the 53 bits of a safe integer.
  const upper21Bits = xxh32(request, ~seed) & 0x1f_ffff;
  const lower32Bits = xxh32(request, seed);
  return upper21Bits * 2 ** 32 + lower32Bits;
}
