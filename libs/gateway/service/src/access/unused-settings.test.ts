import { ALL_LOGINS } from './logins.ts';
import { unusedSettingWarnings } from './unused-settings.ts';
import { storedRole } from './rights/written-role.ts';

test('configured roles and users are reported if they are missing or different in the store', () => {
  const member = { name: 'member', permissions: ['kvstore:*:u/${sub}/*'] };
  const same = { name: 'same', permissions: ['kvstore:*', 'cluster:*'] };
  const reordered = { ...same, permissions: same.permissions.toReversed() };
  const ann = { username: 'ann', roles: ['same'], auth_method: 'jwt' } as const;
  const stored = { roles: [member, reordered, { ...same, name: 'later' }], users: [ann] };
  const configured = {
    roles: [member, same].map(storedRole),
    users: [ann, { ...ann, username: 'bob' }],
  };
  expect(unusedSettingWarnings(stored, configured, ALL_LOGINS)).toEqual([
    expect.stringContaining('the roles ["member"] of the configuration'),
    expect.stringContaining('the users ["bob"] of the configuration'),
  ]);
});

test('a configured prefix that holds in fewer namespaces than the stored one names its remedy', () => {
  const ann = { username: 'ann', roles: [], auth_method: 'jwt', namespace_prefix: 'a/' } as const;
  const configured = { roles: [], users: [{ ...ann, namespaces: ['default'] }] };
  expect(unusedSettingWarnings({ roles: [], users: [ann] }, configured, ALL_LOGINS)).toContainEqual(
    expect.stringContaining('add namespaces: ["*"]'),
  );
});
