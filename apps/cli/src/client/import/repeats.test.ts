import { DuplicateFinder } from './repeats.ts';

async function repeatsIn(texts: readonly string[]): Promise<readonly number[]> {
  const repeats = new DuplicateFinder<number>(32, 3);
  for (const text of texts) repeats.record(text);
  await repeats.narrowSuspects(async function* () {
    yield* texts;
  });
  return texts.flatMap((text, place) => repeats.findEarlier(text, place) ?? []);
}

test('every duplicate is found even if more hashes collide than one pass can compare', async () => {
  const texts = Array.from({ length: 60 }, (_, n) => `key ${n}`);
  expect(await repeatsIn(texts)).toEqual([]);
  for (const [place, text] of texts.entries())
    expect(await repeatsIn([...texts, text])).toEqual([place]);
});
