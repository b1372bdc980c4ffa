/**
 * Clients of etcd know no regions. They leave an endpoint only if it is unhealthy or fails, so a region that lacks
 * the present keys has to do both. Serializable reads are still served.
 *
 * That includes a standby with a complete copy: it lags, and has no keys with a lease, so every lock would look free.
 * Its watches get the changes that it copies, and stay open.
 */
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { type Failure, failure, orThrow } from '@kvstore/contract';
import type { OperationContext } from '@kvstore/service';
import { regionOf, type RegionParts } from '../../regions/api/region-worker.ts';

const STANDBY = 'this store is a standby, which serves only serializable reads';

/** Why streams are refused, by the role as it was read less than a second ago. */
export function regionRefusal({ mirror, failover }: RegionParts): Failure | undefined {
  return failover?.refusal ?? refusalFor(mirror?.follower.notUsable);
}

/** Why the port is unhealthy, by the same role. */
export function regionProblem(region: RegionParts): string | undefined {
  const isStandby = region.mirror?.follower.state?.role === 'standby';
  return regionRefusal(region)?.detail ?? (isStandby ? STANDBY : undefined);
}

/** For a linearizable read. The role is read beside it, so no read succeeds that begins after a demotion. */
export function ifCurrent<Result>(
  context: OperationContext,
  read: Promise<Result>,
): Promise<Result> {
  const { gateway, timeoutMs } = context;
  const { mirror } = regionOf(context);
  if (mirror === undefined || mirror.link.edge !== undefined) return read;
  const role = gateway.client.query({ kind: 'mirror' }, LINEARIZABLE, timeoutMs);
  return Promise.all([read, role]).then(([result, answer]) => {
    const state = orThrow(answer).result;
    const refusal = refusalFor(
      mirror.follower.whyUnusable(state) ?? (state.role === 'standby' ? STANDBY : undefined),
    );
    orThrow(refusal);
    return result;
  });
}

function refusalFor(why: string | undefined): Failure | undefined {
  return why === undefined ? undefined : failure('NOT_PRIMARY', `${why}: use the primary region`);
}
