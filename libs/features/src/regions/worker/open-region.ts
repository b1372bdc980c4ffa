/**
 * Sets up mirroring and failover in a gateway. This module is loaded only if `follow` or
 * `mirror.peer` is configured.
 *
 * This store may be a primary, its standby, or an edge (a mirror of one prefix). All three get a
 * `Follower`, since a primary may become a standby. Failover is added only if a witness is
 * configured: a third store that holds the failover lock.
 */
import type { ClusterClient, ClusterClientOptions } from '@kvstore/cluster-client';
import { StartError } from '@kvstore/lifecycle';
import { MetricRegistry } from '@kvstore/metrics';
import type { HealthRegistry, ServiceStart } from '@kvstore/process';
import type { FeatureConfig } from '../../options.ts';
import { type OpenMirror, RegionWorker } from '../api/region-worker.ts';
import { Follower } from './mirror/follower.ts';
import { openLink } from './mirror/link.ts';

interface Parts {
  readonly client: ClusterClient;
  readonly metrics: MetricRegistry;
  readonly health: HealthRegistry;
  /** True if the gateway's configuration requires credentials for every request. */
  readonly isProtected: boolean;
}

/** Throws `StartError`. The other store is not contacted before the gateway listens. */
export async function openRegion(
  { config, log, thread }: ServiceStart<FeatureConfig>,
  { gateway, clock, timers }: ClusterClientOptions,
  parts: Parts,
): Promise<RegionWorker> {
  const { client, health, isProtected } = parts;
  // Only the main thread of a node exports the region's metrics. Other threads get a registry that
  // nothing reads.
  const metrics = (thread?.index ?? 0) === 0 ? parts.metrics : new MetricRegistry();
  // The connection to the other store. `link.edge` is set if this store is an edge.
  const link = openLink(config, log);
  // An edge must require credentials if its source store does. The edge cannot ask the source,
  // because it must start even while the source is unreachable. So it assumes that the source
  // requires credentials if any are configured for the connection to it.
  if (link.edge !== undefined && link.hasCredentials && !isProtected) {
    throw new StartError(
      'CONFIGURATION',
      'this edge needs credentials for its source, and would serve the same keys without any',
      'Set auth_token_file, users or tls.client_auth for the edge, too.',
    );
  }
  const follower = new Follower({
    client,
    gateway,
    metrics,
    link,
    log,
    thread,
    hasWitness: config.failoverWitness !== undefined,
  });
  const mirror = { link, follower };
  addMirrorCheck(health, mirror);
  if (config.failoverWitness === undefined) return new RegionWorker(mirror, undefined);
  const { openFailover } = await loadFailover();
  const failover = openFailover(config, {
    client,
    link,
    hasActiveNamespaces: () => follower.activeExchange.documents.length > 0,
    metrics,
    clock,
    timers,
    log,
  });
  return new RegionWorker(mirror, failover);
}

/** Only a gateway with a witness loads this code. */
export const loadFailover = () => import('./failover/open-failover.ts');

export function addMirrorCheck(health: HealthRegistry, mirror: OpenMirror): void {
  if (mirror.link.edge !== undefined) {
    health.addReadiness('mirror', () => mirror.follower.notReady);
    health.addNote('source', () => mirror.follower.notCopyingReason);
    return;
  }
  // In a primary or a standby, unlike in an edge, a mirroring problem is only a note for the
  // operator, and does not affect readiness. A load balancer would drop an unready gateway, and the
  // regions could then no longer reach each other.
  health.addNote(
    'mirror',
    () =>
      mirror.follower.alarm ?? mirror.follower.unusableReason ?? mirror.follower.notCopyingReason,
  );
}
