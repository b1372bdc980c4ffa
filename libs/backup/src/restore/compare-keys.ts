/** Compares every restored key with what the cluster has. */
import { differenceOf } from '../scratch/compare.ts';
import type { RestorableValue, LiveKey } from '../scratch/live-keys.ts';
import { hasExpired, namespacedKeyId } from './copy-keys.ts';
import { inOrder } from './in-order.ts';
import { EXPIRY_TOLERANCE_MS, type RestoreTarget } from './restore-target.ts';

export interface ComparisonResult {
  readonly equal: number;
  readonly differing: number;
  /** The first key that differs. */
  readonly example: Pick<LiveKey, 'namespace' | 'key'> | undefined;
}

export interface CompareOptions {
  readonly target: Pick<RestoreTarget, 'read'>;
  /** The ids of the keys that were not restored, because the cluster has a leased key of the same name. */
  readonly blockedByLease: ReadonlySet<string>;
  readonly nowMs: () => number;
  readonly onCompared: (keys: number) => void;
}

/**
 * Counts the equal and the differing keys. These keys also count as equal:
 *   - a key that has expired meanwhile, or is in `blockedByLease`;
 *   - a key that is missing but due to expire within `EXPIRY_TOLERANCE_MS`, because a restored key
 *     may expire that much early.
 */
export async function compareKeys(
  keys: AsyncIterable<LiveKey>,
  { target, blockedByLease, nowMs, onCompared }: CompareOptions,
): Promise<ComparisonResult> {
  /** Returns the key if it differs from the cluster's. */
  const compare = async (key: LiveKey): Promise<LiveKey | undefined> => {
    if (
      hasExpired(key, nowMs()) ||
      (blockedByLease.size > 0 && blockedByLease.has(namespacedKeyId(key)))
    )
      return undefined;
    const found = await target.read(key);
    const difference = await differenceOf(key, found && withExpiryTolerance(key, found));
    if (difference === undefined) return undefined;
    const hasExpiredEarly = found === undefined && hasExpired(key, nowMs() + EXPIRY_TOLERANCE_MS);
    return hasExpiredEarly ? undefined : key;
  };
  let [equal, differing] = [0, 0];
  let example: LiveKey | undefined;
  for await (const differingKey of inOrder(keys, compare)) {
    if (differingKey === undefined) equal += 1;
    else differing += 1;
    example ??= differingKey;
    onCompared(equal + differing);
  }
  return { equal, differing, example };
}

/**
 * Returns `found` with the backup's expiry time if the two times are close enough, so that they
 * compare equal.
 */
function withExpiryTolerance({ expiresAt }: LiveKey, found: RestorableValue): RestorableValue {
  const isSame = Math.abs((found.expiresAt ?? 0) - (expiresAt ?? 0)) <= EXPIRY_TOLERANCE_MS;
  return isSame ? { ...found, expiresAt } : found;
}
