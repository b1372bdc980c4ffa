/** The adapters of the client, for a user whose keys have a prefix. */
import 'reflect-metadata';
import { promisify } from 'node:util';
import { type Fetch, KvClient } from '@kvstore/client';
import { kvHealth } from '@kvstore/client/nest';
import { sessionStore } from '@kvstore/client/sessions';
import { TokenAuthenticator } from '@kvstore/service';
import { GatewayHarness } from '../../apps/gateway/test-support/gateway-harness.ts';
import { userAuthenticator } from '../../apps/gateway/test-support/user-authenticator.ts';

const [TOKEN, PASSWORD] = ['the-token-of-the-administrator-0123456789', 'a password of the shop'];

const gateway = new GatewayHarness();
const logins = { tokens: new TokenAuthenticator([TOKEN]), password: async () => true };

beforeAll(() => gateway.start({}, [], userAuthenticator(gateway, logins)));
afterAll(() => gateway.close());

test('a user with a key prefix checks the health of the store, and keeps sessions', async () => {
  const rest = gateway.address;
  await using admin = new KvClient(rest, { token: TOKEN, timeout: '1m' });
  await admin.call('RoleSet', { role: 'admin', permissions: ['cluster:*'] });
  await admin.call('UserSet', { username: 'admin', roles: ['admin'], password: PASSWORD });
  await admin.call('RoleSet', { role: 'app', permissions: ['kvstore:*'] });
  const user = { username: 'shop', password: PASSWORD };
  await admin.call('UserSet', { ...user, roles: ['app'], namespace_prefix: 'app:' });
  await using restricted = new KvClient(rest, { user, namespace: 'sessions' });
  await expect(restricted.get('app:a')).rejects.toThrow('kvstore user set --in-namespace');
  await admin.call('UserSet', { username: user.username, namespaces: ['default', 'sessions'] });
  let areReadsLost = false;
  const losingReads: Fetch = (url, request) =>
    areReadsLost && url.includes('app') ? Promise.reject(new Error('gone')) : fetch(url, request);
  await using kv = new KvClient(rest, { user, retry: false, fetch: losingReads });

  const store = sessionStore(kv, { prefix: 'app:', timeout: '1m', userOf: () => 'ada' });
  for (const id of ['kept', 'ended']) await promisify(store.set)(id, { cookie: {} });
  await promisify(store.destroy)('ended');
  expect(await promisify(store.all)()).toEqual([{ id: 'kept', cookie: {} }]);
  expect(await store.list('ada')).toEqual([{ id: 'kept', cookie: {} }]);
  await store.destroyAll('ada');
  expect(await store.list('ada')).toEqual([]);

  expect(await kvHealth(kv)).toEqual({ kvstore: { status: 'up' } });
  areReadsLost = true;
  expect(await kvHealth(kv)).toMatchObject({ kvstore: { status: 'down' } });
});
