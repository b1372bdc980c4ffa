/**
 * Validates every branch of an etcd Txn, and converts the Txn into a nested transaction of the
 * state machine. Refusals are thrown as `FailureException`.
 */
import { checkKeyLength, failure, FailureException } from '@kvstore/contract';
import {
  type Branch,
  NestedLimits,
  type NestedOperation,
  type NestedPut,
  flattenBranch,
  type SpanCompare,
} from '@kvstore/state-machine';
import { EtcdErrors } from '../errors.ts';
import {
  type Compare,
  CompareTarget,
  type PutRequest,
  type RequestOp,
  type TxnRequest,
} from '../messages.ts';
import { checkDuplicates } from './duplicates.ts';
import { checkRange, scanOf } from './range.ts';
import { spanOf } from './span.ts';

/** The default of etcd's `--max-request-bytes`. */
const WRITTEN_BYTES_MAX = 1.5 * 1024 * 1024;
/** Indexed by `CompareResult`. */
const RELATIONS = ['equal', 'greater', 'less', 'not-equal'] as const;
const UNKNOWN_COMPARE = failure('INVALID_ARGUMENT', 'A compare has an unknown result or target.');
const TOO_MANY = failure(
  'INVALID_ARGUMENT',
  `${EtcdErrors.tooManyOperations.detail}: the limit is ${NestedLimits.operationsMax}, and as many compares`,
);

export function commandOf(request: TxnRequest): {
  readonly root: Branch;
  readonly isWrite: boolean;
} {
  const root = branchOf(request);
  // `leaves` lists the puts, deletes and ranges at all depths. `nestedBranchCount` is the number of nested
  // Txns, each of which also counts as an operation.
  const { compares, leaves, nestedBranchCount } = flattenBranch(root);
  if (Math.max(leaves.length + nestedBranchCount, compares.length) > NestedLimits.operationsMax)
    throw new FailureException(TOO_MANY);
  let bytes = 0;
  for (const leaf of leaves) if (leaf.kind === 'put') bytes += leaf.key.length + leaf.value.length;
  if (bytes > WRITTEN_BYTES_MAX) throw new FailureException(EtcdErrors.tooLarge);
  const writes = leaves.filter(({ kind }) => kind !== 'range');
  if (writes.length > 1) checkDuplicates(root, writes);
  return { root, isWrite: writes.length > 0 };
}

/** Clamps to a safe integer, which changes no comparison with a revision or a version. */
export function clampToSafeInteger(integer: number): number {
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(integer, Number.MAX_SAFE_INTEGER));
}

function branchOf({ compare, success, failure: otherwise }: TxnRequest): Branch {
  return {
    compares: compare.map(compareOf),
    success: success.map(operationOf),
    failure: otherwise.map(operationOf),
  };
}

function compareOf(compare: Compare): SpanCompare {
  if (compare.key.length === 0) throw new FailureException(EtcdErrors.emptyKey);
  const { key, end } = spanOf(compare);
  const relation = RELATIONS[compare.result];
  if (relation === undefined) throw new FailureException(UNKNOWN_COMPARE);
  switch (compare.target) {
    case CompareTarget.VERSION:
      return {
        key,
        end,
        relation,
        target: 'version',
        operand: clampToSafeInteger(compare.version),
      };
    case CompareTarget.CREATE:
      return {
        key,
        end,
        relation,
        target: 'create-revision',
        operand: clampToSafeInteger(compare.create_revision),
      };
    case CompareTarget.MOD:
      return {
        key,
        end,
        relation,
        target: 'mod-revision',
        operand: clampToSafeInteger(compare.mod_revision),
      };
    case CompareTarget.VALUE:
      return { key, end, relation, target: 'value', operand: compare.value };
    case CompareTarget.LEASE:
      return { key, end, relation, target: 'lease', operand: compare.lease };
    default:
      throw new FailureException(UNKNOWN_COMPARE);
  }
}

function operationOf(operation: RequestOp): NestedOperation {
  const {
    request_put: put,
    request_range: range,
    request_delete_range: removal,
    request_txn: txn,
  } = operation;
  if (put !== undefined) return putOf(put);
  if (txn !== undefined) return { kind: 'branch', ...branchOf(txn) };
  if (range !== undefined) {
    checkRange(range);
    const { key, end } = spanOf(range);
    // `withValues` affects only the permissions that the request needs. A read of a single key (no
    // `end`) always counts as reading the value. A scan reads values only if its `give`, which
    // selects what is returned for each key, is 'entries'.
    const withValues = end === undefined || scanOf(range).give === 'entries';
    return {
      kind: 'range',
      key,
      end,
      revision: Math.max(0, clampToSafeInteger(range.revision)),
      withValues,
    };
  }
  // An operation with no field set fails with "key not found", as it does in etcd.
  if (removal === undefined) throw new FailureException(EtcdErrors.keyNotFound);
  if (removal.key.length === 0) throw new FailureException(EtcdErrors.emptyKey);
  return { kind: 'delete', ...spanOf(removal), withPrevious: removal.prev_kv };
}

function putOf(put: PutRequest): NestedPut {
  const { key, value, lease, ignore_value: keepsValue, ignore_lease: keepsLease } = put;
  if (key.length === 0) throw new FailureException(EtcdErrors.emptyKey);
  if (keepsValue && value.length > 0) throw new FailureException(EtcdErrors.valueProvided);
  if (keepsLease && lease !== 0n) throw new FailureException(EtcdErrors.leaseProvided);
  const tooLong = checkKeyLength(key.length);
  if (tooLong !== undefined) throw new FailureException(tooLong);
  return { kind: 'put', key, value, lease, keepsValue, keepsLease, withPrevious: put.prev_kv };
}
