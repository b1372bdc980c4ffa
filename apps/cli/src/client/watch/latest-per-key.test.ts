import { latestPerKey } from './latest-per-key.ts';

test('a busy consumer gets the newest item of each key, in order', async () => {
  const [busy, produced] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  async function* items(): AsyncGenerator<string> {
    yield 'a1';
    await busy.promise;
    yield* ['a2', 'b1', 'a3'];
    produced.resolve();
  }
  const seen: string[] = [];
  const source = { close: () => seen.push('closed') };
  for await (const item of latestPerKey(items(), (each) => each.charAt(0), source)) {
    seen.push(item);
    busy.resolve();
    await produced.promise;
  }
  expect(seen).toEqual(['a1', 'b1', 'a3', 'closed']);
});
