/**
 * Checks a Txn for duplicate writes, as etcd does. A Txn is rejected if it could put a key twice,
 * or both put and delete a key, even in a branch that is not taken. Deletes may overlap each other.
 * The two sides of one branch never both run, so they may write the same key.
 *
 * Sets of keys are represented as bit masks. The keys of all puts are sorted, and bit n stands for
 * the key at index n. If a Txn puts a, c and e, then the put of c has the mask 0b010, and a delete
 * from b to f has 0b110. The two masks share a bit, so these writes conflict.
 */
import { FailureException } from '@kvstore/contract';
import type { Branch, Leaf, NestedOperation } from '@kvstore/state-machine';
import { compareBytes } from '@kvstore/std';
import { EtcdErrors } from '../errors.ts';

interface WriteMasks {
  readonly put: bigint;
  readonly deleted: bigint;
}

/** `writes` lists the puts and deletes of `root` at any depth. Throws `FailureException`. */
export function checkDuplicates(root: Branch, writes: readonly Leaf[]): void {
  const keys: Uint8Array[] = [];
  for (const { kind, key } of writes) if (kind === 'put') keys.push(key);
  keys.sort(compareBytes);
  const hasDeletes = keys.length < writes.length;
  const repeatsKey = keys.some(
    (key, at) => at > 0 && compareBytes(key, keys[at - 1] as Uint8Array) === 0,
  );
  // Puts of distinct keys cannot conflict. In any other case, walk the Txn: `checkOperation` throws
  // on a duplicate, and its result is not needed here.
  if (hasDeletes || repeatsKey) checkOperation({ kind: 'branch', ...root }, keys);
}

/**
 * Returns which of `keys` the operation may put or delete, and throws on a duplicate.
 */
function checkOperation(operation: NestedOperation, keys: readonly Uint8Array[]): WriteMasks {
  if (operation.kind === 'range') return { put: 0n, deleted: 0n };
  if (operation.kind === 'branch')
    return union(checkSequence(operation.success, keys), checkSequence(operation.failure, keys));
  return operation.kind === 'put'
    ? { put: rangeMask(keys, operation.key, undefined), deleted: 0n }
    : { put: 0n, deleted: rangeMask(keys, operation.key, operation.end) };
}

/**
 * Returns the mask of the keys from `start` up to, but excluding, `end`. An undefined `end` means
 * only the key `start`, and an empty one means no upper bound.
 */
function rangeMask(
  keys: readonly Uint8Array[],
  start: Uint8Array,
  end: Uint8Array | undefined,
): bigint {
  const beforeStart = leadingMask(keys, (key) => compareBytes(key, start) < 0);
  const upToEnd = leadingMask(keys, (key) => {
    if (end === undefined) return compareBytes(key, start) <= 0;
    return end.length === 0 || compareBytes(key, end) < 0;
  });
  return upToEnd & ~beforeStart;
}

function checkSequence(
  operations: readonly NestedOperation[],
  keys: readonly Uint8Array[],
): WriteMasks {
  let all = { put: 0n, deleted: 0n };
  for (const operation of operations) {
    const next = checkOperation(operation, keys);
    const putsWrittenKey = (next.put & (all.put | all.deleted)) !== 0n;
    const deletesPutKey = (next.deleted & all.put) !== 0n;
    if (putsWrittenKey || deletesPutKey) throw new FailureException(EtcdErrors.duplicateKey);
    all = union(all, next);
  }
  return all;
}

function union(a: WriteMasks, b: WriteMasks): WriteMasks {
  return { put: a.put | b.put, deleted: a.deleted | b.deleted };
}

/** Returns the mask of the leading keys for which `predicate` is true, by binary search. */
function leadingMask(keys: readonly Uint8Array[], predicate: (key: Uint8Array) => boolean): bigint {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (predicate(keys[middle] as Uint8Array)) low = middle + 1;
    else high = middle;
  }
  return (1n << BigInt(low)) - 1n;
}
