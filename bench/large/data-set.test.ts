import { DataSet } from './data-set.ts';

test('a sample has the value that was last written to its key', () => {
  const data = new DataSet(50, 16);
  const writes = data.take(120);
  const stored = new Map(writes.map(({ key, value }) => [key, value]));
  expect(stored.size).toBe(50);
  expect(new Set(writes.map(({ value }) => value.toString('hex'))).size).toBe(120);
  for (let span = 1; span <= 120; span++) {
    const { key, value } = data.sample(span);
    expect(value).toEqual(stored.get(key));
  }
});
