import { compareBytes } from '@kvstore/std';
import { DataSet } from './data-set.ts';

const data = new DataSet({ keys: 1_000, valueBytes: [16, 128] });
const all = Array.from({ length: data.keys }, (_, at) => at);

test('keys sort in numeric order', () => {
  const keys = all.map((at) => data.key(at));
  expect(keys.toSorted(compareBytes)).toEqual(keys);
  expect(Math.min(...keys.map(({ length }) => length))).toBe(16);
  expect(Math.max(...keys.map(({ length }) => length))).toBe(32);
});

test('a shuffled order has each key once, and another seed gives another order', () => {
  const order = all.map((at) => data.shuffled(at, 1));
  expect(order.toSorted((a, b) => a - b)).toEqual(all);
  expect(order).not.toEqual(all.map((at) => data.shuffled(at, 2)));
});

test('values are the same in every process, differ by version, and keep to their lengths', () => {
  const same = new DataSet({ keys: 1_000, valueBytes: [16, 128] });
  const lengths = all.map((at) => data.value(at, 0).length);
  expect(data.value(7, 3)).toEqual(same.value(7, 3));
  expect(data.value(7, 3)).not.toEqual(data.value(7, 4));
  expect(Math.min(...lengths)).toBe(16);
  expect(Math.max(...lengths)).toBe(128);
});
