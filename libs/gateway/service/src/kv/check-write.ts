/**
 * Checks a write against the limits of the public contract before it is sent. Returns a `Failure`,
 * or undefined if it is valid.
 */
import { findDuplicateMemberName } from '@kvstore/api';
import {
  checkContentEncoding,
  checkTags,
  checkTtl,
  type Failure,
  failure,
  Limits,
  withinField,
} from '@kvstore/contract';
import {
  commandBytesMax,
  type Content,
  earlierWrites,
  encodeCommand,
  invalidBranch,
  invalidPatch,
  type Operation,
  flattenBranch,
  rangeScanBytes,
  type TransactionCommand,
  UPLOADED_BYTES,
  type WriteRequest,
} from '@kvstore/state-machine';
import { ByteWriter, decodeUtf8 } from '@kvstore/std';
import {
  checkConditions,
  checkContentType,
  checkIdempotencyKey,
  checkKey,
  checkLeaseTtl,
  checkMessage,
  checkNamespace,
  checkValue,
} from './kv-input.ts';

/**
 * The writes that clients can send. Commands that move the revision ahead are excluded, because
 * only restores and imports send them. Changes of access rules and definitions have checks of their
 * own.
 */
export type ClientWrite = Exclude<
  WriteRequest,
  {
    readonly kind:
      | 'advance-revision'
      | 'skip-ahead'
      | 'set-access'
      | 'change-definition'
      | `mirror-${string}`
      | 'active-active';
  }
>;

export type TransactionRequest = Extract<
  WriteRequest,
  { readonly kind: 'transaction' | 'nested-transaction' }
>;

export function checkWrite(request: ClientWrite): Failure | undefined {
  return (
    checkNamespace(request.namespace) ??
    checkKeyAndConditions(request) ??
    checkIdempotencyKey(request.idempotencyKey) ??
    checkMessage(request.message) ??
    checkKindSpecificFields(request)
  );
}

function checkKeyAndConditions(request: ClientWrite): Failure | undefined {
  if (!('key' in request)) return undefined;
  return checkKey(request.key) ?? checkConditions(request.conditions);
}

function checkKindSpecificFields(request: ClientWrite): Failure | undefined {
  switch (request.kind) {
    case 'put':
    case 'put-upload':
      return request.restored === undefined
        ? checkContent(request)
        : failure(
            'INVALID_ARGUMENT',
            'Only a restore can set the version and timestamps of a key.',
          );
    case 'patch':
      return checkValue(request.patch) ?? checkPatch(request.patch) ?? checkTtl(request.ttlMs);
    case 'set-ttl':
      return checkTtl(request.ttlMs);
    case 'transaction':
      return checkTransaction(request);
    case 'nested-transaction':
      return checkNested(request);
    case 'delete-range':
      return checkBound(request.from) ?? checkBound(request.to);
    case 'lease-grant':
      // The state machine checks the TTL of a wide (etcd-style) lease.
      return request.wide === undefined ? checkLeaseTtl(request.ttlMs) : undefined;
    case 'delete':
    case 'lease-import':
    case 'lease-keep-alive':
    case 'lease-revoke':
    case 'compact':
    case 'mark-compacted':
    case 'set-retention':
    case 'set-work-limit':
    case 'upload-begin':
    case 'upload-chunk':
    case 'upload-discard':
      return undefined;
  }
}

/** Checks one bound of a key range. Undefined means unbounded. */
function checkBound(bound: Uint8Array | undefined): Failure | undefined {
  if (bound === undefined || bound.length <= Limits.keyBytesMax) return undefined;
  const { length } = bound;
  const detail = `The range has a bound of ${length} bytes: the maximum key length is ${Limits.keyBytesMax}.`;
  return failure('INVALID_ARGUMENT', detail);
}

function checkContent(content: Content): Failure | undefined {
  return (
    checkValue(content.value) ??
    checkContentType(content.contentType) ??
    checkContentEncoding(content.contentEncoding) ??
    checkTags(content.tags) ??
    checkTtl(content.ttlMs) ??
    checkTtlOrLease(content)
  );
}

function checkPatch(patch: Uint8Array): Failure | undefined {
  const reason = invalidPatch(patch);
  if (reason !== undefined) return failure('INVALID_ARGUMENT', `Nothing was changed: ${reason}.`);
  const repeated = findDuplicateMemberName(decodeUtf8(patch));
  if (repeated === undefined) return undefined;
  const name = JSON.stringify(repeated.slice(0, 64));
  return failure('INVALID_ARGUMENT', `The patch has ${name} twice in one object.`);
}

function checkTtlOrLease({ lease, ttlMs }: Content): Failure | undefined {
  if (lease === undefined || ttlMs === undefined) return undefined;
  return failure('INVALID_ARGUMENT', 'A key can have a time to live or a lease, not both.');
}

function checkTransaction(request: Omit<TransactionCommand, 'digest'>): Failure | undefined {
  const { ranges = [], compares, success, failure: failureOperations } = request;
  const operations = success.length + failureOperations.length;
  const comparisons = ranges.length + compares.length;
  const { transactionOperationsMax: max } = Limits;
  if (Math.max(operations, comparisons) > max) {
    const what = operations > max ? `${operations} operations` : `${comparisons} comparisons`;
    return failure('INVALID_ARGUMENT', `The transaction has ${what}, the limit is ${max}.`);
  }
  for (const { key, end } of ranges) {
    const refusal = checkBound(key) ?? checkBound(end);
    if (refusal !== undefined) return refusal;
  }
  for (const compare of compares) {
    const refusal = checkKey(compare.key);
    if (refusal !== undefined) return withinField(refusal, `compare[${compares.indexOf(compare)}]`);
  }
  return (
    checkOperations(success, 'success') ??
    checkOperations(failureOperations, 'failure') ??
    checkTransactionSize(request)
  );
}

/** The keys of a nested transaction need not be UTF-8. */
function checkNested(
  request: Extract<TransactionRequest, { kind: 'nested-transaction' }>,
): Failure | undefined {
  const reason = invalidBranch(request);
  if (reason !== undefined)
    return failure('INVALID_ARGUMENT', `The request is invalid: ${reason}.`);
  for (const leaf of flattenBranch(request).leaves) {
    if (leaf.kind === 'put' && leaf.value.length > Limits.inlineBytesMax)
      return checkValue(leaf.value);
  }
  return checkTransactionSize(request);
}

function checkTransactionSize(request: TransactionRequest): Failure | undefined {
  const { transactionBytesMax: bytesMax } = Limits;
  // Try a cheap upper bound first, to avoid encoding the transaction.
  if (commandBytesMax(request) <= bytesMax) return undefined;
  const length = transactionBytesOf(request);
  if (length <= bytesMax) return undefined;
  const detail = `The transaction has ${length} bytes when encoded, where the value of a put counts for at most ${UPLOADED_BYTES}. The limit is ${bytesMax}. Send fewer operations at a time.`;
  return failure('VALUE_TOO_LARGE', detail);
}

/** The encoded size, with room for the scan that is added to a transaction with ranges. */
export function transactionBytesOf(request: TransactionRequest): number {
  const ranges = request.kind === 'transaction' ? request.ranges : undefined;
  return encodedBytesOf(request) + rangeScanBytes(ranges ?? []);
}

export function encodedBytesOf(request: WriteRequest): number {
  const writer = new ByteWriter(4_096);
  encodeCommand(writer, request);
  return writer.length;
}

function checkOperations(operations: readonly Operation[], field: string): Failure | undefined {
  // For each operation, the index of an earlier one that writes the same key, or -1.
  const earlierWriteIndexes = earlierWrites(operations);
  for (let index = 0; index < operations.length; index++) {
    const operation = operations[index] as Operation;
    const refusal =
      checkKey(operation.key) ??
      (operation.kind === 'put' ? checkContent(operation) : undefined) ??
      (operation.kind === 'add' ? checkTtl(operation.ttlMs) : undefined);
    if (refusal !== undefined) {
      const detail = `Operation ${index}: ${refusal.detail}`;
      return withinField({ ...refusal, detail }, `${field}[${index}]`);
    }
    if (operation.kind === 'get' || earlierWriteIndexes[index] === -1) continue;
    const detail = `Operations ${earlierWriteIndexes[index]} and ${index} write the same key: a transaction may write a key only once.`;
    return failure('INVALID_ARGUMENT', detail);
  }
  return undefined;
}
