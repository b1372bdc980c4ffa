/** Feeds malformed bytes to the decoders of the mesh protocol. */
import { join } from 'node:path';
import { hostileBytes } from '@kvstore/testing';
import { decodeInterest, encodeInterest } from './mesh-wire.ts';

hostileBytes('mesh interest', {
  samples: [
    encodeInterest({
      processId: '0123456789abcdef',
      endpoint: { host: '127.0.0.1', port: 4300 },
      peers: new Map([['node-2', { host: '::1', port: 4301 }]]),
      subjects: ['kv.dev.g0.live', 'kv.dev.g0.consensus.node-1.raft'],
    }),
  ],
  decode: decodeInterest,
  encode: encodeInterest,
  corpus: join(import.meta.dirname, '../../testdata/hostile'),
});
