import { randomBytes } from 'node:crypto';
import { zstdDecompressSync } from 'node:zlib';
import { compressZstd, reusingEncoder } from './zstd-encoder.ts';

test('this version of Node.js lets one context compress many blocks', () => {
  expect(reusingEncoder()).toBeDefined();
});

test('each frame holds its own block alone, whatever its size and the blocks before it', () => {
  for (const size of [16_384, 0, 1, 384 * 1024, 100, 384 * 1024 + 1, 131_073, 16_384]) {
    for (const block of [randomBytes(size), Buffer.alloc(size, 'compressible')]) {
      expect(zstdDecompressSync(compressZstd(block)).equals(block)).toBe(true);
    }
  }
});
