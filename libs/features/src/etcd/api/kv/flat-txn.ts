/**
 * The fast path for etcd transactions (Txns). In general, a Txn runs as a nested transaction of the
 * state machine. But most Txns name single keys and do not nest, so they can run as a native, flat
 * KVStore transaction. A native outcome includes the small values that were read, which saves a
 * request to a storage.
 */
import { Limits } from '@kvstore/contract';
import { checkKey, DEFAULT_CONTENT_TYPE } from '@kvstore/service';
import type {
  Branch,
  Compare,
  NestedOperation,
  Operation,
  SpanCompare,
  TransactionCommand,
  TransactionOutcome,
} from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { Decision } from './txn-answer.ts';

const NO_TAGS = [] as const;

/**
 * Returns undefined if the Txn must take the general path, for example because it nests, deletes,
 * reads a range or attaches a lease.
 */
export function toFlatTransaction(
  root: Branch,
): Pick<TransactionCommand, keyof Branch> | undefined {
  const { compares } = root;
  const parts = compares.length + root.success.length + root.failure.length;
  if (parts > Limits.transactionOperationsMax || !compares.every(isFlat)) return undefined;
  const success = operationsOf(root.success);
  const failure = operationsOf(root.failure);
  return success && failure && { compares, success, failure };
}

/**
 * Converts a native outcome to the form that a nested transaction returns. `before` is the state
 * before the Txn: one revision earlier if it wrote anything.
 */
export function decisionOf({ revision, succeeded, results }: TransactionOutcome): Decision {
  // Only a put can have changed anything, because Txns with deletes never take this path.
  const hasChanged = results.some(({ kind }) => kind === 'put');
  const before = { revision: (revision - Number(hasChanged)) as Revision, logTime: undefined };
  return { before, revision, branches: [succeeded], deleted: [], results };
}

/**
 * Whether the compare can be used unchanged in a native transaction. It must compare the version or
 * a revision of one valid key with a non-negative number. The operands for values and leases have
 * other types. `checkKey` returns undefined for a valid key.
 */
function isFlat(compare: SpanCompare): compare is SpanCompare & Compare {
  const { key, end, operand } = compare;
  const isOneValidKey = end === undefined && checkKey(key) === undefined;
  return isOneValidKey && typeof operand === 'number' && operand >= 0;
}

function operationsOf(nested: readonly NestedOperation[]): readonly Operation[] | undefined {
  const operations = nested.map(operationOf);
  return operations.every((each) => each !== undefined) ? operations : undefined;
}

/**
 * Converts a read of one current key, or a plain put. Returns undefined for anything else. In etcd,
 * revision 0 means the current revision, and lease 0 means none.
 */
function operationOf(operation: NestedOperation): Operation | undefined {
  if (operation.kind === 'branch' || operation.kind === 'delete') return undefined;
  const { key } = operation;
  if (checkKey(key) !== undefined) return undefined;
  if (operation.kind === 'range') {
    const readsOneCurrentKey = operation.end === undefined && operation.revision === 0;
    return readsOneCurrentKey ? { kind: 'get', key } : undefined;
  }
  const { value, lease, keepsValue, keepsLease, withPrevious } = operation;
  if (lease !== 0n || keepsValue || keepsLease || withPrevious) return undefined;
  return {
    kind: 'put',
    key,
    value,
    contentType: DEFAULT_CONTENT_TYPE,
    tags: NO_TAGS,
    ttlMs: undefined,
  };
}
