/** Feeds damaged bytes to the decoders of an encrypted segment file. */
import { join } from 'node:path';
import { Compression } from '@kvstore/lsm';
import { encodeUtf8 } from '@kvstore/std';
import { hostileBytes } from '@kvstore/testing';
import { SegmentCipher } from './segment-cipher.ts';
import { decodeHeader, encodeHeader, SALT_BYTES } from './segment-layout.ts';

const corpus = join(import.meta.dirname, '../testdata/hostile');
const salt = new Uint8Array(SALT_BYTES).fill(2);
const header = { compression: Compression.zstd, directoryAt: 900, blocks: 3, directoryChecksum: 7 };

hostileBytes('segment header', {
  samples: [encodeHeader({ ...header, salt })],
  decode: decodeHeader,
  encode: encodeHeader,
  corpus,
});

const cipher = new SegmentCipher(new Uint8Array(32).fill(1), salt);

hostileBytes('encrypted block', {
  samples: [cipher.encrypt(5, encodeUtf8('block'))],
  decode: (bytes) => cipher.decrypt(5, bytes),
  encode: (plain) => cipher.encrypt(5, plain),
  corpus,
});
