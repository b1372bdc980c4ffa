/** Creates a gateway's `Failover` from the configuration. */
import type { KvClient } from '@kvstore/cluster-client';
import type { MetricRegistry } from '@kvstore/metrics';
import { requireStoreId } from '@kvstore/service';
import type { FeatureConfig } from '../../../options.ts';
import { type MirrorLink, openPeer } from '../mirror/link.ts';
import { Failover, type FailoverParts } from './failover.ts';
import { LocalRegion } from './local-region.ts';
import { observeFailover } from './metrics.ts';
import { Witness } from './witness.ts';

export interface GatewayParts extends Pick<
  FailoverParts,
  'clock' | 'timers' | 'log' | 'hasActiveNamespaces'
> {
  readonly client: KvClient & Parameters<typeof requireStoreId>[0];
  readonly link: MirrorLink;
  readonly metrics: MetricRegistry;
}

/** Requires `failover.witness` in the configuration. Opens no connection. Throws `StartError`. */
export function openFailover(
  config: FeatureConfig,
  { link, metrics, ...parts }: GatewayParts,
): Failover {
  const { client } = parts;
  const { failoverWitness: urls = [], failoverLock: key } = config;
  const times = { promiseMs: config.failoverPromise, waitMs: config.failoverWait };
  // The request timeout is a tenth of the primary's lease (`promiseMs`), but at least one second,
  // which is enough for a connection to another continent. However, the timeout never exceeds a
  // third of the lease. Leases of 30 s, 6 s and 1.5 s give timeouts of 3 s, 1 s and 0.5 s.
  const timeoutMs = Math.floor(
    Math.max(times.promiseMs / 10, Math.min(times.promiseMs / 3, 1_000)),
  );
  const login = {
    section: 'failover',
    tokenFile: config.failoverTokenFile,
    caFile: config.failoverCaFile,
    certFile: config.failoverCertFile,
    keyFile: config.failoverKeyFile,
  };
  const witness = openPeer('failover.witness', urls, login, parts.log);
  const failover = new Failover({
    ...parts,
    times,
    timeoutMs,
    peer: link.peer,
    localRegion: new LocalRegion(client, () => requireStoreId(client), key, timeoutMs),
    witness: new Witness(witness, key, timeoutMs),
  });
  observeFailover(metrics, () => failover.health);
  return failover;
}
