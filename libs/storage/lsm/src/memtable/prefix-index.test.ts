import { SeededRandom } from '@kvstore/std';
import { PrefixIndex } from './prefix-index.ts';

test('prefixes with the same hash are distinguished, and nothing is added once the probe limit is exceeded', () => {
  const index = new PrefixIndex();
  const hash = 0x1234_5678;
  for (let node = 1; node <= 128; node++) index.add(hash, node);
  for (let node = 1; node <= 128; node++) {
    expect(index.find(hash, (candidate) => candidate === node)).toBe(node);
  }
  expect(index.isComplete).toBe(true);
  index.add(hash, 129);
  expect(index.isComplete).toBe(false);
  expect(index.find(hash, (candidate) => candidate === 129)).toBe(0);
  expect(index.find(hash, (candidate) => candidate === 128)).toBe(128);
  // A prefix that found no slot may have older nodes when it is added again.
  index.add(~hash, 130);
  expect(index.find(~hash, () => true)).toBe(0);
});

test('with random hashes, every prefix finds a slot', () => {
  const random = new SeededRandom(3);
  const index = new PrefixIndex();
  for (let node = 1; node <= 200_000; node++) index.add(random.below(0x7fff_ffff), node);
  expect(index.isComplete).toBe(true);
});

test('the index grows, and finds the replacement of a replaced entry', () => {
  const index = new PrefixIndex();
  const hashOf = (node: number): number => Math.imul(node, 0x9e37_79b1);
  for (let node = 1; node <= 5_000; node++) index.add(hashOf(node), node);
  for (let node = 1; node <= 5_000; node += 2) index.replace(hashOf(node), node, node + 10_000);
  for (let node = 1; node <= 5_000; node++) {
    const expected = node % 2 === 1 ? node + 10_000 : node;
    expect(index.find(hashOf(node), (candidate) => candidate === expected)).toBe(expected);
  }
  expect(index.isComplete).toBe(true);
});
