/** Compares every restored key with what the cluster has. */
import { differenceOf } from '../scratch/compare.ts';
import type { KeptValue, LiveKey } from '../scratch/live-keys.ts';
import { hasEnded, idOf } from './copy-keys.ts';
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
  readonly held: ReadonlySet<string>;
  readonly nowMs: () => number;
  readonly onCompared: (keys: number) => void;
}

/** Keys that have expired meanwhile count as equal. */
export async function compareKeys(
  keys: AsyncIterable<LiveKey>,
  { target, held, nowMs, onCompared }: CompareOptions,
): Promise<ComparisonResult> {
  /** Returns the key if it differs from the cluster's. */
  const compare = async (key: LiveKey): Promise<LiveKey | undefined> => {
    if (hasEnded(key, nowMs()) || (held.size > 0 && held.has(idOf(key)))) return undefined;
    const found = await target.read(key);
    const isEqual =
      (await differenceOf(key, found && withExpiryTolerance(key, found))) === undefined;
    return isEqual || (found === undefined && hasEnded(key, nowMs() + EXPIRY_TOLERANCE_MS))
      ? undefined
      : key;
  };
  let [equal, differing] = [0, 0];
  let example: LiveKey | undefined;
  for await (const different of inOrder(keys, compare)) {
    if (different === undefined) equal += 1;
    else differing += 1;
    example ??= different;
    onCompared(equal + differing);
  }
  return { equal, differing, example };
}

/** Expiry times that are close enough count as equal. */
function withExpiryTolerance({ expiresAt }: LiveKey, found: KeptValue): KeptValue {
  const isSame = Math.abs((found.expiresAt ?? 0) - (expiresAt ?? 0)) <= EXPIRY_TOLERANCE_MS;
  return isSame ? { ...found, expiresAt } : found;
}
