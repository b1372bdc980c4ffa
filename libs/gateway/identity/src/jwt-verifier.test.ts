import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { Shutdown } from '@kvstore/lifecycle';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { reloadOnChange } from '@kvstore/process';
import { eventually, listenLocally, VirtualTime } from '@kvstore/testing';
import { SignJWT, UnsecuredJWT } from 'jose';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { type JwtOptions, type JwtParts, JwtVerifier } from './jwt-verifier.ts';

const folder = temporaryDirectory();
const logged: string[] = [];
const log = new KvLogger('info', { write: (line) => logged.push(line) });
const shutdown = new Shutdown({ log, exit: () => undefined });
afterAll(async () => {
  await shutdown.run('test', 0);
  folder.remove();
});

interface Key {
  readonly kid: string;
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

const keyOf = (kid: string, pair: Omit<Key, 'kid'>): Key => ({ kid, ...pair });
const ec = (kid: string, namedCurve = 'P-256'): Key =>
  keyOf(kid, generateKeyPairSync('ec', { namedCurve }));
const rsa = keyOf('rsa', generateKeyPairSync('rsa', { modulusLength: 2_048 }));
const weak = keyOf('weak', generateKeyPairSync('rsa', { modulusLength: 1_024 }));
const ed = keyOf('ed', generateKeyPairSync('ed25519'));
const [p256, p384, p521] = [ec('p256'), ec('p384', 'P-384'), ec('p521', 'P-521')];
const foreign = ec('foreign');

const jwksOf = (...keys: readonly Key[]): string =>
  JSON.stringify({
    keys: keys.map(({ kid, publicKey }) => ({ kid, ...publicKey.export({ format: 'jwk' }) })),
  });

function saved(name: string, content: string | Uint8Array): string {
  const path = join(folder.path, name);
  writeFileSync(path, content);
  return path;
}

type Claims = Readonly<Record<string, unknown>>;

const NOW_S = Date.parse('2030-01-01T00:00:00Z') / 1_000;
const SERVER_TIME = "the server's time is 2030-01-01T00:00:00.000Z";
const CLAIMS = { iss: 'https://login.test', aud: 'kvstore', sub: 'ann', exp: NOW_S + 600 };
const keys = saved('keys.json', jwksOf(rsa, ed, p256, p384, p521));

const open = (more: Partial<JwtOptions> = {}, parts: Partial<JwtParts> = {}) =>
  JwtVerifier.open(
    {
      issuers: [CLAIMS.iss],
      audience: 'kvstore',
      userClaim: 'sub',
      keys,
      clock: () => NOW_S * 1_000,
      ...more,
    },
    { log, shutdown, followKeyFile: reloadOnChange, lookMs: 5, ...parts },
  );

const signed = (
  { kid, privateKey }: Key,
  alg = 'ES256',
  claims: Claims = {},
  header: object = { kid },
): Promise<string> =>
  new SignJWT({ ...CLAIMS, ...claims }).setProtectedHeader({ alg, ...header }).sign(privateKey);

const ANN = {
  username: 'ann',
  validUntilMs: (NOW_S + 660) * 1_000,
};
const refused = (detail: string): object => ({
  kind: 'failure',
  code: 'UNAUTHENTICATED',
  detail: expect.stringContaining(detail),
});

test.each([
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'].map((alg) => [alg, rsa] as const),
  ['ES256', p256],
  ['ES384', p384],
  ['ES512', p521],
  ['EdDSA', ed],
  ['Ed25519', ed],
] as const)('a token that is signed with %s authenticates its user', async (alg, key) => {
  const verifier = await open();
  expect(await verifier.verify(await signed(key, alg))).toEqual(ANN);
  expect(await verifier.verify(await signed(key, alg, {}, {}))).toEqual(ANN);
});

test('each of several issuers is accepted, by its exact text', async () => {
  const verifier = await open({ issuers: [CLAIMS.iss, 'login.test'] });
  const verify = async (iss: unknown) => verifier.verify(await signed(p256, 'ES256', { iss }));
  expect(await verify(CLAIMS.iss)).toEqual(ANN);
  expect(await verify('login.test')).toEqual(ANN);
  for (const other of ['login', `${CLAIMS.iss}/`, [CLAIMS.iss]])
    expect(await verify(other)).toEqual(refused('is "https://login.test" or "login.test"'));
});

test('a token with a foreign key is told its issuer as short ASCII, and not the settings', async () => {
  const verifier = await open();
  const iss = `a\n\u001b\u009b\u202e"${'x'.repeat(5_000)}`;
  const shown = String.raw`"a\n\u001b\u009b\u202e\"`.padEnd(200, 'x');
  expect(await verifier.verify(await signed(foreign, 'ES256', { iss }))).toMatchObject({
    detail: `the token is signed with a key that the provider does not have. Its iss is ${shown}..., which is not in jwt.issuer`,
  });
});

test('the error explains what is wrong with a token, without quoting it', async () => {
  const verifier = await open();
  const secret = new TextEncoder().encode(jwksOf(rsa));
  const [head, body = '', signature] = (await signed(p256)).split('.');
  const forged = Buffer.from(JSON.stringify({ ...CLAIMS, sub: 'eve' })).toString('base64url');
  const ec256 = (claims: Claims) => signed(p256, 'ES256', claims);
  const cases: readonly (readonly [string, string])[] = [
    [new UnsecuredJWT(CLAIMS).encode(), 'an algorithm that is accepted: RS256'],
    [
      await new SignJWT(CLAIMS).setProtectedHeader({ alg: 'HS256', kid: 'rsa' }).sign(secret),
      'an algorithm that is accepted: RS256',
    ],
    [await signed(foreign), 'a key that the provider does not have'],
    [await signed({ ...foreign, kid: 'p256' }), 'the signature of the token is wrong'],
    [await signed(foreign, 'ES256', {}, {}), 'the signature of the token is wrong'],
    [[head, forged, signature].join('.'), 'the signature of the token is wrong'],
    [await signed(p256, 'ES256', {}, { kid: 'rsa' }), 'a key that the provider does not have'],
    [
      await ec256({ iss: 'https://other.test' }),
      'another issuer: its iss is "https://other.test", and jwt.issuer is "https://login.test"',
    ],
    [await ec256({ iss: undefined }), 'another issuer: its iss is missing'],
    [await ec256({ aud: 'account' }), 'its aud is "account", and jwt.audience is "kvstore"'],
    [await ec256({ aud: undefined }), 'no claim aud. Have the provider add "aud": "kvstore"'],
    [await ec256({ exp: undefined }), 'does not say when it expires'],
    [await ec256({ exp: NOW_S - 60 }), `has expired: ${SERVER_TIME}`],
    [await ec256({ nbf: NOW_S + 61 }), `not valid yet: ${SERVER_TIME}`],
    [await ec256({ iat: NOW_S + 61 }), `issued in the future: ${SERVER_TIME}`],
    [await ec256({ sub: undefined }), 'no claim sub'],
    [await ec256({ sub: '' }), 'not a username'],
    [await ec256({ sub: 'ann\n' }), 'not a username'],
    [await ec256({ sub: '\u00e9'.repeat(128) }), 'not a username'],
    [await ec256({ sub: 7 }), 'not a username'],
    ['', 'not a signed JWT'],
    ['a.b.c', 'not a signed JWT'],
    [body, 'not a signed JWT'],
    ['a'.repeat(100_000), 'not a signed JWT'],
  ];
  for (const [i, [token, detail]] of cases.entries()) {
    const answer = await verifier.verify(token);
    expect([i, answer]).toEqual([i, refused(detail)]);
    for (const part of token.split('.').filter((part) => part.length > 1)) {
      expect(JSON.stringify(answer)).not.toContain(part);
    }
  }
});

test('a minute of clock skew is allowed, and so is a list of audiences', async () => {
  const verifier = await open({ userClaim: 'email' });
  const claims = { iat: NOW_S + 60, nbf: NOW_S + 60, exp: NOW_S - 59, aud: ['other', 'kvstore'] };
  const token = await signed(p256, 'ES256', { ...claims, email: 'ann@example.org' });
  expect(await verifier.verify(token)).toEqual({
    ...ANN,
    username: 'ann@example.org',
    validUntilMs: (NOW_S + 1) * 1_000,
  });
});

test.each(['email', 'phone_number'])(
  'an unverified %s authenticates no user',
  async (userClaim) => {
    const verifier = await open({ userClaim });
    const tokenWith = (verified: unknown) =>
      signed(p256, 'ES256', { [userClaim]: 'ann', [`${userClaim}_verified`]: verified });
    for (const verified of [false, 'false', null, 0, '']) {
      expect(await verifier.verify(await tokenWith(verified))).toEqual(refused('has not verified'));
    }
    for (const verified of [true, 'true', undefined]) {
      expect(await verifier.verify(await tokenWith(verified))).toEqual(ANN);
    }
    expect(await (await open()).verify(await tokenWith(false))).toEqual(ANN);
  },
);

test('client_id stands for aud only by the option, and must equal the audience', async () => {
  const [byAud, byClient] = [await open(), await open({ audienceClaim: 'client_id' })];
  const tokenOf = (client_id: unknown, aud?: string) => signed(p256, 'ES256', { client_id, aud });
  expect(await byClient.verify(await tokenOf('kvstore'))).toEqual(ANN);
  expect(await byAud.verify(await tokenOf('kvstore'))).toEqual(refused('jwt.audience_claim'));
  const others = [
    ...['other', 'kvstore2', ['kvstore'], undefined].map((client) => tokenOf(client)),
    tokenOf('kvstore', 'other'),
    tokenOf('other', 'kvstore'),
  ];
  for (const token of others) {
    expect(await byClient.verify(await token)).toEqual(refused('for another audience'));
  }
});

test.each([
  ['EdDSA', 'Ed25519'],
  ['Ed25519', 'EdDSA'],
])('a key that is published for %s checks a token with alg %s', async (alg, ofToken) => {
  const jwk = { ...ed.publicKey.export({ format: 'jwk' }), kid: ed.kid, alg };
  const verifier = await open({ keys: saved(`${alg}.json`, JSON.stringify({ keys: [jwk] })) });
  expect(await verifier.verify(await signed(ed, ofToken))).toEqual(ANN);
});

test.each([
  ['groups', { groups: ['a', 7, ['c'], 'b'] }, ['a', 'b']],
  ['role', { role: 'a b' }, ['a b']],
  ['realm_access.roles', { realm_access: { roles: ['a'] } }, ['a']],
  ['https://example.org/roles', { 'https://example.org/roles': ['a'] }, ['a']],
  ['realm_access.roles', { realm_access: null }, []],
  ['constructor.name', {}, []],
])('the groups in the claim %s of %j', async (groupsClaim, claims, groups) => {
  const verifier = await open({ groupsClaim });
  expect(await verifier.verify(await signed(p256, 'ES256', claims))).toMatchObject({
    ...ANN,
    groups,
  });
});

test('a file with keys is read as editors save it', async () => {
  const text = jwksOf(p256);
  const variants = [
    `\uFEFF${text}`,
    Buffer.from(`\uFEFF${text}`, 'utf16le'),
    JSON.stringify({ keys: [{ kty: 'new' }, 7, ...(JSON.parse(text) as { keys: object[] }).keys] }),
  ];
  const token = await signed(p256);
  for (const [i, content] of variants.entries()) {
    const verifier = await open({ keys: saved(`variant-${i}.json`, content) });
    expect([i, await verifier.verify(token)]).toEqual([i, ANN]);
  }
});

test('invalid options fail startup, with the cause and a remedy', async () => {
  const pem = rsa.publicKey.export({ type: 'spki', format: 'pem' });
  const cases: readonly (readonly [Partial<JwtOptions>, string])[] = [
    [{ issuers: [CLAIMS.iss, ''] }, 'the issuer of tokens is empty'],
    [{ audience: '' }, 'the audience of tokens is empty'],
    [{ keys: join(folder.path, 'none') }, 'none does not exist'],
    [{ keys: folder.path }, 'cannot be read (EISDIR)'],
    [{ keys: saved('key.pem', pem) }, 'in PEM, not a JWKS'],
    [{ keys: saved('text', 'keys') }, 'it is not JSON'],
    [{ keys: saved('list', '[]') }, 'it has no list "keys"'],
    [{ keys: saved('discovery', '{"jwks_uri":""}') }, 'at its jwks_uri'],
    [{ keys: saved('empty', '{"keys":[]}') }, 'no public key that can check signatures'],
    [{ keys: saved('weak', jwksOf(weak)) }, 'no public key that can check signatures'],
    [{ keys: saved('secret', '{"keys":[{"kty":"oct","k":"c2VjcmV0"}]}') }, 'no public key'],
    [{ keys: 'http://login.example.org/keys' }, 'is not encrypted and leaves this machine'],
    [{ keys: 'https://ann:secret@login.example.org' }, 'has a user name or a password in it'],
  ];
  for (const [options, message] of cases) {
    const error = await open(options).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({
      code: 'CONFIGURATION',
      message: expect.stringContaining(message),
    });
    expect(error).toHaveProperty('remedy', expect.stringMatching(/\.$/));
    expect(String(error)).not.toContain('secret@');
  }
});

test('a key file is reloaded, and the old keys are kept if it becomes invalid', async () => {
  const path = saved('followed.json', jwksOf(p256));
  const onKeysChanged = jest.fn();
  const verifier = await open({ keys: path }, { onKeysChanged });
  const [before, after] = [await signed(p256), await signed(ed, 'EdDSA')];
  expect(await verifier.verify(after)).toEqual(refused('does not have'));
  writeFileSync(path, 'half a fi');
  await eventually('the file is reported', () => logged.some((line) => line.includes('not JSON')));
  expect(await verifier.verify(before)).toEqual(ANN);
  writeFileSync(path, jwksOf(ed));
  await eventually('the keys are others', () => onKeysChanged.mock.calls.length > 0);
  expect(await verifier.verify(after)).toEqual(ANN);
  expect(await verifier.verify(before)).toEqual(refused('does not have'));
});

test('keys are refetched for an unknown key, and kept if the URL does not answer', async () => {
  let answer: string | undefined;
  let requests = 0;
  const server = createServer((_request, response) => {
    requests += 1;
    response.writeHead(answer === undefined ? 503 : 200).end(answer);
  });
  const port = await listenLocally(server);
  const time = new VirtualTime();
  const verifier = await open({ keys: `http://127.0.0.1:${port}/keys` }, { time });
  const [first, second] = [await signed(p256), await signed(ed, 'EdDSA')];

  expect(await verifier.verify(first)).toMatchObject({ code: 'UNAVAILABLE', retryAfterMs: 5_000 });
  answer = jwksOf(p256);
  time.goTo(30_000);
  expect(await verifier.verify(first)).toEqual(ANN);

  answer = jwksOf(p256, ed);
  expect(await verifier.verify(second)).toEqual(refused('does not have'));
  expect(requests).toBe(2);
  time.goTo(60_000);
  const both = await Promise.all([verifier.verify(second), verifier.verify(second)]);
  expect(both).toEqual([ANN, ANN]);
  expect(requests).toBe(3);

  await new Promise((resolve) => server.close(resolve));
  time.goTo(90_000);
  expect(await verifier.verify(await signed(foreign))).toEqual(refused('does not have'));
  expect(await verifier.verify(second)).toEqual(ANN);
});
