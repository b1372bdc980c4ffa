import {
  defaultKeyRange,
  folderWarnings,
  listablePrefixes,
  hasPermission,
  parsePermissions,
} from './permissions.ts';

const shop = { permissions: ['kvstore:*:app:*', 'kvstore:read:conf', 'cluster:read'] };

test.each([
  ['kvstore:write', 'app:a', true],
  ['kvstore:write', 'conf', false],
  ['kvstore:read', 'conf', true],
  ['kvstore:read', 'config', false],
  ['kvstore:write', undefined, true],
  ['cluster:read', undefined, true],
  ['cluster:write', undefined, false],
  ['backup:read', undefined, false],
])('%s of %s: %s', (needed, key, isAllowed) => {
  expect(hasPermission(shop, needed, key)).toBe(isAllowed);
  expect(hasPermission({ everything_allowed: true }, needed, key)).toBe(true);
});

test('a listing begins where the user may list', () => {
  const all = { permissions: [...shop.permissions, 'kvstore:list'] };
  expect(defaultKeyRange(shop)).toEqual({ namespace: 'default', prefix: 'app:' });
  expect(defaultKeyRange(all).prefix).toBe('');
  expect(defaultKeyRange({ ...all, namespace_prefix: 'b', namespaces: ['eu'] })).toEqual({
    namespace: 'eu',
    prefix: 'b',
  });
  expect(defaultKeyRange({ ...shop, namespace_prefix: 'a' }).prefix).toBe('app:');
});

test('each prefix that may be listed is named once, without those inside it', () => {
  const permissions = ['b/*', 'a/b/*', 'a/*', 'b/*', 'c'].map((keys) => `kvstore:list:${keys}`);
  expect(listablePrefixes({ permissions })).toEqual(['a/', 'b/']);
});

test('roles apply only within the prefix of their user', () => {
  expect(hasPermission({ ...shop, namespace_prefix: 'app:' }, 'kvstore:read', 'conf')).toBe(false);
});

test('a pattern that names a folder without a star gets a warning', () => {
  const others = ['kvstore:*:orders/*', 'kvstore:read:conf', 'kvstore:read:', 'kvstore:*'];
  expect(folderWarnings([...others, 'kvstore:*:orders/', 'kvstore:list:app:'])).toEqual([
    expect.stringContaining('write kvstore:*:orders/* instead'),
    expect.stringContaining('write kvstore:list:app:* instead'),
  ]);
});

test('a typed permission may have a space in its pattern', () => {
  expect(parsePermissions(' kvstore:read:my docs/*  cluster:read ')).toEqual([
    'kvstore:read:my docs/*',
    'cluster:read',
  ]);
});
