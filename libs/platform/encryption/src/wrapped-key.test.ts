import { join } from 'node:path';
import { hostileBytes } from '@kvstore/testing';
import { decodeWrappedKey, encodeWrappedKey } from './wrapped-key.ts';

const id = new Uint8Array(8).fill(1);

hostileBytes('wrapped key', {
  samples: [
    encodeWrappedKey({ id, masterKey: 'file:ab', createdAt: 7, wrapped: Uint8Array.of(2) }),
  ],
  decode: decodeWrappedKey,
  encode: encodeWrappedKey,
  corpus: join(import.meta.dirname, '../testdata/hostile'),
});
