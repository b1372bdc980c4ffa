/** A watch receives events only as long as its token is valid. */
import 'reflect-metadata';
import { KvClient, type KvError } from '@kvstore/client';
import { failure } from '@kvstore/contract';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const VALID_MS = 500;
const EXPIRED = failure('UNAUTHENTICATED', 'The token has expired.');

test('a watch ends when its token expires, and cannot be opened with an expired token', async () => {
  await using gateway = new GatewayHarness();
  const validUntilMs = Date.now() + VALID_MS;
  const jwt = async () => (Date.now() < validUntilMs ? { username: 'ann', validUntilMs } : EXPIRED);
  await gateway.start({}, [], userAuthenticator(gateway, { jwt }));
  const { address } = gateway;
  const open = new KvClient(address);
  await open.call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*'] });
  await open.call('UserSet', { username: 'ann', roles: ['admin'], auth_method: 'jwt' });
  const ann = new KvClient(address, { token: `header.${btoa('{ }')}.signature`, retry: false });
  // On a busy machine the token may expire before the first watch opens, which gives the same
  // error.
  for (const _ of ['under way', 'expired']) {
    const end = ann.watch({ prefix: '' }).next();
    await expect(end).rejects.toMatchObject({
      code: 'UNAUTHENTICATED',
    } satisfies Partial<KvError>);
  }
});
