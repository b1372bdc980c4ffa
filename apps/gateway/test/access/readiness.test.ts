/** `/readyz?verbose` names the members, so it is protected like the cluster status. */
import 'reflect-metadata';
import { storeRules, usersOf } from '../../test-support/access-rules.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const gateway = gatewayForAllTests(userAuthenticator);
beforeAll(async () => {
  const roles = [
    { name: 'reader', permissions: ['cluster:read'] },
    { name: 'app', permissions: ['kvstore:*'] },
  ];
  await storeRules(gateway, { roles, users: usersOf(roles) });
});

test.each([
  ['/readyz?verbose', 'reader', 200],
  ['/readyz?verbose', 'app', 403],
  ['/ready%7A?verbose', 'app', 403],
  ['/readyz', 'app', 200],
  ['/livez?verbose', 'app', 200],
])('%s for the role %s is answered with %d', async (path, name, status) => {
  const authorization = `Basic ${Buffer.from(`${name}:pw`).toString('base64')}`;
  const answer = await gateway.request(path, { headers: { authorization } });
  expect(answer.status).toBe(status);
});

test('without credentials, the response says only whether the gateway is ready', async () => {
  for (const target of ['/readyz', '/readyz?caught-up', '/readyz?caught-up=1&t=7', '/livez?t=7'])
    expect((await gateway.request(target)).json()).toEqual({ status: 'ok' });
  for (const query of ['verbose', 'caught-up&verbose=', 'verbos%65'])
    expect((await gateway.request(`/readyz?${query}`)).status).toBe(401);
});
