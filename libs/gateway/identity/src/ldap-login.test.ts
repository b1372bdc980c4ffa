import { createServer, type Server, type Socket } from 'node:net';
import { StartError } from '@kvstore/lifecycle';
import { foldUsername } from '@kvstore/std';
import { freePort, listenLocally } from '@kvstore/testing';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import {
  GROUPS,
  hasSlapd,
  PEOPLE,
  type Slapd,
  startSlapd,
} from '../../../../test/support/peers/slapd.ts';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { type LdapOptions, LdapLogin } from './ldap-login.ts';
import { escapeDn } from './ldap-names.ts';

const USER_DN = `uid={username},${PEOPLE}`;
const folder = directoryForAllTests();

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

test('invalid options fail startup', () => {
  const cases: readonly (readonly [Partial<LdapOptions>, string])[] = [
    [{ url: 'ldap://directory.test', startTls: false }, 'is not encrypted and leaves this machine'],
    [{ url: 'ldaps://directory.test', startTls: true }, 'is encrypted from the start'],
    [{ url: 'https://directory.example.org' }, 'does not begin with ldaps:// or ldap://'],
    [{ groups: ['admins'] }, 'the group admins in ldap.group_roles is not a DN'],
    [{ groups: ['cn=a'], userDn: '{username}@corp.test' }, 'needs ldap.user_base'],
    [{ userBase: PEOPLE }, 'ldap.user_base is used only with'],
    [{ userDn: PEOPLE }, 'has no {username}'],
    [{ userDn: '{username}' }, 'is neither a DN'],
  ];
  for (const [options, message] of cases) {
    const open = (): LdapLogin =>
      LdapLogin.open({ url: 'ldap://127.0.0.1', userDn: USER_DN, ...options });
    expect(open).toThrow(StartError);
    expect(open).toThrow(message);
  }
  const onPort389 = { url: 'ldap://directory.test', userDn: '{username}@corp.example.com' };
  expect(LdapLogin.open(onPort389)).toBeInstanceOf(LdapLogin);
});

/** Runs `check` against a server that handles every connection with `answer`. */
async function against(
  answer: (socket: Socket) => void,
  more: Partial<LdapOptions> = {},
): Promise<unknown> {
  const sockets: Socket[] = [];
  const server: Server = createServer((socket) => {
    sockets.push(socket.on('error', () => undefined));
    answer(socket);
  });
  const port = await listenLocally(server);
  const login = LdapLogin.open({
    url: `ldap://127.0.0.1:${port}`,
    userDn: USER_DN,
    timeoutMs: 100,
    ...more,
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
const PATIENT = { timeoutMs: 60_000 };
const answering = (code: number) =>
  against((socket) => {
    // In a short request, the message id is the fifth byte.
    socket.once('data', (request: Buffer) => socket.end(bindResponse(request[4] ?? 0, code)));
  }, PATIENT);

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

test('after StartTLS nothing is sent or trusted without TLS', async () => {
  const received: Buffer[] = [];
  const answer = await against(
    (socket) => {
      socket.on('data', (bytes: Buffer) => received.push(bytes));
      socket.once('data', ([, , , , id = 0]: Buffer) => {
        const agreed = bindResponse(id, 0).fill(0x78, 5, 6);
        socket.write(Buffer.concat([agreed, bindResponse(id, 0), bindResponse(id + 1, 0)]));
        socket.once('data', () => socket.end(bindResponse(id + 1, 0)));
      });
    },
    { startTls: true, ...PATIENT },
  );
  expect(answer).toMatchObject({ code: 'UNAVAILABLE' });
  const TLS_HANDSHAKE = 0x16;
  expect(received[1]?.[0]).toBe(TLS_HANDSHAKE);
  expect(Buffer.concat(received).includes('password')).toBe(false);
});

test('a server that is not there is unavailable, and no server is asked about an empty password', async () => {
  const port = await freePort();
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
  const unavailable = (cause: string) => ({
    code: 'UNAVAILABLE',
    detail: expect.stringContaining(cause) as string,
  });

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
    // The directory treats these spellings as the same user.
    for (const typed of ['ANN', ' ann ']) {
      expect(await login.check(typed, 'password of ann')).toBe(true);
      expect(foldUsername(typed)).toBe('ann');
    }
  });

  test.each([
    ['{username}@corp.example.com', 'ann@corp.example.com'],
    [String.raw`CORP\{username}`, String.raw`CORP\ann`],
  ])('the logon name %s is sent as it is', async (userDn, logonName) => {
    slapd = await startSlapd({ ann: 'password of ann' });
    const port = await slapd.withLogonNames({ [logonName]: 'ann' });
    const login = LdapLogin.open({ url: `ldap://127.0.0.1:${port}`, userDn });
    expect(await login.check('ann', 'password of ann')).toBe(true);
    expect(await login.check('ann', 'a guess')).toBe(false);
    for (const typed of [logonName, `uid=ann,${PEOPLE}`]) {
      expect(await login.check(typed, 'password of ann')).toBe(false);
    }
    const direct = LdapLogin.open({ url: `ldap://127.0.0.1:${slapd.port}`, userDn });
    expect(await direct.check('ann', 'password of ann')).toMatchObject(unavailable('ldap.user_dn'));
  });

  test('groups of each kind are found, for DNs and for logon names', async () => {
    const odd = String.raw`smith\, bob (*)`;
    const passwords = { ann: 'pw', [odd]: 'pw', eve: 'pw' };
    slapd = await startSlapd(passwords, undefined, [
      { name: 'plain', kind: 'groupOfNames', members: ['ann', odd] },
      { name: 'unique', kind: 'groupOfUniqueNames', members: ['ann'] },
      { name: 'posix', kind: 'posixGroup', members: ['ann'] },
    ]);
    const [plain, unique, posix, gone] = ['plain', 'unique', 'posix', 'gone'].map(
      (name) => `CN=${name}, ${GROUPS}`,
    ) as [string, string, string, string];
    const groups = [plain, unique, posix, gone];
    const byDn = LdapLogin.open({ url: `ldap://127.0.0.1:${slapd.port}`, userDn: USER_DN, groups });
    expect(await byDn.groupsOf('ANN', 'pw')).toEqual([plain, unique, posix]);
    expect(await byDn.groupsOf('smith, bob (*)', 'pw')).toEqual([plain]);
    expect(await byDn.groupsOf('eve', 'pw')).toEqual([]);
    expect(await byDn.groupsOf('ann', 'a guess')).toBe(false);

    const port = await slapd.withLogonNames({ 'ann@kv.test': 'ann', 'KV\\ann': 'ann' });
    for (const userDn of ['{username}@kv.test', 'KV\\{username}']) {
      const options = { url: `ldap://127.0.0.1:${port}`, userDn, groups };
      const below = (userBase: string) =>
        LdapLogin.open({ ...options, userBase }).groupsOf('ann', 'pw');
      expect(await below('dc=kv,dc=test')).toEqual([plain, unique]);
      expect(await below(GROUPS)).toMatchObject({ code: 'UNAUTHENTICATED' });
      expect(await below('no DN')).toMatchObject(unavailable('ldap.user_base'));
    }
  });

  test('a server without StartTLS is not asked in plain text', async () => {
    slapd = await startSlapd({ ann: 'password of ann' });
    const url = `ldap://127.0.0.1:${slapd.port}`;
    const login = LdapLogin.open({ url, userDn: USER_DN, startTls: true });
    expect(await login.check('ann', 'password of ann')).toMatchObject(
      unavailable('refuses StartTLS'),
    );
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
    const { port, securePort } = slapd;
    const ways = ['localhost', '127.0.0.1'].flatMap((host) => [
      { url: `ldaps://${host}:${securePort}`, userDn: USER_DN },
      { url: `ldap://${host}:${port}`, userDn: USER_DN, startTls: true },
    ]);
    for (const options of ways) {
      const login = LdapLogin.open({ ...options, tls: () => ({ ca: authority.ca }) });
      expect(await login.check('ann', 'password of ann')).toBe(true);
      expect(await login.check('ann', 'a guess')).toBe(false);
      const stranger = LdapLogin.open(options);
      expect(await stranger.check('ann', 'password of ann')).toMatchObject(
        unavailable('not trusted'),
      );
    }
  });

  withOpenssl('a certificate for another host is refused', async () => {
    const authority = new Authority(folder.path, 'ca');
    const identity = authority.issue('own', { name: 'kv', names: 'DNS:localhost' });
    slapd = await startSlapd({ ann: 'password of ann' }, identity);
    const options = { userDn: USER_DN, startTls: true, tls: () => ({ ca: authority.ca }) };
    const login = LdapLogin.open({ url: `ldap://127.0.0.1:${slapd.port}`, ...options });
    expect(await login.check('ann', 'password of ann')).toMatchObject(unavailable('ALTNAME'));
  });
});
