/** Lists a gateway's unencrypted traffic to the other region and to the witness. */
import { plainHttpTraffic, type PlainTraffic } from '@kvstore/process';
import type { FeatureConfig } from '../../options.ts';

export function plainToRegions(config: FeatureConfig): readonly PlainTraffic[] {
  const peers = config.follow ?? config.mirrorPeer ?? [];
  const witnesses = config.failoverWitness ?? [];
  return [
    ...peers.flatMap((url) => plainHttpTraffic('the mirror', url)),
    ...witnesses.flatMap((url) => plainHttpTraffic('the failover lock', url)),
  ];
}
