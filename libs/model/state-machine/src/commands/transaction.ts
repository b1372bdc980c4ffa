/**
 * The transaction command: evaluates comparisons, then carries out one of two lists of operations,
 * all in one revision. `transactions/flat-run.ts` applies the command. Its encoding is, in order:
 *
 *   1. The idempotency key.
 *   2. From feature level 17 on, the ids of the uploads that hold its large values.
 *   3. The comparisons, the operations for success, and the operations for failure. Each of these
 *      three lists begins with a u16 count.
 *   4. From feature level 33 on, such a list of conditions on ranges (`range-condition.ts`).
 *   5. From feature level 35 on, if there are ranges, their scan (`range-scan.ts`).
 *
 * A comparison is a key (after its u16 length), a u8 target, a u8 relation, and an operand. If the
 * target is the key's value, the operand is bytes (after their u32 length), and otherwise a u64.
 * For operations, see `transactions/operation-codec.ts`.
 */
import { invalidContent, invalidKey, invalidTtl } from '../command-validity.ts';
import { compareLevel, readCompare, writeCompare } from '../keys/compare.ts';
import {
  FOLDER_TRANSACTIONS_LEVEL,
  RANGE_SCANS_LEVEL,
  TRANSACTION_UPLOADS_LEVEL,
} from '../feature-level.ts';
import { NestedLimits } from '../nested/branch.ts';
import { invalidSpan } from '../nested/nested-transaction.ts';
import { earlierWrites } from '../transactions/earlier-writes.ts';
import {
  RECORD_BYTES_MAX,
  TOTAL_RECORD_BYTES_MAX,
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
  RANGE_CONDITION_BYTES,
  readRangeCondition,
  writeRangeCondition,
} from '../transactions/range-condition.ts';
import { rangeScanBytes, readRangeScan, writeRangeScan } from '../transactions/range-scan.ts';
import {
  invalidUploads,
  levelOfUploads,
  UPLOADED_BYTES,
  UploadReader,
  writeUploadIds,
} from '../uploads/uploaded-values.ts';
import {
  contentBytesMax,
  requestDigest,
  keyWriteBytesMax,
  readIdempotencyKey,
  writeIdempotencyKey,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const COMMAND_NUMBER = 7;
/** The limit on `sizeOf` below `FOLDER_TRANSACTIONS_LEVEL`. */
export const SMALL_TRANSACTION_MAX = 512;
/**
 * Upper bounds for the bytes that the outcome needs for one failed comparison, and for one
 * operation's result.
 */
const FAILED_BYTES = 18;
const RESULT_BYTES = 50;
const NO_KEY = new Uint8Array(0);

export interface TransactionCommand extends Write, FlatTransaction {
  readonly kind: 'transaction';
}

export const transaction: WriteType<TransactionCommand> = {
  number: COMMAND_NUMBER,
  requiredLevel(request) {
    const { ranges, scan, compares, success, failure } = request;
    if (scan !== undefined) return RANGE_SCANS_LEVEL;
    const isLarge = ranges !== undefined || sizeOf(request) > SMALL_TRANSACTION_MAX;
    let level = isLarge
      ? FOLDER_TRANSACTIONS_LEVEL
      : Math.max(levelOfOperations(success), levelOfOperations(failure));
    for (const each of compares) level = Math.max(level, compareLevel(each));
    const uploads = uploadsOf(success, failure);
    return uploads === undefined ? level : Math.max(level, levelOfUploads(uploads));
  },
  // Returns one upper bound for both the encoded command and its outcome. So each comparison and
  // operation counts with its size in the command or in the outcome, whichever is larger.
  bytesMax({ ranges = [], compares, success, failure }) {
    // Begin with the fields that every write has. A transaction has no key or conditions of its
    // own.
    let bytes = keyWriteBytesMax(NO_KEY, []) + rangeScanBytes(ranges);
    for (const { key, end } of ranges) bytes += RANGE_CONDITION_BYTES + key.length + end.length;
    for (const { key, operand } of compares) {
      const operandBytes = typeof operand === 'number' ? 0 : operand.length;
      // 12 bytes cover the key's length (2), the target and relation (2), and the operand or its
      // length (at most 8).
      bytes += Math.max(12 + key.length + operandBytes, FAILED_BYTES);
    }
    // An upper bound for the records that `get` operations return in the outcome.
    // `RECORD_BYTES_MAX` limits each record, and `TOTAL_RECORD_BYTES_MAX` their total.
    let recordsBytes = 0;
    for (const operation of failure.length === 0 ? success : [...success, ...failure]) {
      const contentBytes = operation.kind === 'put' ? contentBytesMax(operation) : 0;
      // 12 bytes cover the kind (1), the key's length (2), and the amount of an `add` (9).
      bytes += Math.max(12 + operation.key.length + contentBytes, RESULT_BYTES);
      if (isUploaded(operation)) bytes += UPLOADED_BYTES;
      // The time to live is a u64.
      if (isExpiringAdd(operation)) bytes += 8;
      if (operation.kind === 'get') recordsBytes += RECORD_BYTES_MAX;
    }
    return bytes + Math.min(recordsBytes, TOTAL_RECORD_BYTES_MAX);
  },
  encode(writer, { idempotencyKey, ranges = [], scan, compares, success, failure }, level) {
    writeIdempotencyKey(writer, idempotencyKey);
    if (level >= TRANSACTION_UPLOADS_LEVEL)
      writeUploadIds(writer, uploadsOf(success, failure) ?? []);
    writer.u16(compares.length);
    for (const each of compares) writeCompare(writer, each);
    writeOperations(writer, success);
    writeOperations(writer, failure);
    if (level < FOLDER_TRANSACTIONS_LEVEL) return;
    writer.u16(ranges.length);
    for (const each of ranges) writeRangeCondition(writer, each);
    if (level >= RANGE_SCANS_LEVEL && ranges.length > 0) writeRangeScan(writer, scan);
  },
  decode(reader, { principal, namespace }, level) {
    const idempotencyKey = readIdempotencyKey(reader);
    const uploads =
      level >= TRANSACTION_UPLOADS_LEVEL ? new UploadReader(reader, level) : undefined;
    const start = reader.offset;
    const compares = reader.list(reader.u16(), () => readCompare(reader, level));
    const read = (): Operation => readOperation(reader, level, uploads);
    const success = reader.list(reader.u16(), read);
    const failure = reader.list(reader.u16(), read);
    const rangeCount = level >= FOLDER_TRANSACTIONS_LEVEL ? reader.u16() : 0;
    const ranges =
      rangeCount === 0 ? undefined : reader.list(rangeCount, () => readRangeCondition(reader));
    uploads?.end();
    // A digest of the bytes read since `start`. If the idempotency key is used again, the digest
    // tells a retry from a different request.
    const digest = requestDigest(reader, start, COMMAND_NUMBER, { namespace, idempotencyKey });
    const scan =
      level >= RANGE_SCANS_LEVEL && ranges ? readRangeScan(reader, rangeCount) : undefined;
    const kind = 'transaction';
    return {
      kind,
      namespace,
      principal,
      idempotencyKey,
      digest,
      ranges,
      scan,
      compares,
      success,
      failure,
    };
  },
  // Returns the violated rule, or undefined if the transaction is valid.
  invalidReason(command) {
    const { ranges, success, failure } = command;
    const { operationsMax } = NestedLimits;
    if (sizeOf(command) > operationsMax)
      return `a transaction has at most ${operationsMax} operations and as many compares`;
    const uploads = uploadsOf(success, failure);
    return (
      ranges?.map(invalidSpan).find(Boolean) ??
      invalidOperations(success) ??
      invalidOperations(failure) ??
      (uploads && invalidUploads(uploads))
    );
  },
  // Looking up an expired key removes it. If such removals cost too much work, `runInterruptibly`
  // abandons the transaction with a rejection that asks for a retry. The removals stay, so the next
  // attempt gets further.
  apply: (keyspace, command) =>
    keyspace.work.runInterruptibly(() => runFlatTransaction(keyspace, command.namespace, command)),
};

/** The operations of both lists together, or the comparisons if they are more. */
function sizeOf({ ranges, compares, success, failure }: FlatTransaction): number {
  return Math.max(success.length + failure.length, compares.length + (ranges?.length ?? 0));
}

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
