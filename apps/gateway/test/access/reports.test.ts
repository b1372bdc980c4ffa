/**
 * Cluster reports matter most when there is no majority, and they are polled constantly. They must
 * therefore not need a linearizable read, which would also wake an idle consensus.
 */
import 'reflect-metadata';
import { failure } from '@kvstore/contract';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const gateway = gatewayForAllTests(userAuthenticator);

test.each([
  '/api/v1/admin/status',
  '/api/v1/admin/members',
  '/api/v1/admin/backups',
  '/api/v1/admin/encryption',
  '/api/v1/whoami',
])('%s is answered without a majority', async (path) => {
  const { client } = gateway;
  const get = client.get.bind(client);
  const asked = jest
    .spyOn(client, 'get')
    .mockImplementation(async (request, timeoutMs) =>
      request.consistency.kind === 'eventual'
        ? get(request, timeoutMs)
        : failure('UNAVAILABLE', 'There is no leader.'),
    );
  expect((await gateway.request(path)).status).toBe(200);
  expect(asked.mock.calls.map(([{ consistency }]) => consistency.kind)).toEqual(['eventual']);
  asked.mockRestore();
});
