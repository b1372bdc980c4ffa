import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { storeRules, usersOf } from '../../test-support/access-rules.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const gateway = gatewayForAllTests(userAuthenticator);
const roles = [
  { name: 'admin', permissions: ['kvstore:*', 'cluster:*'] },
  { name: 'shop', permissions: ['kvstore:*:shop/*', 'cluster:read'] },
];

beforeAll(async () => {
  await storeRules(gateway, { roles, users: usersOf(roles) });
});

test('hot keys count allowed accesses, and show only keys that the caller may list', async () => {
  const { address } = gateway;
  const [admin, shop] = roles.map(
    ({ name }) =>
      new KvClient(address, { user: { username: name, password: 'pw' }, timeout: '60s' }),
  ) as [KvClient, KvClient];
  await admin.call('BatchGet', { keys: ['secret', 'shop/a'] });
  for (let n = 0; n < 3; n++) await admin.increment('secret');
  await admin.namespace('other').put('shop/a', '');
  await shop.put('shop/a', '');
  await expect(shop.get('secret')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  const own = { namespace: 'default', key: 'shop/a', reads: 1, writes: 1 };
  const other = { namespace: 'other', key: 'shop/a', reads: 0, writes: 1 };
  expect(await admin.call('HotKeys', {})).toMatchObject({
    gateway: 'gateway-1',
    keys: [{ key: 'secret', reads: 1, writes: 3 }, own, other],
  });
  expect((await shop.call('HotKeys', { limit: 1 })).keys).toEqual([own]);
  expect((await shop.call('HotKeys', { only_namespace: 'other' })).keys).toEqual([other]);
});
