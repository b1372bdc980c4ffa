import { changedFields, formOf, type User } from './changes.ts';

const SHOP = { username: 'shop', roles: ['app'], namespace_prefix: 'app:', watches: 5 };

test.each<[User, Record<string, string>, object]>([
  [SHOP, {}, {}],
  [SHOP, { roles: ' a  b ' }, { roles: ['a', 'b'] }],
  [SHOP, { roles: '', watches: '' }, { clear: ['roles', 'watches'] }],
  [SHOP, { namespace_prefix: 'b:' }, { namespace_prefix: 'b:', namespaces: ['*'] }],
  [SHOP, { namespaces: '' }, { namespaces: ['default'] }],
  [{}, { namespace_prefix: 'b:' }, { namespace_prefix: 'b:' }],
])('the form of %j with the edits %j sends %j', (user, edits, request) => {
  expect(changedFields(user, { ...formOf(user), ...edits })).toEqual(request);
});

test.each<[User, Record<string, string>, string]>([
  [{ namespaces: ['eu'] }, { namespaces: '' }, 'write * for all'],
  [SHOP, { namespace_prefix: 'app' }, 'Write app/ for the folder'],
])('the form of %j with the edits %j is refused', (user, edits, remedy) => {
  expect(() => changedFields(user, { ...formOf(user), ...edits })).toThrow(remedy);
});
