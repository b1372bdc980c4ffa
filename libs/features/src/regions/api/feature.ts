/**
 * Adds replication between stores (regions) to the public API: mirrors, failover from a primary to
 * its standby, and active-active namespaces, in which two regions accept writes. `RegionWorker`
 * does the replication. The hooks of `open` adapt ordinary requests to it.
 */
import type { ApiFeature, ApiHooks } from '@kvstore/service';
import { markMirrorAnswer, withActiveMark } from './consistency-header.ts';
import { expiryLimitOfWatches } from './expiry-limit.ts';
import { failoverStatus } from './failover-status.ts';
import { activeHandlers, withRetryCheck, mirrorHandlers } from './handlers.ts';
import { PeerlessRegion } from './peerless-region.ts';
import { regionStatus } from './region-status.ts';
import { RegionWorker } from './region-worker.ts';
import { RoleGate } from './role-gate.ts';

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
    if (region === undefined) return { callersClient: workers.find(PeerlessRegion) };
    const { mirror, failover } = region;
    // Two regions must not both act as primary. With a failover witness, `failover.client` sees to
    // that. Without one, a gateway that has started asks the other region first.
    const checkPeer = (timeoutMs: number) => mirror.follower.monitor.checkAfterStart(timeoutMs);
    return {
      callersClient: new RoleGate(failover?.client ?? client, {
        polledState: () => mirror.follower.state,
        isReplaced: (state) =>
          failover === undefined && mirror.follower.monitor.copiedBySuccessor(state) !== undefined,
        checkPeer: failover === undefined ? checkPeer : undefined,
      }),
      // This hook names the stores that exchange keys with this one.
      relatives: mirror.follower,
      // A former primary must not report expiries, because the new one may have extended the TTLs.
      watchExpiryLimit: expiryLimitOfWatches(region),
      // Rejects the retry of a write that the former primary may have applied already.
      wrapHandler: (name, handler) => withActiveMark(withRetryCheck(name, handler)),
      wrapEndpoint: (endpoint) => (call) => {
        markMirrorAnswer(call, mirror);
        return endpoint(call);
      },
    };
  },
} satisfies ApiFeature;
