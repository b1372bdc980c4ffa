/**
 * Keeps etcd clients away from a region whose data is not current. These clients are unaware of
 * regions, and switch endpoints only if one is unhealthy or fails. So such a region must both
 * report itself unhealthy and fail requests. Serializable reads (etcd's term for reads that may be
 * stale) are still served.
 *
 * Even a standby with a complete copy is unhealthy, and fails linearizable reads. A standby lags,
 * and it has no leased keys. Locks are leased keys, so every lock would look free there. But
 * streams are not refused there: watches stay open, and receive the replicated changes.
 *
 * Health checks and streams go by the region's cached role (`regionFence`). A linearizable read
 * needs the current role, and so queries it (`ifRegionIsCurrent`).
 */
import { type KvCluster, LINEARIZABLE } from '@kvstore/cluster-client';
import { failure, type Failure, orThrow } from '@kvstore/contract';
import type { OperationContext, Service } from '@kvstore/service';
import { regionOf } from '../../regions/api/index.ts';

const STANDBY = 'this store is a standby, which serves only serializable reads';

/**
 * The etcd port's view of its region. The view uses a cached copy of the region's role, such as
 * primary or standby, which is less than a second old.
 */
interface RegionFence {
  /**
   * The client for the port's own writes under automatic failover. This client writes only
   * while the gateway holds a failover lease, its time-limited right to serve as the primary.
   * Undefined if no failover witness (the arbiter between the regions) is configured.
   */
  readonly client: KvCluster | undefined;
  /** Returns the failure with which streams are refused, if any. */
  readonly streamRefusal: () => Failure | undefined;
  /** Returns the reason why the port is unhealthy, if it is. */
  readonly unhealthyReason: () => string | undefined;
}

export function regionFence(service: Service): RegionFence {
  const { mirror, failover } = regionOf(service);
  const refusal = () => failover?.refusal ?? refusalFor(mirror?.follower.unusableReason);
  const unhealthyReason = () => {
    const isStandby = mirror?.follower.state?.role === 'standby';
    return refusal()?.detail ?? (isStandby ? STANDBY : undefined);
  };
  return { client: failover?.client, streamRefusal: refusal, unhealthyReason };
}

/**
 * Returns the result of a linearizable read, or fails if this region is not current. The region's
 * role is read afresh in parallel, so a read that begins after this region has stopped being the
 * primary always fails. The check is skipped if mirroring is not configured, or if this store is an
 * edge (a mirror of one prefix).
 */
export function ifRegionIsCurrent<Result>(
  context: OperationContext,
  read: Promise<Result>,
): Promise<Result> {
  const { gateway, timeoutMs } = context;
  const { mirror, failover } = regionOf(context);
  if (mirror === undefined || mirror.link.edge !== undefined) return read;
  const roleQuery = gateway.client.query({ kind: 'mirror' }, LINEARIZABLE, timeoutMs);
  // The refusal below takes precedence over that of the read, because it speaks in etcd's terms.
  return Promise.all([roleQuery, Promise.allSettled([read])]).then(([answer]) => {
    const state = orThrow(answer).result;
    const whyNotCurrent =
      mirror.follower.whyUnusable(state) ?? (state.role === 'standby' ? STANDBY : undefined);
    // The failover lease is checked here, because a Txn reads at a revision, which needs none.
    orThrow(refusalFor(whyNotCurrent) ?? failover?.refusal);
    return read;
  });
}

function refusalFor(why: string | undefined): Failure | undefined {
  return why === undefined ? undefined : failure('NOT_PRIMARY', `${why}: use the primary region`);
}
