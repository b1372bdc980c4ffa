/** An adapter stays in the namespace of its client, or refuses that client. */
import { promisify } from 'node:util';
import { KvClient } from '@kvstore/client';
import { KeyvKvStore } from '@kvstore/client/keyv';
import { KvSinkServer } from '@kvstore/client/nest-microservice';
import { sessionStore } from '@kvstore/client/sessions';
import kvstore from '@kvstore/client/unstorage';

let used: (string | null)[];
const kv = new KvClient('store.invalid', {
  fetch: (url) => {
    used.push(new URL(url).searchParams.get('namespace'));
    return Promise.resolve(Response.json({ key: 'k', revision: 1 }));
  },
});
const tenant = kv.namespace('tenant-b');

beforeEach(() => void (used = []));

describe.each<[string, (client: KvClient, options?: { namespace: string }) => unknown]>([
  ['keyv', (client, options) => new KeyvKvStore(client, options).get('k')],
  ['unstorage', (client, options) => kvstore({ client, ...options }).getItem('k')],
  ['sessions', (client, options) => promisify(sessionStore(client, options).get)('k')],
])('the adapter for %s', (own, read) => {
  test('uses its own namespace, or the one that is named', async () => {
    await read(kv);
    await read(tenant.namespace(own));
    await read(kv, { namespace: 'shop' });
    await read(tenant, { namespace: 'tenant-b' });
    expect(used).toEqual([own, own, 'shop', 'tenant-b']);
  });

  test("refuses to leave its client's namespace, and names both remedies", () => {
    expect(() => read(tenant)).toThrow('{ namespace: "tenant-b-');
    expect(() => read(tenant)).toThrow(`client.namespace("${own}")`);
    expect(() => read(tenant, { namespace: 'shop' })).toThrow('client.namespace("shop")');
    expect(used).toEqual([]);
  });
});

test.each(['*', 'tenant-a', 'tenant-b2/orders'])(
  'a sink server refuses the pattern %s for a client of another namespace',
  (pattern) => {
    const server = new KvSinkServer(tenant, { sink: 'all' });
    for (const each of ['tenant-b', 'tenant-b/orders', pattern])
      server.addHandler(each, async () => undefined, true);
    expect(() => server.listen(() => undefined)).toThrow(`The pattern ${pattern} reaches beyond`);
  },
);
