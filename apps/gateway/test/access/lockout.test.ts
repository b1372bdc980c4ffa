/** No change of users or roles leaves a store whose administrators cannot log in. */
import 'reflect-metadata';
import type { KvClient } from '@kvstore/client';
import { Shutdown } from '@kvstore/lifecycle';
import { openAuthenticator, type LoginConfig } from '@kvstore/service';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

const ann = { username: 'ann', password: 'correct horse battery' };
let gateway: GatewayHarness;
afterEach(() => gateway.close());

const as = (login = {}): KvClient => gateway.connect({ retry: false, ...login });
const admin = (username: string, auth_method: string) => ({
  username,
  roles: ['admin'],
  auth_method,
});
const lockedOut = (option: string) => ({
  code: 'CONDITION_FAILED',
  message: expect.stringContaining(
    `could log in, because this gateway has no ${option}.`,
  ) as string,
});

async function start(config: LoginConfig = {}): Promise<void> {
  gateway = new GatewayHarness();
  const { log, access } = gateway;
  const parts = { log, access, shutdown: new Shutdown({ log }) };
  await gateway.start(
    {},
    [],
    await openAuthenticator({ authTokenFile: undefined, jwtUserClaim: 'sub', ...config }, parts),
  );
  await as().call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*'] });
}

test('the first administrator needs a method that the gateway is configured for', async () => {
  await start();
  const needs = { certificate: 'tls.client_auth', jwt: 'jwt.issuer', ldap: 'ldap.url' };
  for (const [method, option] of Object.entries(needs)) {
    await expect(as().call('UserSet', admin('ann', method))).rejects.toMatchObject(
      lockedOut(option),
    );
  }
  expect(await as().call('WhoAmI', {})).toMatchObject({ everything_allowed: true });
});

test('with tls.client_auth, the first administrator may log in by certificate', async () => {
  await start({ tlsClientAuth: 'verify_client_cert_if_given' });
  await as().call('UserSet', admin('ann', 'certificate'));
  await expect(as().get('a')).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
});

test('the last administrator who can log in keeps its method, its role and its account', async () => {
  await start();
  await as().call('RoleSet', { role: 'own', permissions: ['cluster:access'] });
  await as().call('UserSet', { ...ann, roles: ['own'] });
  const own = as({ user: ann });
  // Users may be prepared for a directory that is configured later.
  await own.call('UserSet', admin('bob', 'ldap'));
  const changes = [
    () => own.call('UserSet', admin('ann', 'ldap')),
    () => own.call('UserSet', { username: 'ann', roles: [] }),
    () => own.call('RoleSet', { role: 'own', permissions: ['cluster:read'] }),
    () => own.call('UserDelete', { username: 'ann' }),
  ];
  for (const change of changes) await expect(change()).rejects.toMatchObject(lockedOut('ldap.url'));
  expect(await own.call('WhoAmI', {})).toMatchObject({ permissions: ['cluster:access'] });
});
