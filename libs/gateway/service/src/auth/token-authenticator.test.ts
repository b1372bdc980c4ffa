import { TokenAuthenticator } from './token-authenticator.ts';

const ONE = 'first-token-0123456789';
const TWO = 'other-token-0123456789';

test.each([`Bearer ${ONE}`, `bearer ${ONE}`, `BEARER   ${ONE}`])('%s is admitted', (given) => {
  expect(new TokenAuthenticator([ONE]).admit(given)).toMatchObject({
    kind: 'caller',
    principal: 'token',
    isOwner: true,
  });
});

test.each([
  [undefined, 'has no token'],
  ['', 'is not a bearer token'],
  [ONE, 'is not a bearer token'],
  [`Basic ${ONE}`, 'is not a bearer token'],
  ['Bearer', 'is not valid for this store'],
  ['Bearer ', 'is not valid for this store'],
  [`Bearer ${TWO}`, 'is not valid for this store'],
  [`Bearer ${ONE}x`, 'is not valid for this store'],
  [`Bearer ${ONE.slice(1)}`, 'is not valid for this store'],
  [`Bearer ${ONE} `, 'is not valid for this store'],
  [`Bearer ${ONE}, Bearer ${ONE}`, 'is not valid for this store'],
])('%s is refused, and the failure does not reveal the token', (given, why) => {
  const answer = new TokenAuthenticator([ONE]).admit(given);
  expect(answer).toMatchObject({ kind: 'failure', code: 'UNAUTHENTICATED' });
  expect(JSON.stringify(answer)).toContain(why);
  expect(JSON.stringify(answer)).not.toContain('first');
});

test('during a token rotation, only the removal of the old token revokes its callers', () => {
  const authenticator = new TokenAuthenticator([ONE]);
  const revoked = jest.fn();
  authenticator.onRevoked(revoked);
  const before = authenticator.admit(`Bearer ${ONE}`);
  if (before.kind === 'failure') throw new Error(before.detail);
  authenticator.replaceTokens([ONE, TWO]);
  expect(authenticator.admit(`Bearer ${ONE}`)).toBe(before);
  expect(authenticator.admit(`Bearer ${TWO}`)).toMatchObject({ kind: 'caller' });
  expect(before.revoked).toBeUndefined();
  expect(revoked).not.toHaveBeenCalled();
  authenticator.replaceTokens([TWO]);
  expect(before.revoked).toMatchObject({ code: 'UNAUTHENTICATED' });
  expect(authenticator.admit(`Bearer ${ONE}`)).toMatchObject({ code: 'UNAUTHENTICATED' });
  expect(revoked).toHaveBeenCalledTimes(1);
});
