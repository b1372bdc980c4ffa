/**
 * The revision up to which a region may report key expiries. A former primary keeps expiring its
 * keys, although the new primary may have extended their TTL. `undefined` means that the limit is
 * not known yet.
 */
import type { WatchExpiryLimit } from '@kvstore/service';
import type { MirrorState } from '@kvstore/state-machine';
import type { ExpiryLimit } from '../../feed/api/index.ts';
import type { RegionParts } from './region-worker.ts';

/** At a demoted store, sinks get only the expiries that the other region has copied. */
export function expiryLimitOfSinks({ mirror, failover }: RegionParts): ExpiryLimit {
  return async (state) => {
    if (mirror === undefined) return Infinity;
    if (state.role === 'demoted') return mirror.follower.copiedRevision(state);
    if (state.role !== 'primary') return Infinity;
    const isCurrent = failover
      ? failover.refusal === undefined
      : mirror.follower.monitor.isConfirmed(state);
    return isCurrent ? Infinity : undefined;
  };
}

/**
 * Based on the region's role as read within the last second. Returns undefined if there is no other
 * region, or a witness fences watches.
 */
export function expiryLimitOfWatches({
  mirror,
  failover,
}: RegionParts): WatchExpiryLimit | undefined {
  if (mirror === undefined || mirror.link.edge !== undefined || failover !== undefined)
    return undefined;
  return () => {
    const { state, monitor } = mirror.follower;
    if (state === undefined) return undefined;
    if (state.role === 'demoted') return lastRevisionAsPrimary(state);
    return state.role !== 'primary' || monitor.isConfirmed(state) ? Infinity : undefined;
  };
}

function lastRevisionAsPrimary({ cursor, changedRevision }: MirrorState): number {
  return cursor === 0 ? changedRevision : Math.min(cursor, changedRevision);
}
