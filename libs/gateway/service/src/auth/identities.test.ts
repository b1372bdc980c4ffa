import { failure } from '@kvstore/contract';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { Access } from '../access/access.ts';
import { encodeDocument, type User } from '../access/access-document.ts';
import { ALL_LOGINS } from '../access/logins.ts';
import { Identities } from './identities.ts';

const ADA: User = { username: 'ada', roles: [], auth_method: 'password', password_hash: 'secret' };
const CREDENTIALS = `Basic ${btoa('ada:secret')}`;

/** Logs in while the rules change: each check of the password is overtaken by the next list of users. */
async function logInDuring(changes: readonly (readonly User[])[], credentials = CREDENTIALS) {
  const access = new Access(new KvLogger('warn', { write: () => undefined }));
  let checks = 0;
  const rules = () => ({
    revision: checks,
    document: encodeDocument({ roles: [], users: changes[checks - 1] ?? [] }),
  });
  access.attachClient({
    get: () => Promise.resolve({ kind: 'answered' } as never),
    query: () => Promise.resolve({ kind: 'answered', result: rules() } as never),
    write: () => Promise.resolve(failure('UNAVAILABLE', 'A login writes nothing.')),
  });
  const password = async (_: string, sent: string, hash: string | undefined) => {
    checks += 1;
    if (checks <= changes.length) await access.waitForRevision(checks);
    return sent === hash;
  };
  const verifiers = { password, ldap: undefined, jwt: undefined };
  const identities = new Identities(access, verifiers, ALL_LOGINS.groupRoles, () => undefined);
  await identities.verify(credentials);
  return { answer: identities.admit(credentials), checks };
}

test('a wrong password is checked once while the rules stay the same', async () => {
  expect(await logInDuring([])).toMatchObject({ answer: { code: 'UNAUTHENTICATED' }, checks: 1 });
});

test.each([
  ['first', [[ADA]]],
  ['second', [[], [ADA]]],
])('a user that is created during the %s check of its password is admitted', async (_, changes) => {
  expect((await logInDuring(changes)).answer).toMatchObject({ kind: 'caller', principal: 'ada' });
});

test('a login that new rules overtake three times gets a retryable error', async () => {
  expect(await logInDuring([[], [], [ADA]])).toMatchObject({
    answer: { code: 'UNAVAILABLE' },
    checks: 3,
  });
});

test.each([
  ['a-mistyped.token.of-the-store', /^The token is not valid for this store: check/],
  ['eyJhbGciOiJSUzI1NiJ9.e30.c2ln', /^The token is a JWT.* set jwt.issuer/],
])('without a JWT provider, the advice for the token %s fits its form', async (token, advice) => {
  const { answer } = await logInDuring([], `Bearer ${token}`);
  expect(answer).toMatchObject({ code: 'UNAUTHENTICATED', detail: expect.stringMatching(advice) });
});
