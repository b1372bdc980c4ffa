/**
 * Evaluates comparisons, then carries out one of two lists of operations. All of it happens in one
 * revision.
 *
 *   once · (from level 17 on) uploads · u16 compares × compare · u16 operations × operation, twice: then, else
 *   compare:   u16+key · u8 target · u8 relation · value: u32+bytes, others: u64
 *   operation: u8 kind · u16+key · put, stamped put: content · more · add: integer
 *              · uploaded put: content · more · uploaded (`uploaded-values.ts`)
 *              · expiring add: integer · u64 ttl ms
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  encodeUtf8,
  type Revision,
} from '@kvstore/std';
import { invalidContent, invalidKey, invalidTtl } from '../command-validity.ts';
import { type Compare, compareLevel, holds, readCompare, writeCompare } from '../compare.ts';
import { ETCD_LEVEL, PATCH_LEVEL } from '../feature-level.ts';
import type { KeyAtHand, NewValue } from '../key-change.ts';
import type { Keyspace } from '../keyspace.ts';
import {
  type FailedCompare,
  type OperationResult,
  type Outcome,
  RejectCode,
  type Rejected,
  rejected,
} from '../outcome.ts';
import { STAMPS_LEVEL, stampTags } from '../stamps.ts';
import type { ValueRecord } from '../stored-record.ts';
import {
  invalidUploads,
  isRejected,
  type Uploaded,
  UPLOADED_BYTES,
  UploadedValues,
  UploadReader,
  writeUploaded,
  writeUploadIds,
} from '../uploaded-values.ts';
import { refusedByChecks } from '../write-checks.ts';
import type { Content } from './content.ts';
import { earlierWrites } from '../transactions/earlier-writes.ts';
import {
  contentBytesMax,
  contentLevel,
  digestOf,
  onKeyBytesMax,
  readContent,
  readInteger,
  readKey,
  readMore,
  readOnce,
  writeContent,
  writeInteger,
  writeMore,
  writeOnce,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const NUMBER = 7;
/** Limit for the operations of both lists together, and for the comparisons. */
const OPERATIONS_MAX = 512;
/**
 * Upper bounds for the size of an outcome: of a failed comparison, of a result, and of all records
 * that gets have read.
 */
const FAILED_BYTES = 18;
const RESULT_BYTES = 50;
const RECORDS_BYTES_MAX = 16 * 1024;
/**
 * A larger record is not stored with the outcome on every replica. The gateway reads it instead.
 */
const RECORD_BYTES_MAX = 1024;
const NO_KEY = new Uint8Array(0);
const OperationKind = {
  put: 1,
  delete: 2,
  get: 3,
  add: 4,
  stampedPut: 5,
  uploadedPut: 6,
  expiringAdd: 7,
} as const;

export type Operation =
  /** `isStamped`: apply sets its tags (`stamps.ts`). Such a put is not `uploaded`. */
  | ({
      readonly kind: 'put';
      readonly key: Uint8Array;
      readonly isStamped?: true;
      readonly uploaded?: Uploaded;
    } & Content)
  | { readonly kind: 'delete'; readonly key: Uint8Array }
  /** Sees the effects of the operations before it. */
  | { readonly kind: 'get'; readonly key: Uint8Array }
  /**
   * Adds to a decimal integer in the value. A missing key counts as 0. Other attributes of the key
   * stay. `ttlMs` applies only if the addition creates the key.
   */
  | {
      readonly kind: 'add';
      readonly key: Uint8Array;
      readonly by: number;
      readonly ttlMs?: number | undefined;
    };

/** All puts have one shape, and are made without a spread: both matter to their speed. */
export function putOperation(key: Uint8Array, content: Content): Operation {
  const { value, contentType, tags, ttlMs, contentEncoding, lease } = content;
  return { kind: 'put', key, value, contentType, tags, ttlMs, contentEncoding, lease };
}

export interface TransactionCommand extends Write {
  readonly kind: 'transaction';
  /** If all of them hold, `success` is carried out, otherwise `failure`. */
  readonly compares: readonly Compare[];
  /** A list writes each key at most once. */
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

export const transaction: WriteType<TransactionCommand> = {
  number: NUMBER,
  level({ compares, success, failure }) {
    let level = Math.max(levelOfOperations(success), levelOfOperations(failure));
    for (const each of compares) level = Math.max(level, compareLevel(each));
    return level;
  },
  bytesMax({ compares, success, failure }) {
    let bytes = onKeyBytesMax(NO_KEY, []);
    for (const { key, operand } of compares) {
      const operandBytes = typeof operand === 'number' ? 0 : operand.length;
      bytes += Math.max(12 + key.length + operandBytes, FAILED_BYTES);
    }
    let recordsBytes = 0;
    for (const operation of failure.length === 0 ? success : [...success, ...failure]) {
      const contentBytes = operation.kind === 'put' ? contentBytesMax(operation) : 0;
      bytes += Math.max(12 + operation.key.length + contentBytes, RESULT_BYTES);
      if (isUploaded(operation)) bytes += UPLOADED_BYTES;
      if (isExpiringAdd(operation)) bytes += 8;
      if (operation.kind === 'get') recordsBytes += RECORD_BYTES_MAX;
    }
    return bytes + Math.min(recordsBytes, RECORDS_BYTES_MAX);
  },
  encode(writer, { idempotencyKey, compares, success, failure }, level) {
    writeOnce(writer, idempotencyKey);
    if (level >= ETCD_LEVEL) writeUploadIds(writer, uploadsOf(success, failure) ?? []);
    writer.u16(compares.length);
    for (const each of compares) writeCompare(writer, each);
    writeOperations(writer, success);
    writeOperations(writer, failure);
  },
  decode(reader, { principal, namespace }, level) {
    const idempotencyKey = readOnce(reader);
    const uploads = level >= ETCD_LEVEL ? new UploadReader(reader) : undefined;
    const start = reader.offset;
    const compares = reader.list(reader.u16(), () => readCompare(reader, level));
    const read = (): Operation => readOperation(reader, level, uploads);
    const success = reader.list(reader.u16(), read);
    const failure = reader.list(reader.u16(), read);
    uploads?.end();
    const digest = digestOf(reader, start, NUMBER, { namespace, idempotencyKey });
    const kind = 'transaction';
    return { kind, namespace, principal, idempotencyKey, digest, compares, success, failure };
  },
  invalidReason({ compares, success, failure }) {
    const operations = success.length + failure.length;
    if (Math.max(operations, compares.length) > OPERATIONS_MAX) {
      return `a transaction has at most ${OPERATIONS_MAX} operations and as many compares`;
    }
    const uploads = uploadsOf(success, failure);
    return (
      invalidOperations(success) ??
      invalidOperations(failure) ??
      (uploads && invalidUploads(uploads))
    );
  },
  apply(keyspace, { namespace, compares, success, failure }) {
    const failed: FailedCompare[] = [];
    for (const [place, compare] of compares.entries()) {
      const at = keyspace.touch(namespace, compare.key);
      if (holds(compare, at.live, (length) => keyspace.valueUpTo(at, length))) continue;
      const { modRevision = 0 as Revision, version = 0 } = at.live ?? {};
      failed.push({ place, modRevision, version });
    }
    const succeeded = failed.length === 0;
    const named = uploadsOf(success, failure);
    const uploads = named && new UploadedValues(keyspace, namespace, named);
    return carryOut(keyspace, namespace, succeeded ? success : failure, failed, uploads);
  },
};

function isUploaded(
  operation: Operation,
): operation is Operation & { readonly uploaded: Uploaded } {
  return operation.kind === 'put' && operation.uploaded !== undefined;
}

function isExpiringAdd(operation: Operation): boolean {
  return operation.kind === 'add' && operation.ttlMs !== undefined;
}

/** Undefined: there are none. */
function uploadsOf(
  success: readonly Operation[],
  failure: readonly Operation[],
): readonly Uploaded[] | undefined {
  if (!success.some(isUploaded) && !failure.some(isUploaded)) return undefined;
  return [...success, ...failure].filter(isUploaded).map(({ uploaded }) => uploaded);
}

/**
 * Checks all operations before the first write. So if one of them is impossible, none has an
 * effect.
 */
function carryOut(
  keyspace: Keyspace,
  namespace: string,
  operations: readonly Operation[],
  failed: readonly FailedCompare[],
  uploads: UploadedValues | undefined,
): Outcome {
  // Why first: an expired key is removed here, with its own revision before that of the
  // transaction.
  const steps = operations.map((operation) => stepOf(keyspace, namespace, operation));
  const refusal = refusedByChecks(keyspace, namespace, steps, {
    resolveValues: () => addUp(keyspace, steps) ?? (uploads && fillIn(uploads, steps)),
    changes: () => steps.map(writeOf),
    namesOperations: steps.length > 1,
    chargedBytes: () => uploads?.charged,
  });
  if (refusal !== undefined) return refusal;
  uploads?.end();
  const results = keyspace.atOnce(() => runSteps(keyspace, steps, earlierWrites(operations)));
  const succeeded = failed.length === 0;
  return { kind: 'transaction', revision: keyspace.revision, succeeded, failed, results };
}

/** An operation whose key was looked up. */
interface Step {
  readonly operation: Operation;
  readonly at: KeyAtHand;
  readonly lease: number | undefined;
  /** Of a get: the small record that the key had before the transaction. */
  readonly record: Uint8Array | undefined;
  /** What a put or an addition stores. */
  content: NewValue | undefined;
  /** Of an addition. */
  sum: number;
}

function stepOf(keyspace: Keyspace, namespace: string, operation: Operation): Step {
  const at = keyspace.touch(namespace, operation.key);
  let content: Content | undefined;
  if (operation.kind === 'put') {
    content = operation.isStamped ? { ...operation, tags: stampTags(keyspace) } : operation;
  }
  const record = operation.kind === 'get' ? keyspace.copyOf(at, RECORD_BYTES_MAX) : undefined;
  return { operation, at, lease: content?.lease, record, content, sum: 0 };
}

function writeOf(step: Step): Step | undefined {
  return step.operation.kind === 'get' ? undefined : step;
}

/** Computes what the additions store. Returns the rejection if one of them is impossible. */
function addUp(keyspace: Keyspace, steps: readonly Step[]): Rejected | undefined {
  for (let place = 0; place < steps.length; place++) {
    const step = steps[place] as Step;
    const { operation, at } = step;
    if (operation.kind !== 'add') continue;
    const before = keyspace.recordOf(at);
    step.sum = (before === undefined ? 0 : integerOf(before)) + operation.by;
    if (!Number.isSafeInteger(step.sum)) {
      const detail = `operation ${place}: the value, or the sum, is no integer between -(2^53-1) and 2^53-1`;
      return rejected(RejectCode.notAnInteger, keyspace.revision, detail, at.live);
    }
    const { contentType, tags } = before ?? { contentType: 'text/plain', tags: [] };
    const ttlMs = before === undefined ? operation.ttlMs : 'keep';
    step.content = { value: encodeUtf8(String(step.sum)), contentType, tags, ttlMs };
  }
  return undefined;
}

/** Gives the puts their uploaded values. Returns the rejection if one of them is missing. */
function fillIn(uploads: UploadedValues, steps: readonly Step[]): Rejected | undefined {
  for (const step of steps) {
    if (!isUploaded(step.operation)) continue;
    const content = uploads.valueOf(step.content as NewValue, step.operation.uploaded);
    if (isRejected(content)) return content;
    step.content = content;
  }
  return undefined;
}

/** A result leaves out its record if the earlier ones have left no room for it. */
function runSteps(
  keyspace: Keyspace,
  steps: readonly Step[],
  earlier: readonly number[],
): readonly OperationResult[] {
  let room = RECORDS_BYTES_MAX;
  return steps.map((step, place): OperationResult => {
    const { operation, content } = step;
    if (content !== undefined) {
      const written = keyspace.put(step.at, content);
      return operation.kind === 'put' ? written : { ...written, kind: 'added', value: step.sum };
    }
    if (operation.kind === 'delete') return keyspace.delete(step.at);
    // A get looks its key up again only if the transaction has written it.
    const { at, record } =
      earlier[place] === -1 ? step : stepOf(keyspace, step.at.namespace, operation);
    const fits = record !== undefined && record.length <= room;
    if (fits) room -= record.length;
    const modRevision = at.live?.modRevision ?? (0 as Revision);
    return { kind: 'got', modRevision, record: fits ? record : undefined };
  });
}

const INTEGER = /^-?\d{1,16}$/;

/** NaN if the value is not an integer. */
function integerOf({ value, contentEncoding }: ValueRecord): number {
  if (value.length > 17 || contentEncoding !== undefined) return NaN;
  // Why not decoded as UTF-8: bytes that are not valid must not throw.
  const text = String.fromCharCode(...value);
  const number = INTEGER.test(text) ? Number(text) : NaN;
  // Why: above 2^53-1 the number was rounded, and a small sum would hide that.
  return Number.isSafeInteger(number) ? number : NaN;
}

function invalidOperations(operations: readonly Operation[]): string | undefined {
  const earlier = earlierWrites(operations);
  for (let place = 0; place < operations.length; place++) {
    const operation = operations[place] as Operation;
    const invalid = invalidFields(operation) ?? invalidKey(operation.key);
    if (invalid !== undefined) return `operation ${place}: ${invalid}`;
    if (
      operation.kind === 'put' &&
      operation.uploaded !== undefined &&
      operation.value.length > 0
    ) {
      return `operation ${place} has a value and names an upload`;
    }
    if (operation.kind !== 'get' && earlier[place] !== -1) {
      return `operation ${place} writes a key that another one writes`;
    }
  }
  return undefined;
}

function invalidFields(operation: Operation): string | undefined {
  if (operation.kind === 'put') return invalidContent(operation);
  return operation.kind === 'add' ? invalidTtl(operation.ttlMs) : undefined;
}

function levelOfOperations(operations: readonly Operation[]): number {
  let level = 2;
  for (const each of operations) {
    if (isExpiringAdd(each)) return PATCH_LEVEL;
    if (each.kind !== 'put') continue;
    if (each.uploaded !== undefined) level = ETCD_LEVEL;
    level = Math.max(level, each.isStamped ? STAMPS_LEVEL : contentLevel(each));
  }
  return level;
}

function writeOperations(writer: ByteWriter, operations: readonly Operation[]): void {
  writer.u16(operations.length);
  for (const each of operations) writeOperation(writer, each);
}

function writeOperation(writer: ByteWriter, operation: Operation): void {
  writer.u8(numberOf(operation)).bytes16(operation.key);
  if (operation.kind === 'put') {
    writeContent(writer, operation);
    writeMore(writer, operation);
    if (operation.uploaded !== undefined) writeUploaded(writer, operation.uploaded);
  } else if (operation.kind === 'add') {
    writeInteger(writer, operation.by);
    if (operation.ttlMs !== undefined) writer.u64(operation.ttlMs);
  }
}

function numberOf(operation: Operation): number {
  if (isExpiringAdd(operation)) return OperationKind.expiringAdd;
  if (operation.kind !== 'put') return OperationKind[operation.kind];
  if (operation.uploaded !== undefined) return OperationKind.uploadedPut;
  return operation.isStamped ? OperationKind.stampedPut : OperationKind.put;
}

function readOperation(
  reader: ByteReader,
  level: number,
  uploads: UploadReader | undefined,
): Operation {
  const kind = reader.u8();
  const key = readKey(reader);
  if (kind === OperationKind.stampedPut && level >= STAMPS_LEVEL) {
    return { kind: 'put', key, ...readMore(reader, readContent(reader), level), isStamped: true };
  }
  if (kind === OperationKind.uploadedPut && uploads !== undefined) {
    const content = readMore(reader, readContent(reader), level);
    return { kind: 'put', key, ...content, uploaded: uploads.next() };
  }
  if (kind === OperationKind.expiringAdd && level >= PATCH_LEVEL) {
    return { kind: 'add', key, by: readInteger(reader), ttlMs: reader.u64() };
  }
  switch (kind) {
    case OperationKind.put:
      return putOperation(key, readMore(reader, readContent(reader), level));
    case OperationKind.delete:
      return { kind: 'delete', key };
    case OperationKind.get:
      return { kind: 'get', key };
    case OperationKind.add:
      return { kind: 'add', key, by: readInteger(reader) };
    default:
      throw new DecodeError(`unknown kind of operation ${kind}`);
  }
}
