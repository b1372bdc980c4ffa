/**
 * The revision up to which a region may report key expiries. A demoted store (a former primary)
 * keeps expiring its keys, although the new primary may have extended their TTL. Reporting those
 * expiries would be wrong. A primary may have been replaced without knowing it, so its limit is
 * unknown unless its role was confirmed recently.
 */
import type { WatchExpiryLimit } from '@kvstore/service';
import type { MirrorState } from '@kvstore/state-machine';
import type { ExpiryLimit } from '../../feed/api/index.ts';
import type { OpenMirror, RegionParts } from './region-worker.ts';

const ALL_EXPIRIES = Infinity;
const NOT_KNOWN_YET = undefined;

/**
 * Returns a function that gives the limit for sinks. The limit depends on the store's role:
 *   - Demoted: the last revision that the other region has copied.
 *   - Primary: all expiries if the role is confirmed, and unknown otherwise.
 *   - Any other role, or no other region: all expiries.
 */
export function expiryLimitOfSinks({ mirror, failover }: RegionParts): ExpiryLimit {
  return async (state) => {
    if (mirror === undefined) return ALL_EXPIRIES;
    if (state.role === 'demoted') return mirror.follower.copiedRevision(state);
    if (state.role !== 'primary') return ALL_EXPIRIES;
    return limitAtPrimary(mirror, failover, state);
  };
}

/**
 * Returns a function that gives the limit for watches. That function uses the store's role as it
 * was read within the last second.
 *
 * Returns undefined instead of a function in the two cases in which watches need no limit:
 *   - There is no other region.
 *   - This store is an edge, which mirrors one prefix.
 */
export function expiryLimitOfWatches({
  mirror,
  failover,
}: RegionParts): WatchExpiryLimit | undefined {
  if (mirror === undefined || mirror.link.edge !== undefined) return undefined;
  return () => {
    const { state } = mirror.follower;
    if (state === undefined) return NOT_KNOWN_YET;
    if (state.role === 'demoted') return limitAfterDemotion(state);
    if (state.role !== 'primary') return ALL_EXPIRIES;
    return limitAtPrimary(mirror, failover, state);
  };
}

/**
 * With automatic failover, the role counts as confirmed while this gateway may serve (there is no
 * `refusal`). Otherwise the store must have asked the other region recently.
 */
function limitAtPrimary(
  { follower }: OpenMirror,
  failover: RegionParts['failover'],
  state: MirrorState,
): number | undefined {
  const isRoleConfirmed = failover
    ? failover.refusal === undefined
    : follower.monitor.isRoleConfirmed(state);
  return isRoleConfirmed ? ALL_EXPIRIES : NOT_KNOWN_YET;
}

/**
 * `changedRevision` is the revision at the demotion. `cursor` is the last revision that the new
 * primary has copied, or 0 if unknown.
 */
function limitAfterDemotion({ cursor, changedRevision }: MirrorState): number {
  return cursor === 0 ? changedRevision : Math.min(cursor, changedRevision);
}
