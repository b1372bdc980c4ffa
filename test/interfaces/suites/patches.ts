/** Merge patches that race through all gateways of a store. */
import { KvClient } from '@kvstore/client';
import type { Store } from '../../support/store.ts';

export function testPatches(store: Store): void {
  test.each(['free/k', 'checked/k'])(
    '100 patches of %s, each sent twice, apply once',
    async (key) => {
      const options = { namespace: 'patches', timeout: '60s' } as const;
      // Each patch uses its own client, because one client serializes the writes to a key.
      const client = (n: number) =>
        new KvClient(store.endpoints[n % store.endpoints.length] as string, options);
      const kv = client(0);
      await kv.call('SchemaSet', { prefix: 'checked/', schema: '{"type":"object"}' });
      await kv.put(key, {});
      const members = Array.from({ length: 100 }, (_, n) => [`m${n}`, n] as const);
      await Promise.all(
        members.map(async ([name, n]) => {
          const request = { key, patch: `{"${name}":${n}}`, idempotency_key: key + name };
          const [one, other] = await Promise.all(
            [n, n + 1].map((at) => client(at).call('Patch', request)),
          );
          expect(one).toEqual(other);
        }),
      );
      const entry = await kv.get(key);
      expect([entry?.version, entry?.value]).toEqual([101, Object.fromEntries(members)]);
      await kv.call('SchemaDelete', { prefix: 'checked/' });
      await kv.delete(key);
    },
  );
}
