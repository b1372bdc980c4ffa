/** An option that has no effect causes one warning, with a remedy. Valid calls cause none. */
import { KvClient } from '@kvstore/client';
import { KvModule } from '@kvstore/client/nest';
import { KvSinkServer } from '@kvstore/client/nest-microservice';
import kvstore from '@kvstore/client/unstorage';

let warnings: unknown[];
const fetch = () => Promise.resolve(Response.json({ lease: 1, revision: 1 }));
const kv = new KvClient('store.invalid', { fetch });

let spy: jest.SpyInstance;
beforeEach(() => {
  warnings = [];
  spy = jest.spyOn(console, 'warn').mockImplementation((text) => warnings.push(text));
});
afterEach(() => spy.mockRestore());

test.each<[object, string, (options: object) => unknown]>([
  [{ nx: true }, '{ ifExists: false }', (options) => kv.put('k', 1, options)],
  [{ EX: 1 }, '{ ttl:', (options) => kv.put('k', 1, options)],
  [{ expireIn: 1 }, '{ ttl:', (options) => kv.atomic().set('k', 1, options)],
  [{ if_revision: 1 }, 'use ifRevision', (options) => kv.delete('k', options)],
  [{ namespace: 'a' }, 'kv.namespace(', (options) => kv.get('k', options)],
  [{ xx: true }, 'takes timeout, signal, retry', (options) => kv.expire('k', 1, options)],
  [{ password: 'a' }, 'user', (options) => new KvClient('store.invalid', options)],
])('%j warns once, and names %s', async (options, remedy, call) => {
  await call(options);
  await call(options);
  expect(warnings).toEqual([expect.stringContaining(remedy)]);
});

test('options that a call passes on to another cause no warning', async () => {
  const user = { username: 'ann', password: 'secret' };
  const options = { fetch, user, namespace: 'a', timeout: 5 };
  await using client = new KvClient('store.invalid', options);
  await client.count('', { revision: 1 });
  await client.history('k', { omitLarge: true }).next();
  await client.findOne('index', 1, { prefix: 'a', reverse: true });
  await client.lock('lock', { ttl: 9, wait: 1, margin: 1, value: 1 });
  kvstore({ ...options, endpoints: 'store.invalid', base: 'a', ttl: 1, onError: () => undefined });
  KvModule.forRootAsync({ imports: [], useFactory: () => ({ endpoints: 'store.invalid' }) });
  await new KvSinkServer(client, { sink: 'sink' }).close();
  expect(warnings).toEqual([]);
});
