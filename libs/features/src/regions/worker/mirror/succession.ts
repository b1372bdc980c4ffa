/**
 * Decides which of two primaries must yield (step down), as when a primary comes back from an
 * outage during which its standby was promoted. The later promotion wins. The order is derived from
 * what each region knew of the other, not from clocks.
 *
 * Both regions decide from the same two status documents. The main fields of a region's status are:
 *   - `turn`: a counter that increases with each change of the region's role.
 *   - `known_peer`: the other region's turn, as this region last saw it.
 *   - `source`: the cluster that this region has followed as a standby.
 *
 * A region knew of the other's promotion if it has seen the other's current turn, if it followed
 * the other as a standby, or if it was demoted in favour of the other. Having followed is not
 * enough if the other is "reinstated": demoted, and then promoted again.
 *
 * Invariant: region A yields to region B only if B's promotion is known to be the later one: B knew
 * of A's promotion, and A did not know of B's. So at most one region yields.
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

/** Whether `region` was promoted in the knowledge that `other` had become the primary. */
function knewOfPromotion(region: Status, other: Status): boolean {
  const seenTurn = knownTurn(region, other);
  const hasSeenCurrentTurn = seenTurn !== undefined && seenTurn >= (other.turn ?? 0);
  if (hasSeenCurrentTurn) return true;
  // A reinstated source may have been promoted after the standby stopped following it.
  if (isSuccessor(region, other)) return !isReinstated(other);
  if (isSuccessor(other, region)) return knewByHandingOver(region, other);
  return false;
}

/**
 * In a planned switch, the source is demoted so that its standby can be promoted. If the source has
 * become a primary again since, it knew of that promotion.
 */
function knewByHandingOver(source: Status, formerStandby: Status): boolean {
  const recordedTurn = knownTurn(formerStandby, source);
  if (recordedTurn === undefined) return false;
  // On a primary, only a forced promotion sets `lost_from`.
  const wasPlannedSwitch = formerStandby.lost_from === undefined;
  const hasChangedRoleSince = (source.turn ?? 0) > recordedTurn;
  return wasPlannedSwitch && hasChangedRoleSince;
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
 * `source`), yet its role has changed (`turn` > 0).
 */
function isReinstated({ source, turn = 0 }: Status): boolean {
  return source === undefined && turn > 0;
}
