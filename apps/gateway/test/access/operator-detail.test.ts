import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { failure } from '@kvstore/contract';
import { storeRules, usersOf } from '../../test-support/access-rules.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const gateway = gatewayForAllTests(userAuthenticator);
const roles = [
  { name: 'operator', permissions: ['kvstore:*', 'cluster:read'] },
  { name: 'shop', permissions: ['kvstore:*'] },
];

beforeAll(async () => {
  await storeRules(gateway, { roles, users: usersOf(roles) });
  gateway.client.write = async () => ({
    ...failure('UNAVAILABLE', 'the disk is full'),
    operatorDetail: 'the sink secret fills the disk',
  });
});

test.each([
  ['operator', true],
  ['shop', false],
])('a refusal has the details for operators only with cluster:read: %s', async (username, sees) => {
  const { address } = gateway;
  const kv = new KvClient(address, { user: { username, password: 'pw' }, retry: false });
  const refusal = await kv.put('a', 'x').catch((error: unknown) => error);
  expect(refusal).toMatchObject({ code: 'UNAVAILABLE' });
  expect(String(refusal).includes('secret')).toBe(sees);
});
