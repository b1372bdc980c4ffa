/** One pass through a real node and a real cluster, for `npm test`. `npm run test:e2e` has every feature, and the layout `services`. */
import { KvClient } from '@kvstore/client';
import { storeForTests } from '../support/store.ts';

describe.each(['npm start', 'nodes'] as const)('%s', (kind) => {
  const store = storeForTests(kind);

  test('a write survives a kill of all processes, and is read by REST, GraphQL and a watch', async () => {
    await using kv = new KvClient(store.endpoints, { timeout: '60s' });
    await kv.put('greeting', 'hello');
    await store.restart();
    expect(await kv.get('greeting')).toMatchObject({ value: 'hello' });

    const answer = await fetch(`${store.rest}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ query: '{ key(key: "greeting") { text } }' }),
    });
    expect(await answer.json()).toMatchObject({ data: { key: { text: 'hello' } } });

    const values: string[] = [];
    for await (const event of kv.watch<string>('greeting', { current: true })) {
      if (event.type !== 'put') continue;
      values.push(event.value);
      if (values.length === 2) break;
      await kv.put('greeting', 'hello again');
    }
    expect(values).toEqual(['hello', 'hello again']);
  });
});
