/**
 * Evaluates comparisons, then carries out one of two lists of operations. All of it happens in one
 * revision. `transactions/flat-run.ts` applies it.
 *
 *   idempotency key · (from level 17 on) uploads · u16 compares × compare
 *   · u16 operations × operation (success) · u16 operations × operation (failure)
 *   compare:   u16+key · u8 target · u8 relation · value: u32+bytes, others: u64
 *   operation: `transactions/operation-codec.ts`
 */
import { invalidContent, invalidKey, invalidTtl } from '../command-validity.ts';
import { compareLevel, readCompare, writeCompare } from '../compare.ts';
import { TRANSACTION_UPLOADS_LEVEL } from '../feature-level.ts';
import { earlierWrites } from '../transactions/earlier-writes.ts';
import {
  RECORD_BYTES_MAX,
  RECORDS_BYTES_MAX,
  runFlatTransaction,
} from '../transactions/flat-run.ts';
import {
  levelOfOperations,
  readOperation,
  writeOperations,
} from '../transactions/operation-codec.ts';
import {
  type FlatTransaction,
  isExpiringAdd,
  isUploaded,
  type Operation,
  uploadsOf,
} from '../transactions/operation.ts';
import {
  invalidUploads,
  UPLOADED_BYTES,
  UploadReader,
  writeUploadIds,
} from '../uploaded-values.ts';
import {
  contentBytesMax,
  digestOf,
  keyWriteBytesMax,
  readIdempotencyKey,
  writeIdempotencyKey,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const COMMAND_NUMBER = 7;
/** Limit for the operations of both lists together, and for the comparisons. */
const OPERATIONS_MAX = 512;
/** Upper bounds for the size of a failed comparison and of a result in the outcome. */
const FAILED_BYTES = 18;
const RESULT_BYTES = 50;
const NO_KEY = new Uint8Array(0);

export interface TransactionCommand extends Write, FlatTransaction {
  readonly kind: 'transaction';
}

export const transaction: WriteType<TransactionCommand> = {
  number: COMMAND_NUMBER,
  requiredLevel({ compares, success, failure }) {
    let level = Math.max(levelOfOperations(success), levelOfOperations(failure));
    for (const each of compares) level = Math.max(level, compareLevel(each));
    return level;
  },
  // The bound must cover both the command and its outcome, so each part counts with the larger of
  // its two sizes.
  bytesMax({ compares, success, failure }) {
    let bytes = keyWriteBytesMax(NO_KEY, []);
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
    writeIdempotencyKey(writer, idempotencyKey);
    if (level >= TRANSACTION_UPLOADS_LEVEL)
      writeUploadIds(writer, uploadsOf(success, failure) ?? []);
    writer.u16(compares.length);
    for (const each of compares) writeCompare(writer, each);
    writeOperations(writer, success);
    writeOperations(writer, failure);
  },
  decode(reader, { principal, namespace }, level) {
    const idempotencyKey = readIdempotencyKey(reader);
    const uploads = level >= TRANSACTION_UPLOADS_LEVEL ? new UploadReader(reader) : undefined;
    const start = reader.offset;
    const compares = reader.list(reader.u16(), () => readCompare(reader, level));
    const read = (): Operation => readOperation(reader, level, uploads);
    const success = reader.list(reader.u16(), read);
    const failure = reader.list(reader.u16(), read);
    uploads?.end();
    const digest = digestOf(reader, start, COMMAND_NUMBER, { namespace, idempotencyKey });
    const kind = 'transaction';
    return { kind, namespace, principal, idempotencyKey, digest, compares, success, failure };
  },
  // Returns the violated rule, or undefined if the transaction is valid.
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
  // `runInterruptibly` defers the transaction if its lookups spend too much work on removing expired
  // keys.
  apply: (keyspace, command) =>
    keyspace.work.runInterruptibly(() => runFlatTransaction(keyspace, command.namespace, command)),
};

function invalidOperations(operations: readonly Operation[]): string | undefined {
  // For each operation, the index of an earlier one that writes the same key, or -1.
  const earlier = earlierWrites(operations);
  for (let index = 0; index < operations.length; index++) {
    const operation = operations[index] as Operation;
    const invalid = invalidFields(operation) ?? invalidKey(operation.key);
    if (invalid !== undefined) return `operation ${index}: ${invalid}`;
    if (isUploaded(operation) && operation.value.length > 0) {
      return `operation ${index} has a value and names an upload`;
    }
    if (operation.kind !== 'get' && earlier[index] !== -1) {
      return `operation ${index} writes a key that another one writes`;
    }
  }
  return undefined;
}

function invalidFields(operation: Operation): string | undefined {
  if (operation.kind === 'put') return invalidContent(operation);
  return operation.kind === 'add' ? invalidTtl(operation.ttlMs) : undefined;
}
