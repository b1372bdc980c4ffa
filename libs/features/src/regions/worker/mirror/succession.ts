/**
 * Decides which of two primaries must yield (step down). Both regions decide from the same two
 * status documents.
 *
 * Invariants
 *   1. A yields to B only if B was promoted knowing that A had become the primary, and A was not
 *      promoted knowing the same about B. So at most one region yields.
 *   2. A region that runs an earlier release yields to any of its former standbys. So such a
 *      standby yields only if it has seen that region demoted, and yields before it reports its own
 *      role (`PeerMonitor.beforeStatus`).
 */
import type { Status } from './status.ts';

export function mustYield(own: Status, other: Status): boolean {
  return other.role === 'primary' && knewOf(other, own) && !knewOf(own, other);
}

/** Whether `one` was promoted as a standby of `other`, which has not started over since. */
export function isSuccessor(one: Status, other: Status): boolean {
  const isOfOther =
    one.source === other.cluster && (one.source_lineage ?? 0) === (other.lineage ?? 0);
  return one.role === 'primary' && isOfOther;
}

/** Whether `one` was promoted in the knowledge that `other` had become the primary. */
function knewOf(one: Status, other: Status): boolean {
  if ((knownTurn(one, other) ?? -1) >= (other.turn ?? 0)) return true;
  if (isSuccessor(one, other)) {
    if (!isReinstated(other)) return true;
    return isOfEarlierRelease(one) && (one.cursor ?? 0) > (other.changed_revision ?? 0);
  }
  // In a planned switch `one` has handed over, even if it never saw the result. For a store of an
  // earlier release, only the turn of its demotion is known.
  const wasDemoted = other.lost_from === undefined || isOfEarlierRelease(one);
  const hasHandedOver = isSuccessor(other, one) && wasDemoted;
  const isLater = (one.turn ?? 0) > (knownTurn(other, one) ?? Infinity);
  return hasHandedOver && isLater;
}

function knownTurn({ known_peer: known }: Status, other: Status): number | undefined {
  const isOfOther =
    known?.cluster === other.cluster && (known?.lineage ?? 0) === (other.lineage ?? 0);
  return isOfOther ? known?.turn : undefined;
}

/**
 * Whether the store was demoted and then promoted again. A standby may have stopped following it
 * before that.
 */
function isReinstated({ source, turn = 0 }: Status): boolean {
  return source === undefined && turn > 0;
}

export function isOfEarlierRelease(status: Status): boolean {
  return status.changed_revision === undefined;
}
