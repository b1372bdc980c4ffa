/**
 * People without a user in the store get roles from their groups, which come from a JWT or a real
 * LDAP directory.
 */
import 'reflect-metadata';
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { KvClient } from '@kvstore/client';
import { Shutdown } from '@kvstore/lifecycle';
import { type Authenticator, openAuthenticator } from '@kvstore/service';
import { SignJWT } from 'jose';
import { Client } from 'ldapts';
import { GROUPS, hasSlapd, PEOPLE, startSlapd } from '../../../../test/support/peers/slapd.ts';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { storeRules } from '../../test-support/access-rules.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

type Settings = Partial<Parameters<typeof openAuthenticator>[0]>;

const folder = directoryForAllTests();
const { publicKey, privateKey } = generateKeyPairSync('ed25519');
const JWT = { jwtIssuer: ['issuer'], jwtAudience: 'kvstore', jwtKeys: join(folder.path, 'keys') };
writeFileSync(JWT.jwtKeys, JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }));
const jwtGroupRoles = [
  { group: 'ops', roles: ['admin'], namespaces: ['*'] },
  { group: 'dev', roles: ['app'], namespaces: ['*'] },
  { group: 'new', roles: ['later'], namespaces: ['*'] },
];
const ROLES = [
  { name: 'admin', permissions: ['kvstore:*', 'cluster:*'] },
  { name: 'app', permissions: ['kvstore:read:app:*', 'kvstore:write:app:*'] },
];
const UNAUTHENTICATED = { code: 'UNAUTHENTICATED' };
const DENIED = { code: 'PERMISSION_DENIED' };

let gateway: GatewayHarness;
const stops: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  jest.restoreAllMocks();
  for (const stop of stops.splice(0)) await stop();
});

function openGate(settings: Settings): Promise<Authenticator> {
  gateway = new GatewayHarness();
  const { log, access } = gateway;
  const shutdown = new Shutdown({ log, exit: () => undefined });
  stops.push(() => shutdown.run('test', 0));
  return openAuthenticator(
    { authTokenFile: undefined, jwtUserClaim: 'sub', ...settings },
    { log, access, shutdown },
  );
}

/** A store with roles and without users. */
async function start(settings: Settings): Promise<Authenticator> {
  const authenticator = await openGate(settings);
  await gateway.start({}, [], authenticator);
  stops.push(() => gateway.close());
  await storeRules(gateway, { roles: ROLES, users: [] });
  return authenticator;
}

const as = (login = {}): KvClient => gateway.connect({ retry: false, ...login });

async function member(sub: string, ...groups: readonly string[]): Promise<KvClient> {
  const claims = new SignJWT({ sub, groups, iss: 'issuer', aud: 'kvstore' }).setExpirationTime(
    '1h',
  );
  return as({ token: await claims.setProtectedHeader({ alg: 'EdDSA' }).sign(privateKey) });
}

test('groups grant nothing unless they are mapped', async () => {
  await start(JWT);
  await as().call('UserSet', { username: 'root', roles: ['admin'], auth_method: 'jwt' });
  await expect((await member('ann', 'admin', 'ops')).get('a')).rejects.toMatchObject(
    UNAUTHENTICATED,
  );
});

test('members have the roles of their groups, and non-members are refused', async () => {
  await start({ ...JWT, jwtGroupRoles });
  await expect(as().get('app:a')).rejects.toMatchObject(UNAUTHENTICATED);
  await expect((await member('eve', 'admin')).get('app:a')).rejects.toThrow(
    'is in no group of jwt.group_roles',
  );
  await expect((await member('eve', 'new')).get('app:a')).rejects.toThrow('do not exist: later');
  const bob = await member('token', 'dev', 'new', 'sales');
  expect(await bob.call('WhoAmI', {})).toMatchObject({
    principal: 'jwt:token',
    roles: ['app'],
    everything_allowed: false,
  });
  await bob.put('app:a', 'v');
  expect(gateway.client.lastWrite?.principal).toBe('jwt:token');
  await expect(bob.put('secret', 'v')).rejects.toMatchObject(DENIED);
  await expect(bob.call('UserList', {})).rejects.toMatchObject(DENIED);
});

test('a member keeps its leases when it gets a new token', async () => {
  await start({ ...JWT, jwtGroupRoles });
  const { lease = 0 } = await (await member('bob', 'dev')).call('LeaseGrant', { ttl_seconds: 600 });
  await expect((await member('eve', 'dev')).call('LeaseRevoke', { lease })).rejects.toMatchObject(
    DENIED,
  );
  await (await member('bob', 'dev', 'new')).call('LeaseRevoke', { lease });
});

test('changes to roles and limits apply immediately, and the last admin role cannot be removed', async () => {
  await start({ ...JWT, jwtGroupRoles });
  const [ann, bob] = [await member('ann', 'ops'), await member('bob', 'dev', 'new')];
  await bob.put('app:a', 'v');
  await ann.call('RoleSet', { role: 'later', permissions: ['kvstore:write:b'] });
  await ann.call('RoleDelete', { role: 'app' });
  await expect(bob.put('app:a', 'v')).rejects.toMatchObject(DENIED);
  await ann.call('LimitSet', { namespace: 'default', bytes_per_second: 1 });
  await bob.put('b', 'v'.repeat(1_000));
  await expect(bob.put('b', 'v')).rejects.toMatchObject({ code: 'RATE_LIMITED' });
  await expect(ann.call('RoleDelete', { role: 'admin' })).rejects.toThrow('cluster:access');
});

test('a user of the store takes precedence over groups, in every spelling of its name', async () => {
  await start({ ...JWT, jwtGroupRoles });
  const [ann, bob] = [await member('ann', 'ops'), await member('bob', 'ops')];
  const watch = bob.watch({ prefix: '' });
  await watch.ready;
  const ended = watch.next().catch((error: unknown) => error);
  await ann.call('UserSet', { username: 'bob', roles: [], auth_method: 'jwt' });
  expect(await ended).toMatchObject({
    code: expect.stringMatching(/^(UNAUTHENTICATED|PERMISSION_DENIED)$/) as string,
  });
  await expect(bob.get('a')).rejects.toMatchObject(DENIED);
  await ann.call('UserSet', { username: 'carl', roles: ['admin'], auth_method: 'ldap' });
  await ann.call('UserSet', { username: 'jwt:dora', roles: [], auth_method: 'certificate' });
  for (const name of ['BOB', 'carl', 'dora']) {
    await expect((await member(name, 'ops')).get('a')).rejects.toMatchObject(UNAUTHENTICATED);
  }
});

(hasSlapd ? test : test.skip)(
  'members of an LDAP group lose its roles when they leave it (slapd)',
  async () => {
    const slapd = await startSlapd({ ann: 'pw', bob: 'pw', eve: 'pw' }, undefined, [
      { name: 'ops', kind: 'groupOfNames', members: ['ann'] },
      { name: 'dev', kind: 'groupOfNames', members: ['ann', 'bob'] },
    ]);
    stops.push(() => slapd.stop());
    const [ops, dev, ldapUrl] = [
      `cn=ops,${GROUPS}`,
      `cn=dev,${GROUPS}`,
      `ldap://127.0.0.1:${slapd.port}`,
    ];
    const ldapGroupRoles = [
      { group: ops, roles: ['admin'], namespaces: ['*'] },
      { group: dev, roles: ['app'], namespaces: ['*'] },
    ];
    const authenticator = await start({
      ldapUrl,
      ldapUserDn: `uid={username},${PEOPLE}`,
      ldapGroupRoles,
    });
    const whoAmI = (username: string, password = 'pw') =>
      as({ user: { username, password } }).call('WhoAmI', {});
    expect(await whoAmI(' BOB')).toMatchObject({
      principal: 'ldap:bob',
      sub: 'ldap~bob',
      roles: ['app'],
    });
    await expect(whoAmI('bob', 'a guess')).rejects.toThrow('The username or the password is wrong');
    await expect(whoAmI('eve')).rejects.toThrow('is in no group of ldap.group_roles');

    const credentials = `Basic ${Buffer.from('ann:pw').toString('base64')}`;
    await authenticator.verify(credentials);
    const before = authenticator.admit(credentials);
    expect(before).toMatchObject({ mapped: { roles: ['admin', 'app'] } });
    const directory = new Client({ url: ldapUrl });
    await directory.bind(`uid=ann,${PEOPLE}`, 'pw');
    await directory.del(ops);
    await directory.unbind();
    jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 61_000);
    await authenticator.verify(credentials);
    expect(before).toMatchObject({ revoked: UNAUTHENTICATED });
    expect(authenticator.admit(credentials)).toMatchObject({ mapped: { roles: ['app'] } });
  },
);

test.each<[Settings, string]>([
  [{ jwtGroupRoles }, 'jwt has no issuer'],
  [{ ldapGroupRoles: jwtGroupRoles }, 'ldap has no url'],
  [{ ...JWT, jwtGroupsClaim: 'roles' }, 'no group_roles'],
  [{ ...JWT, jwtGroupRoles: [{ group: 'a', role: 'b' }] }, 'has the unknown field role'],
  [{ ...JWT, jwtGroupRoles: [{ group: 7, roles: ['b'], namespaces: ['*'] }] }, 'needs a group'],
  [{ ...JWT, jwtGroupRoles: [{ group: 'a', roles: ['b'] }] }, 'needs namespaces'],
  [{ ...JWT, jwtGroupRoles: [{ group: 'a', roles: 'b' }] }, 'needs roles'],
  [{ ...JWT, jwtGroupRoles: [{ group: 'a', roles: ['b'], namespaces: [] }] }, 'needs namespaces'],
  [
    { ...JWT, jwtGroupRoles: [{ group: 'a', roles: ['b'], watches: '1', namespaces: ['*'] }] },
    'has watches "1"',
  ],
  [{ guestRoles: ['app'] }, 'guest needs namespaces'],
  [{ guestRoles: ['app'], guestNamespaces: ['*'] }, 'guest needs namespaces'],
  [{ guestWatches: 1 }, 'guest needs roles'],
  [{ ...JWT, jwtGroupRoles: [...jwtGroupRoles, ...jwtGroupRoles] }, '[3] repeats the group ops'],
])('an invalid mapping fails startup (%#)', async (settings, message) => {
  await expect(openGate(settings)).rejects.toThrow(message);
});
