import { zstdCompressSync } from 'node:zlib';
import { Values } from './values.ts';

const compressedShare = ({ all }: Values): number => {
  const some = Buffer.concat(all.slice(0, 64));
  return zstdCompressSync(some).length / some.length;
};

test.each([64, 128, 2_000])('JSON values of %i bytes are distinct documents', (bytes) => {
  const { all } = Values.parse(`json:${bytes}`);
  expect(new Set(all.map(({ length }) => length))).toEqual(new Set([bytes]));
  const ids = all.map((value) => (JSON.parse(value.toString()) as { id: string }).id);
  expect(new Set(ids).size).toBe(all.length);
});

test('documents compress moderately, and random values not at all', () => {
  expect(compressedShare(new Values('json', 2_000))).toBeCloseTo(0.3, 0);
  expect(compressedShare(new Values('json', 2_000))).toBeGreaterThan(0.15);
  expect(compressedShare(new Values('random', 2_000))).toBeGreaterThanOrEqual(1);
});

test.each(['2000', 'json', 'json:2k', 'text:2000', 'json:8', 'json:100:1'])(
  '--values %s is refused',
  (text) => expect(() => Values.parse(text)).toThrow('--values takes'),
);
