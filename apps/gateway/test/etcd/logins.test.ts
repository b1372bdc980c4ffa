/** Logins at the etcd port by a signed JWT and by a real directory, of users and of members of groups. */
import 'reflect-metadata';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ModernFakeTimers } from '@jest/fake-timers';
import { EtcdTokens } from '@kvstore/features/etcd/api';
import { Shutdown } from '@kvstore/lifecycle';
import {
  type Authenticator,
  openAuthenticator,
  parseCredentials,
  type LdapSessions,
} from '@kvstore/service';
import { SignJWT } from 'jose';
import { Client } from 'ldapts';
import {
  GROUPS,
  hasSlapd,
  PEOPLE,
  type Slapd,
  startSlapd,
} from '../../../../test/support/peers/slapd.ts';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import { storeRules } from '../../test-support/access-rules.ts';
import { EtcdClient } from '../../test-support/etcd-client.ts';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

type Settings = Partial<Parameters<typeof openAuthenticator>[0]>;

const ROLES = [
  { name: 'admin', permissions: ['kvstore:*', 'cluster:*'] },
  { name: 'app', permissions: ['kvstore:*:app/*'] },
];
const [APP, OTHER] = [{ key: btoa('app/a') }, { key: btoa('other') }];
const DENIED = 'etcdserver: permission denied';
const INVALID = 'etcdserver: invalid auth token';

const directory = directoryForEachTest();
/**
 * Unlike the timers of the `jest` object, these fake timers can also advance automatically, which
 * real servers need.
 */
const timers = new ModernFakeTimers({ config: { fakeTimers: {} } as never, global: globalThis });
const stops: (() => unknown)[] = [];
let port: EtcdHarness;
let etcd: EtcdClient;
/** The authenticators of the port's gateway, and of another gateway of the same store. */
let issuer: Authenticator;
let other: Authenticator;

afterEach(async () => {
  timers.useRealTimers();
  jest.restoreAllMocks();
  for (const stop of stops.splice(0)) await stop();
});

/** The only user of the store is `root`. */
async function start(auth_method: 'jwt' | 'ldap', settings: Settings): Promise<void> {
  const gateway = new GatewayHarness();
  const { log, access, client } = gateway;
  const shutdown = new Shutdown({ log, exit: () => undefined });
  const config = { authTokenFile: undefined, jwtUserClaim: 'sub', ...settings };
  issuer = await openAuthenticator(config, { log, access, shutdown, client });
  other = await openAuthenticator(config, { log, access, shutdown, client });
  port = await EtcdHarness.start(gateway, issuer);
  etcd = new EtcdClient(port.url);
  stops.push(
    () => etcd.close(),
    () => port.close(),
    () => shutdown.run('test', 0),
  );
  const users = [{ username: 'root', roles: ['admin'], auth_method }];
  await storeRules(gateway, { roles: ROLES, users });
}

/** The results of a Put within the role `app`, and of one outside it. */
async function puts(token: string): Promise<unknown[]> {
  const answers = [await etcd.call('Put', APP, token), await etcd.call('Put', OTHER, token)];
  return answers.map(({ error }): unknown => error ?? 'OK');
}

async function expectStreamsToEnd(token: string, afterMs: number): Promise<void> {
  timers.useFakeTimers({
    advanceTimers: true,
    doNotFake: [
      'nextTick',
      'queueMicrotask',
      'setImmediate',
      'clearImmediate',
      'performance',
      'hrtime',
    ],
  });
  const requests = { Watch: { create_request: APP }, LeaseKeepAlive: { ID: 1 } };
  const next = [];
  for (const [method, request] of Object.entries(requests)) {
    const stream = etcd.stream(method, token).on('error', () => undefined);
    stream.write(request);
    await once(stream, 'data');
    next.push(once(stream, 'data').catch((error: unknown) => error));
  }
  timers.advanceTimersByTime(afterMs);
  // Clients resume a watch only after UNAVAILABLE.
  expect(await Promise.all(next)).toMatchObject([{ code: 14 }, { code: 16, details: INVALID }]);
}

describe('a JWT', () => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const jwtOf = (sub: string, groups: readonly string[] = [], aud = 'kvstore') =>
    new SignJWT({ sub, groups, iss: 'issuer', aud })
      .setExpirationTime('5m')
      .setProtectedHeader({ alg: 'EdDSA' })
      .sign(privateKey);

  beforeEach(() => {
    const jwtKeys = join(directory.path, 'keys');
    writeFileSync(jwtKeys, JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }));
    const jwtGroupRoles = [{ group: 'dev', roles: ['app'], namespaces: ['*'] }];
    return start('jwt', { jwtIssuer: ['issuer'], jwtAudience: 'kvstore', jwtKeys, jwtGroupRoles });
  });

  test('has the roles of its user or of its groups, in gRPC and JSON', async () => {
    const bob = await jwtOf('bob', ['dev']);
    expect(await puts(await jwtOf('root'))).toEqual(['OK', 'OK']);
    expect(await puts(bob)).toEqual(['OK', DENIED]);
    for (const refused of [await jwtOf('eve', ['admin']), await jwtOf('root', [], 'another')])
      expect(await puts(refused)).toEqual([INVALID, INVALID]);
    for (const authorization of [bob, `Bearer ${bob}`])
      expect(await port.post('kv/range', APP, { authorization })).toMatchObject({ count: '1' });
  });

  test('ends its streams when it expires', async () => {
    const bob = await jwtOf('bob', ['dev']);
    await expectStreamsToEnd(bob, 7 * 60_000);
    expect(await puts(bob)).toEqual([INVALID, INVALID]);
  });
});

(hasSlapd ? describe : describe.skip)('a login by LDAP (slapd)', () => {
  const [ops, dev] = [`cn=ops,${GROUPS}`, `cn=dev,${GROUPS}`];
  const login = (name: string, password = 'pw') => etcd.call('Authenticate', { name, password });
  const tokenOf = async (name: string) => (await login(name))['token'] as string;
  let slapd: Slapd;
  let ldapUrl: string;

  beforeEach(async () => {
    slapd = await startSlapd({ root: 'pw', ann: 'pw', bob: 'pw', eve: 'pw' }, undefined, [
      { name: 'ops', kind: 'groupOfNames', members: ['ann'] },
      { name: 'dev', kind: 'groupOfNames', members: ['ann', 'bob'] },
    ]);
    stops.push(() => slapd.stop());
    ldapUrl = `ldap://127.0.0.1:${slapd.port}`;
    const ldapGroupRoles = [
      { group: ops, roles: ['admin'], namespaces: ['*'] },
      { group: dev, roles: ['app'], namespaces: ['*'] },
    ];
    await start('ldap', { ldapUrl, ldapUserDn: `uid={username},${PEOPLE}`, ldapGroupRoles });
  });

  test('has the roles of its user or of its groups, and needs the directory', async () => {
    expect(await puts(await tokenOf('root'))).toEqual(['OK', 'OK']);
    expect(await puts(await tokenOf('bob'))).toEqual(['OK', DENIED]);
    for (const { error } of [await login('root', ''), await login('bob', 'no'), await login('eve')])
      expect(error).toBe('etcdserver: authentication failed, invalid user ID or password');
    await slapd.stop();
    expect(await login('ann')).toMatchObject({ code: 14 });
  });

  const credentialsOf = (token: string) => new EtcdTokens(Buffer.alloc(32)).authorizationOf(token);

  /** Lets time pass, and returns the principal or the refusal that the other gateway finds for each login. */
  async function elsewhereAfter(minutes: number, logins: readonly string[]): Promise<string[]> {
    const laterMs = Date.now() + minutes * 60_000;
    jest.spyOn(Date, 'now').mockReturnValue(laterMs);
    await (issuer.ldapSessions as LdapSessions).confirmAll();
    for (const credentials of logins) await other.verify(credentials);
    const answers = logins.map((credentials) => other.admit(credentials));
    return answers.map((answer) => (answer.kind === 'caller' ? answer.principal : answer.code));
  }

  test('leaves its password out of the token once all gateways are new, and takes no revision', async () => {
    const contentOf = async (name: string) => parseCredentials(credentialsOf(await tokenOf(name)));
    const { header } = await login('ann');
    const session = { kind: 'ldap-session', id: expect.stringMatching(/^[\da-f-]{36}$/) };
    expect(await contentOf('root')).toEqual({ ...session, username: 'root' });
    expect(await contentOf('bob')).toEqual({ ...session, username: 'bob', groups: [dev] });
    expect(await login('ann')).toMatchObject({ header });
  });

  test('is valid at another gateway until its groups change, its user is deleted or its issuer stops', async () => {
    const logins = (await Promise.all(['ann', 'root', 'bob'].map(tokenOf))).map(credentialsOf);
    for (const minutes of [0, 50, 50])
      expect(await elsewhereAfter(minutes, logins)).toEqual(['ldap:ann', 'root', 'ldap:bob']);
    const client = new Client({ url: ldapUrl });
    await client.bind(`uid=ann,${PEOPLE}`, 'pw');
    await client.del(ops);
    await client.del(`uid=root,${PEOPLE}`);
    await client.unbind();
    const refused = 'UNAUTHENTICATED';
    expect(await elsewhereAfter(2, logins)).toEqual([refused, refused, 'ldap:bob']);
    (issuer.ldapSessions as LdapSessions).stop();
    expect(await elsewhereAfter(2, logins)).toEqual([refused, refused, refused]);
  });

  test('is forgotten when no gateway has seen it for over an hour', async () => {
    const bob = credentialsOf(await tokenOf('bob'));
    expect(await elsewhereAfter(63, [bob])).toEqual(['UNAUTHENTICATED']);
  });

  test('loses its streams and the roles of a group a minute after it has left the group', async () => {
    const ann = await tokenOf('ann');
    expect(await puts(ann)).toEqual(['OK', 'OK']);
    const client = new Client({ url: ldapUrl });
    await client.bind(`uid=ann,${PEOPLE}`, 'pw');
    await client.del(ops);
    await client.unbind();
    await expectStreamsToEnd(ann, 60_000);
    expect(await puts(ann)).toEqual(['OK', DENIED]);
  });
});
