import type { Claims } from '@kvstore/identity';
import { mapUser, readGroupRoles } from './group-roles.ts';

const MEMBERS = { group: '*', roles: ['member'], namespaces: ['*'] };

function rolesFor(claims: object, token: Readonly<Record<string, unknown>>): readonly string[] {
  const ofToken: Claims = (name) => ({ value: token[name] });
  return mapUser('jwt', 'ann', [], readGroupRoles('jwt', [{ ...MEMBERS, claims }]), ofToken).roles;
}

test.each([
  [{ a: false }, { a: false }],
  [{ a: true }, { a: 'true' }],
  [{ a: ['x', 7] }, { a: 7 }],
  [{ a: 'x' }, { a: ['y', 'x'] }],
  [{ a: { not: 'x' } }, { a: 'y' }],
  [{ a: { not: 'x' } }, {}],
  [{ a: { not: 'x' } }, { a: null }],
  [{ a: { not: 'x' } }, { a: [] }],
])('a mapping that requires %j applies to %j', (claims, token) => {
  expect(rolesFor(claims, token)).toEqual(['member']);
});

test.each([
  [{ a: false }, { a: true }],
  [{ a: false }, {}],
  [{ a: 'null' }, { a: null }],
  [{ a: 'x' }, { a: [['x']] }],
  [{ a: 'x' }, { a: 'X' }],
  [{ a: '*' }, { a: 'x' }],
  [{ a: 'x', b: 'y' }, { a: 'x' }],
  [{ a: { not: 'x' } }, { a: 'x' }],
  [{ a: { not: ['x', true] } }, { a: 'true' }],
  [{ a: { not: 'x' } }, { a: ['y', 'x'] }],
  [{ a: { not: 'x' } }, { a: { x: true } }],
  [{ a: { not: 'x' }, b: 'y' }, {}],
])('a mapping that requires %j does not apply to %j', (claims, token) => {
  expect(rolesFor(claims, token)).toEqual([]);
});

test.each([
  [null],
  ['a'],
  [['a']],
  [{}],
  [{ a: null }],
  [{ a: [] }],
  [{ a: { b: 1 } }],
  [{ a: 0.5 }],
  [{ a: { not: [] } }],
  [{ a: { not: null } }],
  [{ a: { not: 'x', b: 1 } }],
  [{ a: { not: { not: 'x' } } }],
  [{ a: [{ not: 'x' }] }],
])('claims: %j is refused', (claims) => {
  expect(() => readGroupRoles('jwt', [{ ...MEMBERS, claims }])).toThrow('needs claims');
});

test('an LDAP mapping cannot require claims', () => {
  expect(() => readGroupRoles('ldap', [{ ...MEMBERS, claims: { a: 1 } }])).toThrow('only a JWT');
});

test('a group may be repeated only with other claims', () => {
  const mapping = { ...MEMBERS, claims: { a: 1 } };
  expect(readGroupRoles('jwt', [MEMBERS, mapping]).get('*')).toHaveLength(2);
  for (const same of [MEMBERS, mapping])
    expect(() => readGroupRoles('jwt', [same, same])).toThrow('repeats the group');
});
