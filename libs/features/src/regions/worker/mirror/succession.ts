/**
 * Decides which of two primaries must yield (step down). Both regions decide from the same two
 * status documents. In these, `turn` increases with each role change of a store, and `known_peer`
 * has the last turn that it has seen of the other store.
 *
 * Invariants
 *   1. A region yields only to a promotion that is known to be later than its own. That is, the
 *      other region knew of this one's promotion, and not the reverse. So at most one region
 *      yields.
 *   2. An earlier release lacks that rule: it yields whenever its former standby reports the
 *      primary role. To keep both from yielding, that standby normally stays the primary. It yields
 *      only if it has seen the other region demoted, which proves that region's promotion to be
 *      later. It then yields before it reports its own role (`PeerMonitor.checkBeforeStatus`).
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
  // A region that handed over in a planned switch counts as knowing of the promotion, even if it
  // never saw the result. `lost_from` is unset after such a switch. For a region on an earlier
  // release, a turn is recorded only at its demotion, so `isLater` also proves that demotion.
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
 * Whether the store was demoted and then promoted again. Its standby may have stopped following it
 * earlier, and so may not know of that promotion.
 */
function isReinstated({ source, turn = 0 }: Status): boolean {
  return source === undefined && turn > 0;
}

export function runsEarlierRelease(status: Status): boolean {
  return status.changed_revision === undefined;
}
