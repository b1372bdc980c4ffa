import { changedFields, formOf, type User } from './changes.ts';

const SHOP = { username: 'shop', roles: ['app'], namespace_prefix: 'app:', watches: 5 };

test.each<[User, Record<string, string>, object]>([
  [SHOP, {}, {}],
  [SHOP, { roles: ' a  b ' }, { roles: ['a', 'b'] }],
  [SHOP, { roles: '', watches: '' }, { roles: [], watches: 0 }],
  [SHOP, { namespace_prefix: 'b:' }, { namespace_prefix: 'b:', namespaces: ['*'] }],
  [SHOP, { namespaces: '' }, { namespaces: ['default'] }],
  [{ namespaces: ['eu'] }, { namespaces: '' }, { namespaces: [] }],
  [{}, { namespace_prefix: 'b:' }, { namespace_prefix: 'b:' }],
])('the form of %j with the edits %j sends %j', (user, edits, request) => {
  expect(changedFields(user, { ...formOf(user), ...edits })).toEqual(request);
});
