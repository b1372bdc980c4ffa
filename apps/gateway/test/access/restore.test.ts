/** The backup service writes in its own name, so the gateway decides who may restore which keys. */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import type { BackupReport } from '@kvstore/contract';
import { encodeDocument, type User } from '@kvstore/service';
import { codeOf } from '@kvstore/testing';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const USERS: Readonly<Record<string, Partial<User>>> = {
  all: {},
  app: { namespace_prefix: 'app:' },
  tenant: { namespaces: ['one'] },
  reader: { roles: ['reader'] },
};

const gateway = gatewayForAllTests(userAuthenticator);
/** The ticket of a restore that started while the store needed no credentials. */
let ticket: string | undefined;

beforeAll(async () => {
  ({ ticket } = (await clientOf().call('Restore', {})).restore ?? {});
  await addUsers();
});

function documentOf(usernames: readonly string[]) {
  const roles = [
    { name: 'writer', permissions: ['backup:*', 'kvstore:*'] },
    { name: 'reader', permissions: ['backup:*', 'kvstore:read', 'kvstore:list'] },
  ];
  const login = { roles: ['writer'], auth_method: 'password', password_hash: 'pw' } as const;
  const users = usernames.map((username) => ({ username, ...login, ...USERS[username] }));
  return encodeDocument({ roles, users });
}

async function addUsers(): Promise<void> {
  const write = { namespace: 'default', principal: 'test', idempotencyKey: undefined };
  const document = documentOf(Object.keys(USERS));
  await gateway.client.write({ kind: 'set-access', ...write, replaces: 0, document }, 1_000);
}

function clientOf(user?: string): KvClient {
  const headers = { authorization: `Basic ${Buffer.from(`${user}:pw`).toString('base64')}` };
  const { address } = gateway;
  return new KvClient(address, { ...(user && { headers }), retry: false, timeout: '60s' });
}

test('a ticket gives access to its own restore without credentials, and to nothing else', async () => {
  const asked = { restore_ticket: ticket ?? '' };
  const done = { backups: { restore: { phase: 'done' } } };
  for (const user of [undefined, 'stranger']) {
    expect(await clientOf(user).call('BackupList', asked)).toMatchObject(done);
  }
  const path = '/api/v1/admin/backups?restore_ticket=';
  const { text } = await gateway.request(`${path}${ticket}`);
  expect(text).not.toMatch(/"\/backups"|ticket/);
  for (const other of [path, `${path}0`, `/api/v1/admin/status?restore_ticket=${ticket}`]) {
    expect([other, (await gateway.request(other)).status]).toEqual([other, 401]);
  }

  // A logged-in user needs no ticket, and a new restore invalidates the previous ticket.
  const { restore } = await clientOf('all').call('Restore', { replace: true, all: true });
  expect(restore?.ticket).toBeUndefined();
  expect(await codeOf(clientOf().call('BackupList', asked))).toBe('UNAUTHENTICATED');
});

test.each([
  [{ all: true }, ['all']],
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

test('a failed restore names a key only to users that may list it', async () => {
  const report = (await gateway.client.backups({ kind: 'list' }, 1_000)) as BackupReport;
  const trouble = { code: 'CHANGED', message: 'clients have written meanwhile', remedy: '' };
  const changedKey = { namespace: 'default', key: 'secret:1' };
  const restore = { ...report.restore!, trouble, changedKey };
  const asked = jest.spyOn(gateway.client, 'backups').mockResolvedValue({ ...report, restore });
  const messageFor = async (user: string): Promise<string | undefined> =>
    (await clientOf(user).call('BackupList', {})).backups?.restore?.trouble?.message;
  expect(await messageFor('all')).toBe('clients have written meanwhile, such as to "secret:1"');
  expect(await messageFor('app')).toBe('clients have written meanwhile');
  asked.mockRestore();
});

test('a user that is removed during its request is not told the key', async () => {
  const report = (await gateway.client.backups({ kind: 'list' }, 1_000)) as BackupReport;
  const trouble = { code: 'CHANGED', message: 'clients have written meanwhile', remedy: '' };
  const changedKey = { namespace: 'default', key: 'secret:1' };
  const asked = jest.spyOn(gateway.client, 'backups').mockImplementation(async () => {
    const write = { namespace: 'default', principal: 'test', idempotencyKey: undefined };
    const document = documentOf(Object.keys(USERS).filter((name) => name !== 'app'));
    const replaces = gateway.access.revision;
    await gateway.client.write({ kind: 'set-access', ...write, replaces, document }, 1_000);
    await gateway.access.refresh(1_000);
    return { ...report, restore: { ...report.restore!, trouble, changedKey } };
  });
  const { restore } = await clientOf('app').call('Restore', { prefix: 'app:', replace: true });
  asked.mockRestore();
  expect(restore?.trouble?.message).toBe('clients have written meanwhile');
  expect(await codeOf(clientOf('app').call('BackupList', {}))).toBe('UNAUTHENTICATED');
});
