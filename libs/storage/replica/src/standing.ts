/**
 * Decides whether this storage's data agrees with that of a majority of the members. The input is
 * each member's checksum of the same slice, which is a run of consecutive key-value pairs.
 */

export type Standing =
  /** A majority of the members has the same data. */
  | 'majority'
  /** A majority agrees on other data. */
  | 'minority'
  /** Enough members have answered to show that no majority has the same data. */
  | 'no-majority'
  /** The result depends on the members that did not answer. */
  | 'undecided';

/**
 * `others` holds the checksums of the members that answered. `members` is the total number of
 * members, including this one.
 */
export function standingOf(own: string, others: readonly string[], members: number): Standing {
  const majority = Math.floor(members / 2) + 1;
  const counts = new Map<string, number>();
  for (const sum of [own, ...others]) counts.set(sum, (counts.get(sum) ?? 0) + 1);
  if ((counts.get(own) ?? 0) >= majority) return 'majority';
  const largest = Math.max(...counts.values());
  if (largest >= majority) return 'minority';
  const silent = members - 1 - others.length;
  return largest + silent >= majority ? 'undecided' : 'no-majority';
}

/** This replica applied the right log, but its data differs from that of a majority of the storages. */
export class DifferingError extends Error {
  override readonly name = 'DifferingError';
  readonly code = 'REPLICA_DIFFERS';
  readonly retryable = false;
}

/** The storages differ, and no majority of them has the same data. Only an operator can tell which one is right. */
export class NoMajorityError extends Error {
  override readonly name = 'NoMajorityError';
  readonly code = 'REPLICAS_DIFFER';
  readonly retryable = false;
}
