/** A gateway's part in a mirror. This module is loaded only if it has `follow` or `mirror.peer`. */
import type { ClusterClient } from '@kvstore/cluster-client';
import { StartError } from '@kvstore/lifecycle';
import type { MetricRegistry } from '@kvstore/metrics';
import { Follower, openLink } from '@kvstore/mirrors';
import type { HealthRegistry, ServiceStart } from '@kvstore/process';
import type { GatewayIdentity } from '@kvstore/service';

type Mirror = NonNullable<GatewayIdentity['mirror']>;

interface Parts {
  readonly client: ClusterClient;
  readonly gateway: string;
  readonly metrics: MetricRegistry;
  readonly health: HealthRegistry;
  /** By its configuration, every request needs credentials. */
  readonly isProtected: boolean;
}

/** Throws `StartError`. The other store is not contacted before the gateway listens. */
export function openMirror(
  { config, log }: ServiceStart,
  { health, isProtected, ...parts }: Parts,
): Mirror {
  const link = openLink(config, log);
  // Why by the credentials: an edge has to start while its source cannot be asked.
  if (link.edge !== undefined && link.hasCredentials && !isProtected) {
    throw new StartError(
      'CONFIGURATION',
      'this edge needs credentials for its source, and would serve the same keys without any',
      'Set auth_token_file, users or tls.client_auth for the edge, too.',
    );
  }
  const follower = new Follower({
    ...parts,
    link,
    log,
    hasWitness: config.failoverWitness !== undefined,
  });
  const mirror = { link, follower };
  addMirrorCheck(health, mirror);
  return mirror;
}

export function addMirrorCheck(health: HealthRegistry, mirror: Mirror): void {
  if (mirror.link.edge !== undefined) health.addReadiness('mirror', () => mirror.follower.notReady);
  // Why no readiness: the regions must reach each other through their load balancers.
  else health.addNote('mirror', () => mirror.follower.notUsable ?? mirror.follower.twoPrimaries);
}
