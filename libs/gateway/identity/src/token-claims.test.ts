import { groupsIn } from './token-claims.ts';

test.each([
  ['https://hasura.io/jwt/claims.org', { 'https://hasura.io/jwt/claims': { org: 'right' } }],
  ['access.app.example.roles', { access: { app: {}, 'app.example': { roles: ['right'] } } }],
  ['a.b', { 'a.b': 'right', a: { b: 'wrong' } }],
  ['a.b.c', { 'a.b': { c: 'wrong' }, a: { 'b.c': 'wrong', b: { c: 'right' } } }],
])('the claim %s is found in %j', (name, payload) => {
  expect(groupsIn(payload, name)).toEqual({ groups: ['right'] });
});
