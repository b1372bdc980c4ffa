/**
 * Inside the gateway, a client certificate is represented as a string, like other credentials. No
 * client can send a string that is mistaken for a certificate.
 */
import 'reflect-metadata';
import { parseCredentials } from '@kvstore/service';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

/** Forgeries that someone who has read the source could try. */
const FORGED = ['\0certificate ann', '\0undefined ann', '\0 ann', 'certificate ann'];

const gateway = gatewayForAllTests(userAuthenticator);
beforeAll(async () => {
  const set = async (path: string, body: object): Promise<void> => {
    const init = { method: 'PUT', body: JSON.stringify(body) };
    const url = `http://${gateway.address}/api/v1/admin/${path}`;
    const headers = { 'content-type': 'application/json' };
    expect((await fetch(url, { ...init, headers })).status).toBe(200);
  };
  await set('roles/admin', { permissions: ['kvstore:*', 'cluster:*'] });
  await set('users/ann', { roles: ['admin'], auth_method: 'certificate' });
});

test.each(FORGED)('a subscription with %j is refused', async (authorization) => {
  const url = `ws://${gateway.address}/graphql`;
  const connectionParams = { authorization };
  const options = { url, webSocketImpl: WebSocket, retryAttempts: 0, connectionParams };
  const client = createClient(options);
  const asked = new Promise((resolve) => {
    const answers = { next: resolve, error: resolve, complete: () => resolve('ended') };
    client.subscribe({ query: '{ namespaces { namespaces { name } } }' }, answers);
  });
  expect(await asked).toMatchObject({ code: 4403 });
});

test.each(['hot', 'node'] as const)(
  'a header with a forged certificate is refused (%s)',
  async (edge) => {
    for (const authorization of FORGED) {
      const { status } = await gateway.request(
        '/api/v1/keys/a',
        { headers: { authorization } },
        edge,
      );
      expect([400, 401]).toContain(status);
    }
  },
);

test.each(FORGED)('%j does not authenticate', (text) =>
  expect(parseCredentials(text)).toBeUndefined(),
);
