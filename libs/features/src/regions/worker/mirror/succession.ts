/**
 * Decides which of two primaries must yield (step down). Both regions decide from the same two
 * status documents. The main fields of a region's status are:
 *   - `turn`: a counter that increases with each change of the region's role.
 *   - `known_peer`: the other region's turn, as this region last saw it.
 *   - `source`: the cluster that this region has followed as a standby.
 *
 * Invariants
 *   1. Region A yields to region B only if B's promotion is known to be the later one: B knew of
 *      A's promotion, and A did not know of B's. So at most one region yields.
 *   2. If A runs an earlier release, it ignores invariant 1, and yields whenever its former standby
 *      B reports the primary role. To keep both from yielding, B normally stays the primary.
 *   3. The exception is when B has seen A demoted, which proves that A's promotion is the later
 *      one. B then yields before it reports its own role (`PeerMonitor.checkBeforeStatus`).
 */
import type { Status } from './status.ts';

export function mustYield(own: Status, other: Status): boolean {
  return other.role === 'primary' && knewOfPromotion(other, own) && !knewOfPromotion(own, other);
}

/**
 * Whether `region` was a standby of `other` and has been promoted, and `other` still has the
 * lineage that `region` followed.
 */
export function isSuccessor(region: Status, other: Status): boolean {
  const refersToOther =
    region.source === other.cluster && (region.source_lineage ?? 0) === (other.lineage ?? 0);
  return region.role === 'primary' && refersToOther;
}

/**
 * Whether `region` was promoted in the knowledge that `other` had become the primary. There are
 * three kinds of evidence, tested in this order:
 *   1. `region` has seen the current turn of `other`.
 *   2. `region` was a standby of `other`, and `other` has not been reinstated (demoted and promoted
 *      again).
 *   3. `region` had handed the primary role over to `other`.
 */
function knewOfPromotion(region: Status, other: Status): boolean {
  // Case 1.
  const seenTurn = knownTurn(region, other);
  if (seenTurn !== undefined && seenTurn >= (other.turn ?? 0)) return true;
  // Case 2.
  if (isSuccessor(region, other)) {
    if (!isReinstated(other)) return true;
    // `other` was reinstated, possibly after `region` stopped following it. If `region` runs an
    // earlier release, use its replication position (`cursor`) as evidence. `other` was promoted
    // again at `changed_revision`, so `region` knew of that promotion if it has copied past that
    // revision.
    return runsEarlierRelease(region) && (region.cursor ?? 0) > (other.changed_revision ?? 0);
  }
  // Case 3: if `region` handed over in a planned switch, it knew that `other` would be promoted.
  // That is the case if:
  //   - `other` is the successor of `region`.
  //   - `region` was demoted for the switch. A forced promotion would have set `other.lost_from`.
  //   - `region` has changed its role since: its turn is above the one that `other` recorded.
  //
  // If `region` runs an earlier release, `lost_from` is not checked. `other` records the turn of
  // such a region only on seeing it demoted, so a recorded turn already proves the demotion.
  const wasDemoted = other.lost_from === undefined || runsEarlierRelease(region);
  const hasHandedOver = isSuccessor(other, region) && wasDemoted;
  const recordedTurn = knownTurn(other, region);
  const hasChangedRoleSince = recordedTurn !== undefined && (region.turn ?? 0) > recordedTurn;
  return hasHandedOver && hasChangedRoleSince;
}

/**
 * Returns the last turn of `other` that the first region has recorded, or undefined if it has no
 * record of `other`.
 */
function knownTurn({ known_peer: known }: Status, other: Status): number | undefined {
  const refersToOther =
    known?.cluster === other.cluster && (known?.lineage ?? 0) === (other.lineage ?? 0);
  return refersToOther ? known?.turn : undefined;
}

/**
 * Whether a primary was demoted and then promoted again. Such a primary was never a standby (no
 * `source`), yet its role has changed (`turn` > 0). Its standby may have stopped following it
 * earlier, and so may not know of that promotion.
 */
function isReinstated({ source, turn = 0 }: Status): boolean {
  return source === undefined && turn > 0;
}

/**
 * Whether the region runs a release that lacks invariant 1. Such a release does not report
 * `changed_revision`.
 */
export function runsEarlierRelease(status: Status): boolean {
  return status.changed_revision === undefined;
}
