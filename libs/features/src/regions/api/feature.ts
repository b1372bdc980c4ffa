/** Mirrors, failover and active-active namespaces in the public API. */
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
      callersClient: failover?.client ?? gateFirstWrites(client, checkPeer),
      // This hook names the stores that exchange keys with this one.
      relatives: mirror.follower,
      watchExpiryLimit: expiryLimitOfWatches(region),
      wrapHandler: withRetryCheck,
      wrapEndpoint: (endpoint) => (call) => {
        const { ageMs } = mirror.follower;
        if (ageMs !== undefined) call.setHeader?.('kv-mirror-age', Math.ceil(ageMs / 1_000));
        return endpoint(call);
      },
    };
  },
} satisfies ApiFeature;
