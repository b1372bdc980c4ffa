/** Users and roles as their administrator sees them, through a whole gateway. */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { openVerifiers, TokenAuthenticator } from '@kvstore/service';
import { codeOf, eventually, succeeds } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';
import { Shutdown } from '@kvstore/lifecycle';

const TOKEN = 'token-of-the-store-1234';
const ADMIN = ['kvstore:*', 'cluster:*', 'backup:*'];
const PASSWORD = 'correct horse battery';

const gateways: GatewayHarness[] = [];
afterEach(async () => {
  for (const gateway of gateways.splice(0)) await gateway.close();
});

async function start(tokens?: TokenAuthenticator): Promise<GatewayHarness> {
  const gateway = new GatewayHarness();
  const { log } = gateway;
  const config = {
    jwtIssuer: undefined,
    jwtAudience: undefined,
    jwtKeys: undefined,
    jwtCaFile: undefined,
    jwtUserClaim: 'sub',
    ldapUrl: undefined,
    ldapUserDn: undefined,
    ldapCaFile: undefined,
  };
  const verifiers = await openVerifiers(config, { log, shutdown: new Shutdown({ log }) });
  await gateway.start(
    {},
    [],
    userAuthenticator(gateway, { ...verifiers, ...(tokens && { tokens }) }),
  );
  gateways.push(gateway);
  return gateway;
}

type Login = Pick<NonNullable<ConstructorParameters<typeof KvClient>[1]>, 'user' | 'token'>;
const as = ({ gateway }: GatewayHarness, login: Login = {}): KvClient =>
  new KvClient(`127.0.0.1:${gateway.httpPort}`, { retry: false, timeout: '60s', ...login });
const userOf = (username: string, password = PASSWORD): Login => ({ user: { username, password } });

async function withAnn(): Promise<GatewayHarness> {
  const gateway = await start();
  const open = as(gateway);
  await open.call('RoleSet', { role: 'admin', permissions: ADMIN });
  await open.call('UserSet', { username: 'ann', roles: ['admin'], password: PASSWORD });
  return gateway;
}

test('the first user has to be an administrator, and from then on credentials are needed', async () => {
  const gateway = await start();
  const open = as(gateway);
  expect(await open.call('WhoAmI', {})).toMatchObject({
    principal: 'anonymous',
    everything_allowed: true,
  });
  await open.call('RoleSet', { role: 'app', permissions: ['kvstore:read'] });
  const bob = { username: 'bob', roles: ['app'], password: PASSWORD };
  await expect(open.call('UserSet', bob)).rejects.toThrow(
    'no user would be left with the permission cluster:access',
  );
  await open.call('RoleSet', { role: 'admin', permissions: ADMIN });
  await open.call('UserSet', { username: 'ann', roles: ['admin'], password: PASSWORD });
  expect(await codeOf(open.get('a'))).toBe('UNAUTHENTICATED');
  const ann = as(gateway, userOf('ann'));
  await ann.put('a', 'v');
  expect(gateway.client.lastWrite?.principal).toBe('ann');
  expect(await ann.call('WhoAmI', {})).toMatchObject({ principal: 'ann', permissions: ADMIN });
  const wrong = as(gateway, userOf('ann', 'another password'));
  expect(await codeOf(wrong.get('a'))).toBe('UNAUTHENTICATED');
  const { users } = await ann.call('UserList', {});
  expect(JSON.stringify(users)).not.toMatch(/scrypt|horse/);
});

test("the last administrator can be removed only with the store's token", async () => {
  const gateway = await start(new TokenAuthenticator([TOKEN]));
  const owner = as(gateway, { token: TOKEN });
  await owner.call('RoleSet', { role: 'admin', permissions: ADMIN });
  await owner.call('UserSet', { username: 'ann', roles: ['admin'], password: PASSWORD });
  const ann = as(gateway, userOf('ann'));
  for (const work of [
    ann.call('UserDelete', { username: 'ann' }),
    ann.call('UserSet', { username: 'ann', roles: [] }),
    ann.call('RoleSet', { role: 'admin', permissions: ['kvstore:*'] }),
  ]) {
    await expect(work).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
  }
  await expect(ann.call('RoleDelete', { role: 'admin' })).rejects.toThrow('users have the role');
  await owner.call('UserDelete', { username: 'ann' });
  expect(await codeOf(ann.get('a'))).toBe('UNAUTHENTICATED');
  expect(await codeOf(owner.call('RoleDelete', { role: 'admin' }))).toBe('OK');
});

test("a role's permission applies to a key range, and a refusal names the permission", async () => {
  const gateway = await withAnn();
  const ann = as(gateway, userOf('ann'));
  const permissions = ['kvstore:read:a/*', 'kvstore:list:a/*'];
  await ann.call('RoleSet', { role: 'reader', permissions });
  await ann.call('UserSet', { username: 'bob', roles: ['reader'], password: PASSWORD });
  await ann.put('a/1', 'one');
  await ann.put('a0', 'other');
  const bob = as(gateway, userOf('bob'));
  const listing = await bob.call('List', { prefix: 'a/' });
  expect(listing.entries).toMatchObject([{ key: 'a/1' }]);
  await expect(bob.call('List', { start: 'a/' })).rejects.toMatchObject({
    code: 'PERMISSION_DENIED',
    message: expect.stringMatching(/keys from "a\/" on.*keys that begin with "a\/"/) as string,
  });
  expect(await codeOf(bob.get('a0'))).toBe('PERMISSION_DENIED');
  expect(await codeOf(bob.put('a/1', 'x'))).toBe('PERMISSION_DENIED');
  expect(await bob.call('Namespaces', {})).toMatchObject({ namespaces: [] });
});

test('a watch ends when its permission or its user is removed', async () => {
  const gateway = await withAnn();
  const ann = as(gateway, userOf('ann'));
  const role = { role: 'watcher', permissions: ['kvstore:read', 'kvstore:list'] };
  await ann.call('RoleSet', role);
  for (const username of ['bob', 'eve']) {
    await ann.call('UserSet', { username, roles: ['watcher'], password: PASSWORD });
  }
  const watches = ['bob', 'eve'].map((name) => as(gateway, userOf(name)).watch({ prefix: '' }));
  await Promise.all(watches.map(({ ready }) => ready));
  const ended = watches.map((watch) => codeOf(watch.next()));
  await ann.call('UserSet', { username: 'bob', roles: [] });
  expect(await ended[0]).toBe('PERMISSION_DENIED');
  await ann.call('UserDelete', { username: 'eve' });
  expect(await ended[1]).toBe('UNAUTHENTICATED');
});

test('a rate limit error says how long to wait', async () => {
  const gateway = await withAnn();
  const ann = as(gateway, userOf('ann'));
  const limits = { requests_per_second: 1, watches: 1 };
  await ann.call('UserSet', { username: 'bob', roles: ['admin'], password: PASSWORD, ...limits });
  const bob = as(gateway, userOf('bob'));
  const codes = await Promise.all(Array.from({ length: 5 }, () => codeOf(bob.call('WhoAmI', {}))));
  expect(codes).toContain('RATE_LIMITED');
  expect(codes).toContain('OK');
  const first = bob.watch({ prefix: 'a' });
  await first.ready;
  expect(await codeOf(bob.watch({ prefix: 'b' }).next())).toBe('RATE_LIMITED');
  await first.return();
  await eventually('the watch has ended', async () => {
    const next = bob.watch({ prefix: 'b' });
    const isOpen = await succeeds(next.ready);
    if (isOpen) await next.return();
    return isOpen;
  });
});

test('a GraphQL request that is refused as a whole counts for the rate limit', async () => {
  const gateway = await withAnn();
  const user = { username: 'bob', roles: ['admin'], password: PASSWORD, requests_per_second: 1 };
  await as(gateway, userOf('ann')).call('UserSet', user);
  const authorization = `Basic ${btoa(`bob:${PASSWORD}`)}`;
  const headers = { authorization, 'content-type': 'application/json' };
  const bodies = ['{', '{"query":"{nope"}', '{"query":"{nope}"}'];
  const statuses = async (body: string): Promise<number[]> => {
    const post = () => gateway.request('/graphql', { method: 'POST', headers, body });
    return (await Promise.all(Array.from({ length: 10 }, post))).map(({ status }) => status);
  };
  expect(await statuses('{')).toContain(400);
  for (const body of bodies) expect(await statuses(body)).toContain(429);
});

test('a namespace has limits for all of its clients, also without users', async () => {
  const gateway = await start();
  const open = as(gateway);
  const limit = { namespace: 'batch', requests_per_second: 1, bytes_per_second: 1_000 };
  await open.call('LimitSet', limit);
  expect(await open.call('LimitList', {})).toMatchObject({ limits: [limit] });
  const put = async (namespace: string): Promise<number> =>
    (await gateway.put(`/api/v1/keys/a?namespace=${namespace}`)).status;
  const statuses = await Promise.all(Array.from({ length: 20 }, () => put('batch')));
  expect(statuses).toContain(429);
  expect(await put('other')).toBe(201);
  await open.call('LimitSet', {
    namespace: 'batch',
    clear: ['requests_per_second', 'bytes_per_second'],
  });
  expect(await put('batch')).toBe(200);
});
