/** Mistakes in the configured roles and users fail startup with a message that names the cause. */
import { StartError } from '@kvstore/lifecycle';
import { initialRules } from '@kvstore/service';

const ADMIN = { name: 'admin', permissions: ['cluster:*'] };
const base = {
  authTokenFile: undefined,
  jwtIssuer: undefined,
  ldapUrl: undefined,
  tlsClientAuth: 'require_and_verify_client_cert',
} as const;
const ann = { username: 'ann', roles: ['admin'], auth_method: 'certificate' };

test('an administrator with a certificate is accepted, and a token unlocks a locked store', () => {
  const given = { ...base, roles: [ADMIN], users: [ann] };
  expect(initialRules(given)).toEqual({ roles: [ADMIN], users: [ann] });
  const locked = { ...given, tlsClientAuth: 'no_client_cert', authTokenFile: 'token' } as const;
  expect(initialRules(locked)).toEqual({ roles: [ADMIN], users: [ann] });
});

test.each([
  [undefined, ['default']],
  [['shop'], ['shop']],
  [['*'], undefined],
])('a key prefix with the namespaces %j holds in %j', (given, namespaces) => {
  const shop = { ...ann, username: 'shop', namespace_prefix: 'app:' };
  const users = [ann, { ...shop, ...(given && { namespaces: given }) }];
  const rules = initialRules({ ...base, roles: [ADMIN], users });
  expect(rules?.users[1]).toEqual({ ...shop, namespaces });
});

test('a user with a password hash is accepted', () => {
  const hash = `scrypt$16384$8$5$${'A'.repeat(22)}$${'A'.repeat(43)}`;
  const given = {
    roles: [ADMIN],
    users: [{ ...ann, auth_method: 'password', password_hash: hash }],
  };
  expect(initialRules({ ...base, ...given })).toEqual(given);
});

test.each([
  ['no auth_method', { users: [{ username: 'ann', roles: ['admin'] }] }, 'passwords cannot be set'],
  ['a password as a hash', { users: [{ ...ann, password_hash: 'secret' }] }, 'password_hash of'],
  ['no name', { users: [{ roles: ['admin'], auth_method: 'jwt' }] }, 'needs users[0].username'],
  ['a role without permissions', { roles: [{ name: 'admin' }] }, 'cluster:access'],
  ['an unknown role', { users: [{ ...ann, roles: ['adm'] }] }, '"adm", which does not exist'],
  ['a user without roles', { users: [{ ...ann, roles: undefined }] }, 'roles'],
  ['no administrator', { users: [{ ...ann, roles: [] }] }, 'cluster:access'],
  ['no certificates', { tlsClientAuth: 'no_client_cert' }, 'without tls.client_auth'],
  ['TLS turned off', { tlsEnabled: 'false' }, 'without tls.enabled'],
  [
    'groups and no administrator',
    { users: [], jwtGroupRoles: [{ group: 'a', roles: ['app'], namespaces: ['*'] }] },
    'no user or group',
  ],
  ['no issuer', { users: [{ ...ann, auth_method: 'jwt' }] }, 'without jwt.issuer'],
  [
    'a name that no login can carry',
    { users: [{ ...ann, username: 'a:b', auth_method: 'ldap' }] },
    'has a colon',
  ],
  ['no directory', { users: [{ ...ann, auth_method: 'ldap' }] }, 'without ldap.url'],
] as const)('%s', (_what, change, message) => {
  const given = { ...base, roles: [ADMIN], users: [ann], ...change };
  const start = (): unknown => initialRules(given);
  expect(start).toThrow(StartError);
  expect(start).toThrow(message);
});
