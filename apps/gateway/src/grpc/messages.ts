/**
 * Decodes the Put, Get and Delete requests of `proto/kvstore/v1/kvstore.proto`. Fields keep their
 * declared names, and defaults are filled in. A key is checked to be UTF-8, but stays bytes. 64-bit
 * integers are numbers; they are inexact above 2^53, so callers check them. Enums are numbers. The
 * field `value` is a view into the message's buffer.
 *
 * Decoded by hand, so that keys stay bytes, text is checked once, and nothing unnecessary is
 * created (ADR 11). Throws `DecodeError`. If a field occurs more than once, the last scalar wins,
 * messages are merged, and lists are joined.
 */
import { FieldError, ProtoReader, valueFault, WireType } from '@kvstore/api';
import { Limits } from '@kvstore/contract';
import { aboutField, DecodeError } from '@kvstore/std';

export interface Conditions {
  /** Undefined if the condition is not set. */
  readonly exists: boolean | undefined;
  readonly version: number | undefined;
  readonly mod_revision_in: readonly number[];
  readonly mod_revision_not_in: readonly number[];
}

export interface KeyName {
  readonly namespace: string;
  readonly key: Uint8Array;
}

export interface PutMessage extends KeyName {
  readonly value: Uint8Array;
  readonly content_type: string;
  readonly ttl_seconds: number;
  readonly tags: Map<string, string> | undefined;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
  readonly content_encoding: string;
  readonly lease: number;
  readonly keep_ttl: boolean;
  readonly message: string;
}

export interface GetMessage extends KeyName {
  readonly consistency: number;
  readonly min_revision: number;
  readonly revision: number;
  readonly time: string;
}

export interface DeleteMessage extends KeyName {
  readonly strict: boolean;
  readonly conditions: Conditions | undefined;
  readonly idempotency_key: string;
  readonly message: string;
}

/** The numbers of the enum `Consistency`. */
export const ConsistencyNumber = {
  unspecified: 0,
  linearizable: 1,
  lease: 2,
  session: 3,
  eventual: 4,
} as const;

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

interface MutableConditions extends Mutable<Conditions> {
  readonly mod_revision_in: number[];
  readonly mod_revision_not_in: number[];
}

const NO_BYTES = new Uint8Array(0);
/**
 * Lists of tags and revisions are decoded up to this multiple of their API limit, so that
 * validation can report the actual length. Even longer lists are rejected during decoding, to bound
 * memory.
 */
const LIST_LIMIT_FACTOR = 64;
const TAGS_MAX = Limits.tagsMax * LIST_LIMIT_FACTOR;
const REVISIONS_MAX = Limits.conditionRevisionsMax * LIST_LIMIT_FACTOR;
const { varint: VARINT, bytes: BYTES } = WireType;

export function readPut(bytes: Buffer): PutMessage {
  const message: Mutable<PutMessage> = {
    namespace: '',
    key: NO_BYTES,
    value: NO_BYTES,
    content_type: '',
    ttl_seconds: 0,
    tags: undefined,
    conditions: undefined,
    idempotency_key: '',
    content_encoding: '',
    lease: 0,
    keep_ttl: false,
    message: '',
  };
  return readKeyedMessage(bytes, message, readPutField);
}

export function readGet(bytes: Buffer): GetMessage {
  const message: Mutable<GetMessage> = {
    namespace: '',
    key: NO_BYTES,
    consistency: 0,
    min_revision: 0,
    revision: 0,
    time: '',
  };
  return readKeyedMessage(bytes, message, readGetField);
}

export function readDelete(bytes: Buffer): DeleteMessage {
  const message: Mutable<DeleteMessage> = {
    namespace: '',
    key: NO_BYTES,
    strict: false,
    conditions: undefined,
    idempotency_key: '',
    message: '',
  };
  return readKeyedMessage(bytes, message, readDeleteField);
}

/**
 * Decodes the namespace and key (fields 1 and 2), and passes all other fields to `readOtherField`.
 * Here and below, `reader.matchOrSkip` skips a field that has the wrong wire type, and returns
 * false.
 */
function readKeyedMessage<M extends Mutable<KeyName>>(
  bytes: Buffer,
  message: M,
  readOtherField: (message: M, fieldNumber: number, reader: ProtoReader) => void,
): M {
  const reader = new ProtoReader(bytes);
  for (let fieldNumber = reader.nextField(); fieldNumber !== 0; fieldNumber = reader.nextField()) {
    switch (fieldNumber) {
      case 1:
        if (reader.matchOrSkip(BYTES)) message.namespace = reader.text() || refuseEmptyNamespace();
        break;
      case 2:
        if (reader.matchOrSkip(BYTES)) message.key = reader.utf8();
        break;
      default:
        readOtherField(message, fieldNumber, reader);
    }
  }
  return message;
}

function refuseEmptyNamespace(): never {
  throw new FieldError(aboutField('namespace', `${valueFault('NAMESPACE', '')}`));
}

function readPutField(
  message: Mutable<PutMessage>,
  fieldNumber: number,
  reader: ProtoReader,
): void {
  switch (fieldNumber) {
    case 3:
      if (reader.matchOrSkip(BYTES)) message.value = reader.bytes();
      break;
    case 4:
      if (reader.matchOrSkip(BYTES)) message.content_type = reader.text();
      break;
    case 5:
      if (reader.matchOrSkip(VARINT)) message.ttl_seconds = reader.int64();
      break;
    case 6:
      if (reader.matchOrSkip(BYTES)) message.tags = readTag(reader.message(), message.tags);
      break;
    case 7:
      if (reader.matchOrSkip(BYTES))
        message.conditions = readConditions(reader.message(), message.conditions);
      break;
    case 8:
      if (reader.matchOrSkip(BYTES)) message.idempotency_key = reader.text();
      break;
    case 9:
      if (reader.matchOrSkip(BYTES)) message.content_encoding = reader.text();
      break;
    case 10:
      if (reader.matchOrSkip(VARINT)) message.lease = reader.uint64();
      break;
    case 11:
      if (reader.matchOrSkip(VARINT)) message.keep_ttl = reader.bool();
      break;
    case 12:
      if (reader.matchOrSkip(BYTES)) message.message = reader.text();
      break;
    default:
      reader.skip();
  }
}

function readGetField(
  message: Mutable<GetMessage>,
  fieldNumber: number,
  reader: ProtoReader,
): void {
  switch (fieldNumber) {
    case 3:
      if (reader.matchOrSkip(VARINT)) message.consistency = reader.uint64();
      break;
    case 4:
      if (reader.matchOrSkip(VARINT)) message.min_revision = reader.uint64();
      break;
    case 5:
      if (reader.matchOrSkip(VARINT)) message.revision = reader.uint64();
      break;
    case 6:
      if (reader.matchOrSkip(BYTES)) message.time = reader.text();
      break;
    default:
      reader.skip();
  }
}

function readDeleteField(
  message: Mutable<DeleteMessage>,
  fieldNumber: number,
  reader: ProtoReader,
): void {
  switch (fieldNumber) {
    case 3:
      if (reader.matchOrSkip(VARINT)) message.strict = reader.bool();
      break;
    case 4:
      if (reader.matchOrSkip(BYTES))
        message.conditions = readConditions(reader.message(), message.conditions);
      break;
    case 5:
      if (reader.matchOrSkip(BYTES)) message.idempotency_key = reader.text();
      break;
    case 6:
      if (reader.matchOrSkip(BYTES)) message.message = reader.text();
      break;
    default:
      reader.skip();
  }
}

function readTag(reader: ProtoReader, into: Map<string, string> = new Map()): Map<string, string> {
  let name = '';
  let value = '';
  for (let fieldNumber = reader.nextField(); fieldNumber !== 0; fieldNumber = reader.nextField()) {
    switch (fieldNumber) {
      case 1:
        if (reader.matchOrSkip(BYTES)) name = reader.text();
        break;
      case 2:
        if (reader.matchOrSkip(BYTES)) value = reader.text();
        break;
      default:
        reader.skip();
    }
  }
  into.set(name, value);
  if (into.size > TAGS_MAX) throw new DecodeError('too many tags');
  return into;
}

function noConditions(): MutableConditions {
  return { exists: undefined, version: undefined, mod_revision_in: [], mod_revision_not_in: [] };
}

/** Merges the conditions into `earlier`, if given. */
function readConditions(reader: ProtoReader, earlier: Conditions | undefined): Conditions {
  const into = (earlier as MutableConditions | undefined) ?? noConditions();
  for (let fieldNumber = reader.nextField(); fieldNumber !== 0; fieldNumber = reader.nextField()) {
    switch (fieldNumber) {
      case 1:
        if (reader.matchOrSkip(VARINT)) into.exists = reader.bool();
        break;
      case 2:
        if (reader.matchOrSkip(VARINT)) into.version = reader.uint64();
        break;
      case 3:
        readRevisions(reader, into.mod_revision_in);
        break;
      case 4:
        readRevisions(reader, into.mod_revision_not_in);
        break;
      default:
        reader.skip();
    }
  }
  return into;
}

/** Reads one revision or a packed list of revisions. */
function readRevisions(reader: ProtoReader, into: number[]): void {
  if (reader.wireType === VARINT) {
    addRevision(into, reader.uint64());
  } else if (reader.matchOrSkip(BYTES)) {
    const packed = reader.message();
    while (!packed.done) addRevision(into, packed.uint64());
  }
}

function addRevision(into: number[], revision: number): void {
  into.push(revision);
  if (into.length > REVISIONS_MAX) throw new DecodeError('too many revisions');
}
