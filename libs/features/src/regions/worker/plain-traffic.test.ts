import type { Config } from '@kvstore/config';
import { plainToRegions } from './plain-traffic.ts';

test('peers and witnesses are reported as plain-text traffic unless they are encrypted or on this machine', () => {
  const config: Partial<Config> = {
    mirrorPeer: ['http://west.example', 'https://west.example', 'http://127.0.0.1:8080'],
    failoverWitness: ['http://north.example'],
  };
  expect(plainToRegions(config as Config).map(({ what }) => what)).toEqual([
    'the mirror to west.example',
    'the lock of failover to north.example',
  ]);
});
