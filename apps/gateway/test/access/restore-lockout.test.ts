/** A restore brings users back, but not the settings by which they log in. */
import 'reflect-metadata';
import type { BackupReport } from '@kvstore/contract';
import {
  GatewayAuthenticator,
  type LoginConfig,
  loginsOf,
  TokenAuthenticator,
  type User,
} from '@kvstore/service';
import { storeRules } from '../../test-support/access-rules.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

const TOKEN = 'the-token-of-the-store';
const SETTINGS = {
  users: 'restored',
  roles: 'restored',
  limits: 'none',
  retention: 'none',
} as const;
const BY_CERTIFICATE: User = { username: 'ann', roles: ['admin'], auth_method: 'certificate' };

let gateway: GatewayHarness;

afterEach(() => gateway.close());

async function start(config: LoginConfig, tokens?: TokenAuthenticator): Promise<void> {
  gateway = new GatewayHarness();
  const verifiers = { password: async () => false, ldap: undefined, jwt: undefined };
  const { access } = gateway;
  await gateway.start(
    {},
    [],
    new GatewayAuthenticator({ access, verifiers, tokens, logins: loginsOf(config) }),
  );
}

/**
 * Starts a restore that brings `user` back. Returns the request that the service receives, and the
 * final warnings.
 */
async function restore(user: User, headers: Readonly<Record<string, string>> = {}) {
  const { client } = gateway;
  const backups = jest.spyOn(client, 'backups');
  const kv = gateway.connect({ headers, retry: false });
  const { ticket = '' } = (await kv.call('Restore', {})).restore ?? {};
  const roles = [{ name: 'admin', permissions: ['cluster:*'] }];
  await storeRules(gateway, { roles, users: [user] });
  const report = (await client.backups({ kind: 'list' }, 1_000)) as BackupReport;
  backups.mockResolvedValue({ ...report, restore: { ...report.restore!, settings: SETTINGS } });
  const ended = (await kv.call('BackupList', { restore_ticket: ticket })).backups?.restore;
  expect(ended?.phase).toBe('done');
  return { asked: backups.mock.calls[0]?.[0], warnings: ended?.warnings ?? [] };
}

test.each<[LoginConfig, Partial<User>, RegExp | undefined]>([
  [{}, {}, /has no tls\.client_auth\. .* auth_token_file/],
  [{}, { auth_method: 'jwt' }, /has no jwt\.issuer\. .* auth_token_file/],
  [{}, { roles: [] }, /cluster:access.* auth_token_file/],
  [{}, { auth_method: 'password', password_hash: 'hash' }, undefined],
  [{ tlsClientAuth: 'verify_client_cert_if_given' }, {}, undefined],
])('with %j, a restored user with %j gives the warning %s', async (config, user, warning) => {
  await start(config);
  expect(await restore({ ...BY_CERTIFICATE, ...user })).toMatchObject({
    asked: { isProtected: false },
    warnings: warning === undefined ? [] : [expect.stringMatching(warning)],
  });
});

test('a store with a token is neither open nor locked', async () => {
  await start({}, new TokenAuthenticator([TOKEN]));
  expect(await restore(BY_CERTIFICATE, { authorization: `Bearer ${TOKEN}` })).toMatchObject({
    asked: { isProtected: true },
    warnings: [],
  });
});
