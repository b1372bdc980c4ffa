/**
 * The format of one command, on the wire and in the log. A command has these parts, in order:
 *
 *   level    u8 feature level
 *   kind     u8
 *   header   only from level 2 on
 *   fields   for a write: principal and namespace, each with a u8 length, then those of its kind
 *
 * The header is a byte of flags, followed by one field for each flag that is set:
 *
 *   flag 1   u64 revision of the access rules that allowed the command
 *   flag 2   trace context: 16 bytes trace id, 8 bytes span id, u8 trace flags
 *   flag 4   u64 digest of the schemas that the command was validated with
 *   flag 8   u16+message
 *
 * A command carries the lowest feature level that can express it, so that older builds can read as
 * much as possible. The state machine ignores the trace context.
 *
 * Decoding never throws on malformed bytes: they become a `malformed` command, the same on every
 * replica. A command above this build's feature level throws `FeatureLevelError`, and the replica
 * must stop.
 */
import {
  assert,
  ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeName,
  encodeUtf8,
  xxh32,
} from '@kvstore/std';
import { AUTHORS_LEVEL, FEATURE_LEVEL, FeatureLevelError } from '../feature-level.ts';
import { SCHEMAS_LEVEL } from './schema-digest.ts';
import type { Command, EncodableCommand } from './command.ts';
import { decodeRaise, encodeRaise } from './raise-level.ts';
import { decodeRegistration, encodeRegistration } from './session.ts';
import type { Write } from './write.ts';
import { writeTypeByNumber, writeTypeOf } from './writes.ts';

/**
 * The numbers of the command kinds that this file refers to. Each kind of write declares its own
 * number in its `WriteType`.
 */
const REGISTER_SESSION = 3;
const KEEP_ALIVE = 4;
const RAISE_LEVEL = 8;
const SET_RETENTION = 13;
const UPLOAD_DISCARD = 17;
const ADVANCE_REVISION = 18;
const SET_ACCESS = 19;
/**
 * The highest command kind that each feature level knows, indexed by level. Levels beyond this list
 * have no such bound.
 */
const HIGHEST_KIND_BY_LEVEL: readonly (number | undefined)[] = [
  0, // level 0
  KEEP_ALIVE, // level 1
  RAISE_LEVEL, // level 2
  SET_RETENTION, // level 3
  SET_RETENTION, // level 4
  UPLOAD_DISCARD, // level 5
  ADVANCE_REVISION, // level 6
  SET_ACCESS, // level 7
  SET_ACCESS, // level 8
];

const HeaderFlag = { access: 1, trace: 2, schemas: 4, message: 8 } as const;
/** The first feature level whose commands have a header. */
const HEADER_LEVEL = 2;
const TRACE_BYTES = 25;
const HEADER_BYTES_MAX = 1 + 8 + TRACE_BYTES + 8;

/**
 * The header fields that the sender passes separately. The schemas' digest and the message are
 * taken from the command itself.
 */
export interface CommandHeader {
  /** Revision of the access rules that allowed the command. */
  readonly allowedBy?: number;
  /** Trace id, span id and flags of W3C Trace Context: 25 bytes. */
  readonly trace?: Uint8Array;
}

/**
 * The lowest feature level that can express the command. In a session's registration, `knows` is
 * the feature level that the gateway supports.
 */
export function requiredLevelOf(command: EncodableCommand): number {
  switch (command.kind) {
    case 'keep-alive':
      return 1;
    case 'register-session':
      return command.knows === undefined ? 1 : 2;
    case 'raise-level':
      return command.level;
    default: {
      const level = writeTypeOf(command.kind).requiredLevel(command);
      if (command.message !== undefined) return Math.max(level, AUTHORS_LEVEL);
      return command.schemas === undefined ? level : Math.max(level, SCHEMAS_LEVEL);
    }
  }
}

/** Appends one command. The caller has checked its limits. */
export function encodeCommand(
  writer: ByteWriter,
  command: EncodableCommand,
  header?: CommandHeader,
): void {
  const lowestLevel = requiredLevelOf(command);
  const level = header === undefined ? lowestLevel : Math.max(lowestLevel, HEADER_LEVEL);
  const hasHeader = level >= HEADER_LEVEL;
  writer.u8(level);
  switch (command.kind) {
    case 'register-session':
      writer.u8(REGISTER_SESSION);
      if (hasHeader) encodeHeader(writer, header);
      return encodeRegistration(writer, command);
    case 'keep-alive':
      writer.u8(KEEP_ALIVE);
      if (hasHeader) encodeHeader(writer, header);
      return;
    case 'raise-level':
      // This kind exists only from level 2 on, so it always has a header.
      encodeHeader(writer.u8(RAISE_LEVEL), header);
      return encodeRaise(writer, command);
    default: {
      const writeType = writeTypeOf(command.kind);
      writer.u8(writeType.number);
      if (hasHeader) encodeHeader(writer, header, command);
      writer.bytes8(encodeName(command.principal)).bytes8(encodeName(command.namespace));
      writeType.encode(writer, command, level);
    }
  }
}

function encodeHeader(
  writer: ByteWriter,
  { allowedBy, trace }: CommandHeader = {},
  { schemas, message }: Pick<Write, 'schemas' | 'message'> = {},
): void {
  writer.u8(
    (allowedBy === undefined ? 0 : HeaderFlag.access) |
      (trace === undefined ? 0 : HeaderFlag.trace) |
      (schemas === undefined ? 0 : HeaderFlag.schemas) |
      (message === undefined ? 0 : HeaderFlag.message),
  );
  if (allowedBy !== undefined) writer.u64(allowedBy);
  if (trace !== undefined) {
    assert(trace.length === TRACE_BYTES, 'a trace context must have 25 bytes');
    writer.raw(trace);
  }
  if (schemas !== undefined) writer.u64(schemas);
  if (message !== undefined) writer.bytes16(encodeUtf8(message));
}

/**
 * Upper bound of the bytes that `encodeCommand` will append. Used to split commands into batches.
 * The constants 16 and 8 cover the level, the kind and the fixed-size fields, rounded up.
 */
export function commandBytesMax(command: EncodableCommand): number {
  switch (command.kind) {
    case 'register-session':
    case 'keep-alive':
      return 16 + HEADER_BYTES_MAX;
    case 'raise-level':
      return 8 + HEADER_BYTES_MAX + (command.sessions === 'any' ? 0 : 8 * command.sessions.length);
    default: {
      // A UTF-16 code unit takes at most 3 bytes of UTF-8.
      const messageBytes = command.message === undefined ? 0 : 2 + 3 * command.message.length;
      return HEADER_BYTES_MAX + messageBytes + writeTypeOf(command.kind).bytesMax(command);
    }
  }
}

export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes);
  try {
    const level = reader.u8();
    if (level > FEATURE_LEVEL) throw new FeatureLevelError('an entry', level);
    const command = decodeFields(reader, level);
    reader.end();
    return command;
  } catch (error) {
    if (error instanceof DecodeError) return { kind: 'malformed', reason: error.message };
    throw error;
  }
}

function decodeFields(reader: ByteReader, level: number): Command {
  const kindNumber = reader.u8();
  const header = level >= HEADER_LEVEL ? readHeader(reader, level) : undefined;
  if (kindNumber === REGISTER_SESSION) return decodeRegistration(reader, level);
  if (kindNumber === KEEP_ALIVE) return { kind: 'keep-alive' };
  const isKindKnownAtLevel = kindNumber <= (HIGHEST_KIND_BY_LEVEL[level] ?? Infinity);
  if (kindNumber === RAISE_LEVEL && isKindKnownAtLevel) return decodeRaise(reader, level);
  const writeType = isKindKnownAtLevel ? writeTypeByNumber(kindNumber) : undefined;
  if (writeType === undefined) throw new DecodeError(`unknown command kind ${kindNumber}`);
  const principal = reader.name8();
  const namespace = reader.name8();
  const command = writeType.decode(reader, { principal, namespace }, level);
  // The header fields are added only if present, because most stores have no access rules and no
  // schemas.
  if (header === undefined) return command;
  if (header.message === undefined || command.idempotencyKey === undefined)
    return Object.assign(command, header);
  return Object.assign(command, header, { digest: withMessage(command.digest, header.message) });
}

/** A request with another message is another request, so the message changes the digest's lower half. */
function withMessage(digest: number, message: string): number {
  const lower32Bits = digest % 2 ** 32;
  return digest - lower32Bits + xxh32(encodeUtf8(message), lower32Bits);
}

type HeaderFields = Pick<Write, 'allowedBy' | 'schemas' | 'message'>;

/** Returns the header fields that the state machine needs, if there are any. Skips the trace context. */
function readHeader(reader: ByteReader, level: number): HeaderFields | undefined {
  const flags = reader.u8();
  const knownFlags =
    HeaderFlag.access |
    HeaderFlag.trace |
    (level < SCHEMAS_LEVEL ? 0 : HeaderFlag.schemas) |
    (level < AUTHORS_LEVEL ? 0 : HeaderFlag.message);
  if (flags > knownFlags) throw new DecodeError('unknown flags of a command');
  const access = (flags & HeaderFlag.access) === 0 ? undefined : { allowedBy: reader.u64() };
  if ((flags & HeaderFlag.trace) !== 0) reader.raw(TRACE_BYTES);
  const fields = (flags & HeaderFlag.schemas) === 0 ? access : { ...access, schemas: reader.u64() };
  if ((flags & HeaderFlag.message) === 0) return fields;
  const message = decodeUtf8(reader.bytes16());
  if (message === '') throw new DecodeError('an empty message');
  return { ...fields, message };
}
