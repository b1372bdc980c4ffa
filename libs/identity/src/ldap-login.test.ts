import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { StartError } from '@kvstore/lifecycle';
import { Authority, withOpenssl } from '../../../test/support/certificates.ts';
import { hasSlapd, PEOPLE, type Slapd, startSlapd } from '../../../test/support/slapd.ts';
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts';
import { escapeDn, type LdapOptions, LdapLogin, ldapUsername } from './ldap-login.ts';

const USER_DN = `uid={username},${PEOPLE}`;
const folder = temporaryDirectory();
afterAll(() => folder.remove());

test.each([
  ['ann', 'ann'],
  ['ann,ou=admins', String.raw`ann\,ou\=admins`],
  [' #ann ', String.raw`\ #ann\ `],
  ['#ann', String.raw`\#ann`],
  [' ', String.raw`\ `],
  [String.raw`a\b"c+d;e<f>`, String.raw`a\\b\"c\+d\;e\<f\>`],
  ['$& caf\u00e9', '$& caf\u00e9'],
])('the username %j is %s within a DN', (username, expected) => {
  expect(escapeDn(username)).toBe(expected);
});

test('options that cannot be right end the start', () => {
  const cases: readonly (readonly [Partial<LdapOptions>, string])[] = [
    [{ url: 'ldap://directory.example.org' }, 'is not encrypted and leaves this machine'],
    [{ url: 'https://directory.example.org' }, 'does not begin with ldaps:// or ldap://'],
    [{ userDn: PEOPLE }, 'has no {username}'],
    [{ userDn: '{username}' }, 'is no DN'],
  ];
  for (const [options, message] of cases) {
    const open = (): LdapLogin =>
      LdapLogin.open({ url: 'ldap://127.0.0.1', userDn: USER_DN, ...options });
    expect(open).toThrow(StartError);
    expect(open).toThrow(message);
  }
  const plain = { url: 'ldap://directory.example.org', userDn: USER_DN, plain: true };
  expect(LdapLogin.open(plain)).toBeInstanceOf(LdapLogin);
});

/** Runs `check` against a server that does `answer` with every connection. */
async function against(answer: (socket: Socket) => void): Promise<unknown> {
  const sockets: Socket[] = [];
  const server: Server = createServer((socket) => {
    sockets.push(socket.on('error', () => undefined));
    answer(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const login = LdapLogin.open({
    url: `ldap://127.0.0.1:${port}`,
    userDn: USER_DN,
    timeoutMs: 100,
  });
  try {
    return await login.check('ann', 'password');
  } finally {
    for (const socket of sockets) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  }
}

/** An answer to the first bind of a connection (RFC 4511): `id` is its number, `code` the result. */
const bindResponse = (id: number, code: number): Buffer =>
  Buffer.from([0x30, 12, 2, 1, id, 0x61, 7, 10, 1, code, 4, 0, 4, 0]);
const answering = (code: number) =>
  against((socket) => {
    // The number of a request is its fifth byte, if it is short.
    socket.once('data', (request) => socket.write(bindResponse(request[4] ?? 0, code)));
  });

test('a server that does not say whether the password is right is unavailable', async () => {
  const unavailable = { code: 'UNAVAILABLE', detail: expect.stringContaining('the LDAP server') };
  expect(await against(() => undefined)).toMatchObject(unavailable);
  expect(await against((socket) => socket.destroy())).toMatchObject(unavailable);
  expect(await against((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'))).toMatchObject(
    unavailable,
  );
  for (const busy of [1, 8, 51, 52]) {
    const detail = expect.stringContaining(`(result code ${busy})`);
    expect(await answering(busy)).toMatchObject({ code: 'UNAVAILABLE', detail });
  }
  expect(await answering(49)).toBe(false);
  expect(await answering(0)).toBe(true);
});

test('a server that is not there is unavailable, and no server is asked about an empty password', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  const login = LdapLogin.open({ url: `ldap://localhost:${port}`, userDn: USER_DN });
  expect(await login.check('ann', 'password')).toMatchObject({
    code: 'UNAVAILABLE',
    detail: 'the LDAP server does not answer (ECONNREFUSED)',
  });
  expect(await login.check('ann', '')).toBe(false);
  expect(await login.check('ann', '\0')).toBe(false);
  expect(await login.check('', 'password')).toBe(false);
});

const withSlapd = hasSlapd ? describe : describe.skip;
withSlapd('with a real LDAP server (slapd in PATH, or named by KV_SLAPD)', () => {
  let slapd: Slapd | undefined;
  afterEach(() => slapd?.stop());

  test('the password of a user is right for that user alone', async () => {
    const odd = String.raw`smith\, bob\+1`;
    slapd = await startSlapd({ ann: 'password of ann', [odd]: 'password of bob' });
    const url = `ldap://localhost:${slapd.port}`;
    const login = LdapLogin.open({ url, userDn: USER_DN });
    expect(await login.check('ann', 'password of ann')).toBe(true);
    expect(await login.check('smith, bob+1', 'password of bob')).toBe(true);
    expect(await login.check('ann', 'password of bob')).toBe(false);
    expect(await login.check('eve', 'password of ann')).toBe(false);
    expect(await login.check('ann,ou=people', 'password of ann')).toBe(false);
    // The directory takes these for the same.
    for (const typed of ['ANN', ' ann ']) {
      expect(await login.check(typed, 'password of ann')).toBe(true);
      expect(ldapUsername(typed)).toBe('ann');
    }
  });

  test('guessing is slowed down, whatever the case of the username', async () => {
    slapd = await startSlapd({ ann: 'password of ann' });
    const url = `ldap://127.0.0.1:${slapd.port}`;
    const login = LdapLogin.open({ url, userDn: USER_DN });
    for (const name of ['ann', 'Ann', 'aNn', 'anN', 'ANN']) {
      expect(await login.check(name, 'a guess')).toBe(false);
    }
    expect(await login.check('AnN', 'a guess')).toMatchObject({ code: 'RATE_LIMITED' });
  });

  withOpenssl('a server with a certificate is asked if its authority is trusted', async () => {
    const authority = new Authority(folder.path, 'ca');
    const names = 'DNS:localhost,IP:127.0.0.1';
    slapd = await startSlapd(
      { ann: 'password of ann' },
      authority.issue('own', { name: 'kv', names }),
    );
    for (const host of ['localhost', '127.0.0.1']) {
      const options = { url: `ldaps://${host}:${slapd.securePort}`, userDn: USER_DN };
      const login = LdapLogin.open({ ...options, ca: readFileSync(authority.caFile, 'utf8') });
      expect(await login.check('ann', 'password of ann')).toBe(true);
      expect(await login.check('ann', 'a guess')).toBe(false);
      const stranger = LdapLogin.open(options);
      expect(await stranger.check('ann', 'password of ann')).toMatchObject({ code: 'UNAVAILABLE' });
    }
  });
});
