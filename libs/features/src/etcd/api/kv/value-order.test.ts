import { forSeeds } from '@kvstore/testing';
import { sortedByValue } from './value-order.ts';

interface Item {
  readonly place: number;
  readonly value: Buffer;
}

async function sort(texts: readonly string[], direction: number) {
  const items = texts.map((text, place) => ({ place, value: Buffer.from(text, 'latin1') }));
  let reads = 0;
  async function* valuesOf(some: readonly Item[]) {
    reads += some.length;
    yield* some.map(({ value }) => value);
  }
  const sorted = await sortedByValue(items, valuesOf, direction);
  const expected = items.toSorted((a, b) => direction * a.value.compare(b.value));
  expect(sorted.map(({ place }) => place)).toEqual(expected.map(({ place }) => place));
  return reads;
}

test('values sort as they do in memory, and equal ones keep their order', async () => {
  const parts = ['\0', 'a', '\xff', 'a'.repeat(63), 'b'.repeat(64), '\0'.repeat(100)];
  await forSeeds(50, async (dice) => {
    const texts = dice.list(60, () => dice.list(4, () => dice.pick(parts)).join(''));
    await sort(texts, dice.pick([1, -1]));
  });
});

test('values with a long common prefix are read once, besides the pivot', async () => {
  const texts = Array.from({ length: 100 }, (_, n) => `${'x'.repeat(1_000)}${(n * 7) % 40}`);
  expect(await sort(texts, 1)).toBe(101);
});
