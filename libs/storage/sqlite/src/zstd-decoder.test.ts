import { randomBytes } from 'node:crypto';
import { zstdCompressSync } from 'node:zlib';
import { canReuseContext, decompressZstd } from './zstd-decoder.ts';

const block = Buffer.from(randomBytes(4_000).toString('hex'));
const frame = zstdCompressSync(block);

function decoded(bytes: Uint8Array, length = block.length): Buffer {
  const output = Buffer.alloc(length);
  decompressZstd(bytes, output);
  return output;
}

test('this version of Node.js lets one context decompress many blocks', () => {
  expect(canReuseContext()).toBe(true);
});

test.each([
  ['is cut short', () => decoded(frame.subarray(0, -5))],
  ['has bytes after its end', () => decoded(Buffer.concat([frame, Buffer.of(1)]))],
  ['is followed by another', () => decoded(Buffer.concat([frame, frame]))],
  ['has more content', () => decoded(frame, block.length - 1)],
  ['has less content', () => decoded(frame, block.length + 1)],
  ['is no frame', () => decoded(block)],
])('a frame that %s is refused, and does not affect the next one', (_name, decode) => {
  expect(decode).toThrow();
  expect(decoded(frame).equals(block)).toBe(true);
});
