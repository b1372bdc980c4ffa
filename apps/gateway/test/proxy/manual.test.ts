/** Keys, watches and subscriptions through each proxy of docs/reference/proxy.md, with the configuration shown there. */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { needs } from '@kvstore/testing';
import { createClient as eventsClient } from 'graphql-sse';
import { createClient as socketClient } from 'graphql-ws';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { hasNginx, Nginx } from '../../test-support/nginx.ts';
import { hasTraefik, Traefik } from '../../test-support/traefik.ts';

describe.each([
  ['nginx', hasNginx, Nginx, ['', '/kv']],
  ['traefik', hasTraefik, Traefik, ['']],
])('through %s', (name, isInstalled, Program, paths) => {
  let gateway: GatewayHarness;
  let proxy: Nginx | Traefik | undefined;

  beforeAll(async () => {
    needs(isInstalled, name);
    gateway = await new GatewayHarness().start();
    proxy = new Program();
    await proxy.start(gateway.gateway);
  });
  afterAll(async () => {
    if (proxy === undefined) return;
    await proxy.stop();
    await gateway.close();
  });

  describe.each(paths)('at %s/', (path) => {
    const url = (scheme = 'http') => `${scheme}://${gateway.address}${path}`;

    test('keys arrive unchanged, and so does a large value', async () => {
      await using kv = new KvClient(url());
      const written = ['a%20b', 'a%252Fb', 'a/../b', 'a//b', 'a%3Fb'];
      for (const key of written) await gateway.put(`${path}/api/v1/keys/${key}?ttl=1h`);
      const listed = await Array.fromAsync(kv.list('a'), ({ key }) => key);
      expect(listed).toEqual(written.map(decodeURIComponent));
      for (const key of listed) await kv.delete(key);
      await kv.put('large', ['x'.repeat(1_500_000)]);
      expect((await kv.get<string[]>('large'))?.value[0]).toHaveLength(1_500_000);
    });

    test('the Postman collection has the address of the proxy', async () => {
      const collection: unknown = await (await fetch(`${url()}/postman.json`)).json();
      expect(collection).toMatchObject({ variable: [{ key: 'baseUrl', value: url() }] });
    });

    test('kv.watch gets a change', async () => {
      await using kv = new KvClient(url());
      await kv.put('watched', 'before');
      const values: string[] = [];
      for await (const event of kv.watch<string>('watched', { current: true })) {
        if (event.type !== 'put') continue;
        if (values.push(event.value) === 2) break;
        await kv.put('watched', 'after');
      }
      expect(values).toEqual(['before', 'after']);
    });

    test.each([
      ['a WebSocket', () => socketClient({ url: `${url('ws')}/graphql`, retryAttempts: 0 })],
      ['server-sent events', () => eventsClient({ url: `${url()}/graphql`, retryAttempts: 0 })],
    ])('a subscription by %s gets a change', async (_, connect) => {
      const client = connect();
      const query = 'subscription { watch(prefix: "live", current: true) { events { text } } }';
      await gateway.put('/api/v1/keys/live', 'before');
      let received = '';
      for await (const result of client.iterate({ query })) {
        received += JSON.stringify(result);
        if (received.includes('after')) break;
        await gateway.put('/api/v1/keys/live', 'after');
      }
      await client.dispose();
      expect(received).toMatch(/before.*after/);
    });
  });
});
