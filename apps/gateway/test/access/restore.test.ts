/** The backup service writes in its own name, so the gateway decides who may restore which keys. */
import 'reflect-metadata';
import { KvClient, KvError } from '@kvstore/client';
import { encodeDocument, type User } from '../../src/access/access-document.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userGate } from '../../test-support/user-gate.ts';

const USERS: Readonly<Record<string, Partial<User>>> = {
  all: {},
  app: { namespace_prefix: 'app:' },
  tenant: { namespaces: ['one'] },
  reader: { roles: ['reader'] },
};

const gateway = new GatewayHarness();

beforeAll(async () => {
  await gateway.start({}, [], userGate(gateway));
  await addUsers();
});
afterAll(() => gateway.close());

async function addUsers(): Promise<void> {
  const roles = [
    { name: 'writer', permissions: ['backup:*', 'kvstore:*'] },
    { name: 'reader', permissions: ['backup:*', 'kvstore:read', 'kvstore:list'] },
  ];
  const login = { roles: ['writer'], auth_method: 'password', password_hash: 'pw' } as const;
  const users = Object.entries(USERS).map(([username, user]) => ({ username, ...login, ...user }));
  const write = { namespace: 'default', principal: 'test', idempotencyKey: undefined };
  const document = encodeDocument({ roles, users });
  await gateway.client.write({ kind: 'set-access', ...write, replaces: 0, document }, 1_000);
}

function clientOf(user: string): KvClient {
  const headers = { authorization: `Basic ${Buffer.from(`${user}:pw`).toString('base64')}` };
  const address = `127.0.0.1:${gateway.gateway.httpPort}`;
  return new KvClient(address, { headers, retry: false, timeout: '60s' });
}

const codeOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'OK',
    (error: unknown) => (KvError.is(error) ? error.code : error),
  );

test.each([
  [{}, ['all']],
  [{ only_namespace: 'one' }, ['all', 'tenant']],
  [{ prefix: 'secret:' }, ['all']],
  [{ prefix: 'app' }, ['all']],
  [{ prefix: 'app:' }, ['all', 'app']],
  [{ prefix: 'app:1', only_namespace: 'one' }, ['all', 'app', 'tenant']],
])('a restore of %j is allowed to %j', async (range, allowed) => {
  const asked = jest.spyOn(gateway.client, 'backups');
  for (const user of Object.keys(USERS)) {
    const code = await codeOf(clientOf(user).call('Restore', { ...range, replace: true }));
    expect([user, code]).toEqual([user, allowed.includes(user) ? 'OK' : 'PERMISSION_DENIED']);
  }
  expect(asked).toHaveBeenCalledTimes(allowed.length);
  asked.mockRestore();
});
