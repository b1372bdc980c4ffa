import type { FeatureConfig } from '../../options.ts';
import { plainToRegions } from './plain-traffic.ts';

test('peers and witnesses are reported as plain-text traffic unless they are encrypted or on this machine', () => {
  const config: Partial<FeatureConfig> = {
    mirrorPeer: ['http://west.example', 'https://west.example', 'http://127.0.0.1:8080'],
    failoverWitness: ['http://north.example'],
  };
  expect(plainToRegions(config as FeatureConfig).map(({ what }) => what)).toEqual([
    'the mirror to west.example',
    'the failover lock to north.example',
  ]);
});
