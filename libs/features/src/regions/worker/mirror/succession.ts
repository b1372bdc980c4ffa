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

/** Whether `region` was promoted as a standby of `other`, which has not started over since. */
export function isSuccessor(region: Status, other: Status): boolean {
  const refersToOther =
    region.source === other.cluster && (region.source_lineage ?? 0) === (other.lineage ?? 0);
  return region.role === 'primary' && refersToOther;
}

/** Whether `region` was promoted in the knowledge that `other` had become the primary. */
function knewOf(region: Status, other: Status): boolean {
  if ((knownTurn(region, other) ?? -1) >= (other.turn ?? 0)) return true;
  if (isSuccessor(region, other)) {
    if (!isReinstated(other)) return true;
    return runsEarlierRelease(region) && (region.cursor ?? 0) > (other.changed_revision ?? 0);
  }
  // In a planned switch `region` has handed over, even if it never saw the result. For a store of an
  // earlier release, only the turn of its demotion is known.
  const wasDemoted = other.lost_from === undefined || runsEarlierRelease(region);
  const hasHandedOver = isSuccessor(other, region) && wasDemoted;
  const isLater = (region.turn ?? 0) > (knownTurn(other, region) ?? Infinity);
  return hasHandedOver && isLater;
}

function knownTurn({ known_peer: known }: Status, other: Status): number | undefined {
  const refersToOther =
    known?.cluster === other.cluster && (known?.lineage ?? 0) === (other.lineage ?? 0);
  return refersToOther ? known?.turn : undefined;
}

/**
 * Whether the store was demoted and then promoted again. A standby may have stopped following it
 * before that.
 */
function isReinstated({ source, turn = 0 }: Status): boolean {
  return source === undefined && turn > 0;
}

export function runsEarlierRelease(status: Status): boolean {
  return status.changed_revision === undefined;
}
