/** Predicts the work (the cost in bytes, see `prices.ts`) of changing a key, before anything is written. */
import type { LoadedKey, NewValue } from '../keys/key-change.ts';
import type { KeyspaceHooks } from '../keys/keyspace-hooks.ts';
import { pairWork, readWork, valueWork } from './prices.ts';

interface WithFeatures {
  readonly features: KeyspaceHooks;
}

/**
 * Every change writes at least two key-value pairs: the key's new version, and its entry in the
 * change list.
 */
const PAIRS_PER_CHANGE = 2;

/**
 * The work of storing `content`, or of deleting the key if that is undefined. Includes updating
 * derived data, such as index rows.
 */
export function changeWork(
  keyspace: WithFeatures,
  keyState: LoadedKey,
  content: NewValue | undefined,
): number {
  const workOnDerivedData = keyState.derived && keyspace.features.derivedWork(keyState, content);
  const getsExpiry =
    (content?.ttlMs ?? content?.lease ?? content?.restored?.expiresAt) !== undefined;
  return (
    pairsWork(keyspace, keyState, getsExpiry) +
    (content ? valueWork(content) : 0) +
    (workOnDerivedData ?? 0)
  );
}

/**
 * The work of a new version that keeps the value, as when a TTL is set: the record is copied. The
 * estimate always assumes that the new version gets a TTL or lease.
 */
export function copyWork(keyspace: WithFeatures, keyState: LoadedKey): number {
  return pairsWork(keyspace, keyState, /* getsExpiry */ true) + keyState.recordBytes;
}

/**
 * The work of deleting this key later, when its lease ends. `content` is the key's new value, or
 * undefined if it keeps the current one.
 */
export function leasedKeyRemovalWork(
  keyspace: WithFeatures,
  keyState: LoadedKey,
  content?: NewValue,
): number {
  const workOnDerivedData =
    keyState.derived && keyspace.features.derivedRemovalWork(keyState, content);
  const workOfReading = readWork(content ? valueWork(content) : keyState.recordBytes);
  // The extra pair is the one that links the key to its lease.
  const pairs = PAIRS_PER_CHANGE + 1 + (keyState.metering?.counters ?? 0);
  return pairs * pairWork(keyState) + workOfReading + (workOnDerivedData ?? 0);
}

/**
 * The work of all key-value pairs that one change writes, not counting the key's value. Beyond
 * `PAIRS_PER_CHANGE`, removing the old version's TTL or lease costs one pair, and so does setting a
 * TTL or lease for the new version. Features may add further pairs.
 */
function pairsWork({ features }: WithFeatures, keyState: LoadedKey, getsExpiry: boolean): number {
  const hadExpiry = (keyState.live?.expiresAt ?? keyState.live?.lease) !== undefined;
  const featurePairs =
    (features.pairsPerWrite(keyState.namespace) ?? 0) + (keyState.metering?.counters ?? 0);
  return (
    (PAIRS_PER_CHANGE + Number(hadExpiry) + Number(getsExpiry) + featurePairs) * pairWork(keyState)
  );
}
