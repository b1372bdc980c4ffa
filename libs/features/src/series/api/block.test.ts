import { join } from 'node:path';
import { hostileBytes } from '@kvstore/testing';
import * as fc from 'fast-check';
import { blockKey } from './block-key.ts';
import { BlockReader, encodeBlock, type Sample } from './block.ts';
import { SampleMerger } from './merge.ts';

const HOUR = Date.UTC(2026, 11, 27, 12);
const stamp = { logTime: 1, revision: 1 };

function decodeBlock(bytes: Uint8Array): readonly Sample[] {
  const samples: Sample[] = [];
  for (const reader = new BlockReader(bytes); reader.next();) {
    samples.push({ time_ms: reader.time, value: reader.value });
  }
  return samples;
}

const regular = (values: readonly number[]): Sample[] =>
  values.map((value, i) => ({ time_ms: HOUR + 1_000 * i, value }));

test('every time and every bit of a value is read back', async () => {
  const decimals = fc.tuple(fc.maxSafeInteger(), fc.nat(12)).map(([n, digits]) => n / 10 ** digits);
  const kinds = [
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    decimals,
    fc.integer().map((n) => n / 100),
    fc.constantFrom(0, -0, 2 ** 50, -(2 ** 50), 2 ** 50 + 1),
  ];
  for (const value of kinds) {
    const pairs = fc.uniqueArray(fc.tuple(fc.nat(3_599_999), value), {
      minLength: 1,
      selector: ([ms]) => ms,
    });
    await fc.assert(
      fc.property(pairs, (all) => {
        const samples = all
          .sort(([a], [b]) => a - b)
          .map(([ms, it]) => ({ time_ms: HOUR + ms, value: it }));
        expect(decodeBlock(encodeBlock(samples, 60))).toEqual(samples);
      }),
    );
  }
});

test('a regular sample takes 2 bytes with decimals that change slowly, and 9 with any float', () => {
  const bytesEach = (valueAt: (i: number) => number): number =>
    Math.round(
      encodeBlock(regular(Array.from({ length: 3_600 }, (_, i) => valueAt(i))), 0).length / 3_600,
    );
  expect(bytesEach((i) => Math.round(2_000 + 500 * Math.sin(i / 50)) / 100)).toBe(2);
  expect(bytesEach(Math.sin)).toBe(9);
});

test('stored blocks and their keys keep their format', () => {
  const block = encodeBlock(regular([21.5, 21.4]), 60);
  const key = blockKey('a/@samples/', new BlockReader(block), block);
  expect([key, Buffer.from(block).toString('hex')]).toEqual([
    'a/@samples/2026-12-27T12:00.07z2RnM16cNH3cfH',
    '013c0280ecfcbaab34e80701ae03d00f01',
  ]);
});

test('a merge breaks a tie of stamps independently of the order of the blocks', () => {
  const winners = ['12', '21'].map((keys) => {
    const merge = new SampleMerger();
    for (const key of keys) {
      const samples = new BlockReader(encodeBlock(regular([Number(key)]), 0));
      merge.add({ key, stamp, bytes: 1, samples }, 0);
    }
    return merge.next(Infinity) && merge.value;
  });
  expect(winners).toEqual([2, 2]);
});

test('a merge refuses to hold more than its bound, and frees what it has read', () => {
  const bytes = encodeBlock(regular([1]), 0);
  const merge = new SampleMerger();
  const add = () =>
    merge.add({ key: 'k', stamp, bytes: 20_000_000, samples: new BlockReader(bytes) }, 0);
  add();
  expect(merge.next(Infinity)).toBe(true);
  add();
  expect(add).toThrow('overlap in time at the key "k"');
});

hostileBytes('series block', {
  samples: [regular([1]), regular([1.5, -2, 300]), regular([Math.PI, 0])].map((it) =>
    encodeBlock(it, 9),
  ),
  decode: decodeBlock,
  corpus: join(import.meta.dirname, '../../../testdata/hostile'),
});
