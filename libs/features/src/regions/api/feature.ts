/**
 * Adds replication between stores (regions) to the public API: mirrors, failover from a primary to
 * its standby, and active-active namespaces, in which two regions accept writes. `RegionWorker`
 * does the replication. The hooks of `open` adapt ordinary requests to it.
 */
import type { ApiFeature, ApiHooks } from '@kvstore/service';
import { expiryLimitOfWatches } from './expiry-limit.ts';
import { failoverStatus } from './failover-status.ts';
import { gateFirstWrites } from './first-write-gate.ts';
import { activeHandlers, withRetryCheck, mirrorHandlers } from './handlers.ts';
import { regionStatus } from './region-status.ts';
import { RegionWorker } from './region-worker.ts';

export const regionsApi = {
  handlers: { ...mirrorHandlers, ...activeHandlers, FailoverStatus: failoverStatus },
  docs: {
    group: {
      name: 'Regions',
      description: 'Run standbys, edges and active-active regions, and fail over.',
      after: 'Cluster',
    },
  },
  traits: {
    // Every gateway of the other region calls this once a second, so `isRoutine` audits only the
    // calls that are denied.
    FailoverStatus: { audit: { isRoutine: true } },
    MirrorRead: { reservesMemory: true },
    ActiveRead: { reservesMemory: true },
  },
  readStatus: regionStatus,
  open({ workers, client }): ApiHooks {
    const region = workers.find(RegionWorker);
    if (region === undefined) return {};
    const { mirror, failover } = region;
    const checkPeer = (timeoutMs: number) =>
      mirror.follower.monitor.checkBeforeFirstWrite(timeoutMs);
    return {
      // Two regions must not both act as primary. With a failover witness, `failover.client` sees
      // to that. Without one, a new store's writes wait until it has checked with the other region.
      callersClient: failover?.client ?? gateFirstWrites(client, checkPeer),
      // This hook names the stores that exchange keys with this one.
      relatives: mirror.follower,
      // A former primary must not report expiries, because the new one may have extended the TTLs.
      watchExpiryLimit: expiryLimitOfWatches(region),
      // Rejects the retry of a write that the former primary may have applied already.
      wrapHandler: withRetryCheck,
      // A mirror's responses say how many seconds ago it was last known to be caught up.
      wrapEndpoint: (endpoint) => (call) => {
        const { ageMs } = mirror.follower;
        if (ageMs !== undefined) call.setHeader?.('kv-mirror-age', Math.ceil(ageMs / 1_000));
        return endpoint(call);
      },
    };
  },
} satisfies ApiFeature;
