import { KvClient } from '../src/index.ts';
import { ScriptedStore } from './scripted-store.ts';

test('a lease with a margin reports that it may be lost that long before it expires', async () => {
  const store = await ScriptedStore.start(({ path }) =>
    path.endsWith('keep-alive') ? 'hang' : { lease: 1 },
  );
  const kv = new KvClient(store.address);
  const order: string[] = [];
  const begin = performance.now();
  const [late, early] = await Promise.all([kv.lease('2s'), kv.lease('2s', { margin: '1s' })]);
  await Promise.all(
    Object.entries({ late, early }).map(
      ([name, { signal }]) =>
        new Promise<void>((resolve) => {
          signal.addEventListener('abort', () => resolve(void order.push(name)));
        }),
    ),
  );
  expect(order).toEqual(['early', 'late']);
  expect(performance.now() - begin).toBeGreaterThan(1_500);
  await expect(kv.lease('2s', { margin: '1001ms' })).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
  });
  store.close();
});
