/** Feeds malformed bytes to every decoder of the link protocol. */
import { join } from 'node:path';
import { ByteWriter, encodeUtf8 } from '@kvstore/std';
import { hostileBytes } from '@kvstore/testing';
import {
  decodeGreeting,
  decodeMessage,
  decodeReceipt,
  encodeGreeting,
  encodeMessage,
  encodePiece,
  encodeReceipt,
  NONCE_BYTES,
  PieceReader,
} from './link-wire.ts';

const corpus = join(import.meta.dirname, '../../testdata/hostile');
const nonce = new Uint8Array(NONCE_BYTES).fill(7);
const names = { cluster: 'dev', group: 'g0', lane: 'data', from: 'node-1', to: 'node-2' };
const message = { subject: 'kv.dev.g0.consensus.node-2.raft', payload: Buffer.from('a frame') };
const LENGTH_BYTES = 4;

hostileBytes('link greeting', {
  samples: [encodeGreeting({ nonce, ...names })],
  decode: decodeGreeting,
  encode: encodeGreeting,
  corpus,
});

hostileBytes('link message', {
  samples: [Buffer.concat(encodeMessage(message)).subarray(LENGTH_BYTES)],
  decode: decodeMessage,
  encode: ({ subject, payload }) =>
    new ByteWriter().bytes8(encodeUtf8(subject)).raw(payload).finish(),
  isOpenEnded: true,
  corpus,
});

hostileBytes('link receipt', {
  samples: [encodeReceipt(1_000).subarray(LENGTH_BYTES)],
  decode: decodeReceipt,
  encode: (bytes) => encodeReceipt(bytes).subarray(LENGTH_BYTES),
  corpus,
});

hostileBytes('link pieces', {
  samples: [
    Buffer.concat([encodePiece(nonce), encodePiece(new Uint8Array(0)), encodePiece(nonce)]),
  ],
  decode: (bytes) => new PieceReader(NONCE_BYTES).feed(bytes),
  // An incomplete piece waits for the next chunk.
  isOpenEnded: true,
  corpus,
});
