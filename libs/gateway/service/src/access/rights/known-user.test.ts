import { forSeeds } from '@kvstore/testing';
import { documentFault, type Role } from '../access-document.ts';
import { claimsOfJwt, claimsOfName } from './claims.ts';
import { common } from './key-range.ts';
import { type KnownUser, RoleTable } from './known-user.ts';
import { storedRole, warningsOfRole, writtenRole } from './written-role.ts';

const USER = { username: 'person', roles: ['member'], auth_method: 'jwt' } as const;

const written = (...keys: string[]): Role => ({
  name: 'member',
  permissions: keys.map((each) => `kvstore:*:${each}`),
});

function resolve(keys: string, claims: Readonly<Record<string, unknown>>): KnownUser {
  const other = { ...written('other:${x}:*'), name: 'other' };
  const table = new RoleTable([written(keys), other].map(storedRole));
  return table.resolve(
    USER,
    claimsOfJwt((name) => ({ value: claims[name] })),
  );
}

test.each([
  ['u/${sub}/*', { sub: 7 }, ['u/7/*']],
  ['u/${sub}/${a}', { sub: '${a}', a: '$&' }, ['u/${a}/$&']],
  ['$${sub}/${https://example.org/org}/*', { 'https://example.org/org': 'x' }, ['${sub}/x/*']],
  ['${a}/${b}/${a}', { a: ['x', 'y', 'x', 'z/'], b: [1, 2] }, ['x/1/x', 'x/2/x', 'y/1/y', 'y/2/y']],
])('%s with %j gives %j', (keys, claims, expected) => {
  expect(resolve(keys, claims).permissionTexts).toEqual(written(...expected).permissions);
});

test.each([
  [undefined, 'is missing'],
  ['', 'is empty'],
  [[], 'is empty'],
  [true, 'neither a string nor an integer'],
  [1.5, 'neither a string nor an integer'],
  [2 ** 53, 'neither a string nor an integer'],
  [[['a']], 'has an element that is neither'],
  ['\ud800', 'does not have 1 to 255 bytes'],
  ['a/b', 'the separator "/"'],
  ['a:b', 'the separator ":"'],
  [Array.from({ length: 101 }, (_, n) => n), 'more than 100 ranges'],
])('an unusable value grants nothing, and a warning says why (%#)', (org, why) => {
  expect(resolve('o/${org}/*', { org })).toMatchObject({
    grants: [],
    warnings: [expect.stringContaining(why)],
  });
});

test.each([
  '${sub}*',
  '${a}${b}',
  '${a}x/*',
  '${a}é',
  '${a}*/x',
  '${a}$${',
  '${sub/*',
  '${}/*',
  '${ a}/*',
  '${${a}}/*',
])('a permission for %s is refused', (keys) => {
  expect(documentFault({ roles: [storedRole(written(keys))], users: [] })).toMatch(
    /needs a separator|malformed claim/,
  );
});

test.each([
  ['u/*/cards', 'not a wildcard'],
  ['u/{sub}/*', 'Write ${sub} for a claim'],
  ['u//*', 'single quotes'],
  ['u/${sub}-*', 'makes "-" a separator'],
  ['u/${sub}/$${x}/*', undefined],
])('the warning for %s is: %s', (keys, warning) => {
  expect(warningsOfRole(written(keys))).toEqual(warning ? [expect.stringContaining(warning)] : []);
});

test('a role of 0.3.0 stays literal, also after it is listed and set again', () => {
  const old = written('u/${sub}/*', '$${a}', '${', '$$$', '${${');
  expect(new RoleTable([old]).resolve(USER, claimsOfName('ldap', 'ann')).permissionTexts).toEqual(
    old.permissions,
  );
  expect(storedRole(writtenRole(old))).toEqual(old);
});

test('the field that 0.3.0 reads has no permission with a claim', () => {
  expect(storedRole(written('u/${sub}/*', 'a')).permissions).toEqual(['kvstore:*:a']);
});

test('different logins never share a key, whatever their names and the separators', async () => {
  const parts = ['a', 'a', '/', ':', '~', '*', '.', '\0', '\ud800', '\ufffd', 'ldap', 'ldap~'];
  const endings = ['', '/*', ':*', '~*', '.a', '/${sub}'];
  await forSeeds(20, async (dice) => {
    const some = (items: string[], length: number) =>
      Array.from({ length }, () => items[dice.below(items.length)]);
    const table = new RoleTable([
      storedRole(written(...some(endings, 2).map((end) => `u/\${sub}${end}`))),
    ]);
    const random = Array.from({ length: 40 }, () => some(parts, dice.below(4)).join(''));
    const ranges = [...new Set(['a', ...random])]
      .flatMap((name) => [
        claimsOfJwt(() => ({ value: name })),
        claimsOfName('ldap', name),
        claimsOfName('password', name),
      ])
      .flatMap((claims) =>
        table.resolve(USER, claims).grants.map(({ keys }) => ({ claims, keys })),
      );
    const shared = ranges.filter((a) =>
      ranges.some((b) => a.claims !== b.claims && common(a.keys, b.keys)),
    );
    expect(ranges).not.toEqual([]);
    expect(shared.map(({ claims }) => claims('sub'))).toEqual([]);
  });
});

test('the verb history is stored where earlier releases do not parse it', () => {
  const permissions = ['kvstore:*', 'kvstore:history:a/${sub}/*', 'kvstore:history'];
  const role = storedRole({ name: 'reader', permissions });
  expect(role).toEqual({
    name: 'reader',
    permissions: ['kvstore:*'],
    history_permissions: permissions.slice(1),
  });
  expect(writtenRole(role).permissions).toEqual(permissions);
});

test('the verb create is stored where earlier releases do not parse it', () => {
  const permissions = ['kvstore:read', 'kvstore:create:a/${sub}/*', 'kvstore:create:$${b}'];
  const role = storedRole({ name: 'sender', permissions });
  expect(role).toEqual({
    name: 'sender',
    permissions: ['kvstore:read'],
    create_permissions: permissions.slice(1),
  });
  expect(writtenRole(role).permissions).toEqual(permissions);
  const invalid = storedRole({ name: 'sender', permissions: ['kvstore:create:${sub}*'] });
  expect(documentFault({ roles: [invalid], users: [] })).toMatch('needs a separator');
});
