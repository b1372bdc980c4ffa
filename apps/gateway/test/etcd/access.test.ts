/** Tokens, roles and limits at the etcd port. */
import { once } from 'node:events';
import { Definitions } from '@kvstore/cluster-client';
import { EtcdTokens } from '@kvstore/features/etcd/api';
import { encodeQuotaLimits, quotaId } from '@kvstore/features/quotas/apply';
import { parseCredentials, type User } from '@kvstore/service';
import { eventually } from '@kvstore/testing';
import { storeRules, usersOf } from '../../test-support/access-rules.ts';
import { EtcdClient } from '../../test-support/etcd-client.ts';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';
import { JsonStream } from '../../test-support/etcd-stream.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const password = 'correct horse';
const ROLES = [
  { name: 'root', permissions: ['kvstore:*', 'cluster:*'] },
  {
    name: 'ann',
    permissions: [
      'kvstore:*:own/*',
      'kvstore:write:write/*',
      'kvstore:read:read/*',
      'kvstore:list:list/*',
    ],
  },
];
const DEACTIVATE = 2;
const NOSPACE = 1;
const DENIED = { code: 7, error: 'etcdserver: permission denied' };
const INVALID = { code: 16, error: 'etcdserver: invalid auth token' };

const harness = new GatewayHarness();
let port: EtcdHarness;
let etcd: EtcdClient;
let root: string;
let ann: string;

const one = (folder: string) => ({ key: btoa(`${folder}/a`) });
const all = (folder: string) => ({ key: btoa(`${folder}/`), range_end: btoa(`${folder}0`) });
const login = (name: string) => etcd.call('Authenticate', { name, password });

async function setRules(ofAnn: Partial<User> = {}): Promise<void> {
  const users = usersOf(ROLES, password).map((user) => ({
    ...user,
    ...(user.username === 'ann' && ofAnn),
  }));
  await storeRules(harness, { roles: ROLES, users });
}

beforeAll(async () => {
  port = await EtcdHarness.start(harness, userAuthenticator(harness));
  etcd = new EtcdClient(port.url);
  expect(await login('ann')).toEqual({
    code: 9,
    error: 'etcdserver: authentication is not enabled',
  });
  for (const folder of ['write', 'read', 'list', 'other'])
    await etcd.call('Put', { ...one(folder), value: btoa('secret') });
  await setRules();
  [root, ann] = [(await login('root'))['token'], (await login('ann'))['token']];
});
afterEach(() => setRules());
afterAll(() => {
  etcd.close();
  return port.close();
});

test('a login gives a token for gRPC and JSON, and only with the right password', async () => {
  const { token } = await port.post(
    'auth/authenticate',
    { name: 'ann', password },
    { authorization: 'old' },
  );
  expect(await etcd.call('Range', one('read'), token)).toMatchObject({ count: '1' });
  expect(await port.post('auth/status', {}, { authorization: token })).toMatchObject({
    enabled: true,
  });
  for (const request of [{ name: 'root', password: 'wrong' }, { name: 'bob', password }, {}, '{']) {
    const { error } = await port.post('auth/authenticate', request, { authorization: token });
    expect(error).toBe('etcdserver: authentication failed, invalid user ID or password');
  }
});

test.each(['Range', 'Txn', 'Status', 'MemberList', 'Alarm', 'LeaseLeases'])(
  '%s needs credentials',
  async (method) => {
    expect(await etcd.call(method, one('own'))).toEqual({
      code: 3,
      error: 'etcdserver: user name is empty',
    });
    expect(await etcd.call(method, one('own'), ann)).toHaveProperty('header');
  },
);

test('a token is valid at every gateway of its cluster, for an hour, and only if intact', async () => {
  const issued = (secret: number, minutesAgo: number) =>
    new EtcdTokens(Buffer.alloc(32, secret)).issue(
      { name: 'ann', password },
      Date.now() - minutesAgo * 60_000,
    );
  expect(await etcd.call('Status', {}, issued(0, 50))).toHaveProperty('header');
  for (const token of [issued(0, 61), issued(1, 0), ann.slice(0, 60), 'x'])
    expect(await etcd.call('Status', {}, token)).toEqual(INVALID);
});

test('a token stays valid while it is used, and expires an hour after its last use', () => {
  const tokens = new EtcdTokens(Buffer.alloc(32));
  const isValidAfter = (minutes: number) =>
    tokens.authorizationOf(ann, Date.now() + minutes * 60_000) !== `Bearer ${ann}`;
  expect([40, 99, 158, 219, 220].map(isValidAfter)).toEqual([true, true, true, false, false]);
});

test('a token does not hold the password', () => {
  const contentOf = (token: string) =>
    parseCredentials(new EtcdTokens(Buffer.alloc(32)).authorizationOf(token));
  for (const token of [root, ann]) {
    expect(contentOf(token)).toMatchObject({ kind: 'login' });
    expect(JSON.stringify(contentOf(token))).not.toContain(password);
  }
});

test('a token follows the roles of its user, and a password change invalidates the token and its streams', async () => {
  const stream = etcd.stream('LeaseKeepAlive', ann);
  stream.write({ ID: 1 });
  await once(stream, 'data');
  await setRules({ namespaces: ['default'] });
  expect(await etcd.call('Range', one('own'), ann)).toEqual(DENIED);
  const ended = once(stream, 'error');
  await setRules({ password_hash: 'another' });
  expect(await ended).toMatchObject([{ code: 16 }]);
  expect(await etcd.call('Status', {}, ann)).toEqual(INVALID);
});

const FIELDS = {
  Range: 'request_range',
  Put: 'request_put',
  DeleteRange: 'request_delete_range',
  Txn: 'request_txn',
};

test.each<[string, boolean, keyof typeof FIELDS, object]>([
  ['reads a key without list', true, 'Range', one('read')],
  ['lists keys without read', true, 'Range', { ...all('list'), keys_only: true }],
  ['compares a key without list', true, 'Txn', { compare: [one('read')] }],
  ['puts without read', true, 'Put', one('write')],
  ['reads a key of others', false, 'Range', one('other')],
  ['reads its history', false, 'Range', { ...one('other'), revision: 6 }],
  ['reads beyond her prefix', false, 'Range', { ...all('own'), range_end: btoa('\0'), limit: 1 }],
  ['counts without list', false, 'Range', { ...all('read'), count_only: true }],
  ['lists values without read', false, 'Range', all('list')],
  ['asks for one key without read', false, 'Range', { ...one('list'), keys_only: true }],
  [
    'sorts by value without read',
    false,
    'Range',
    { ...all('list'), keys_only: true, sort_target: 4 },
  ],
  ['puts without write', false, 'Put', one('read')],
  ['deletes without write', false, 'DeleteRange', all('read')],
  ['gets the previous key without read', false, 'Put', { ...one('write'), prev_kv: true }],
  ['gets deleted keys without read', false, 'DeleteRange', { ...all('write'), prev_kv: true }],
  ['compares a key without read', false, 'Txn', { compare: [one('write')] }],
  ['compares values without read', false, 'Txn', { compare: [{ ...all('list'), target: 3 }] }],
  ['compares a range without list', false, 'Txn', { compare: [all('read')] }],
])('ann %s: %s, alone, nested and together with a write', async (_, isAllowed, method, request) => {
  const nested = { request_txn: { success: [{ [FIELDS[method]]: request }] } };
  const before = await etcd.call('Alarm', {}, root);
  const answers = [
    await etcd.call(method, request, ann),
    await etcd.call('Txn', { success: [nested] }, ann),
    await etcd.call('Txn', { success: [{ request_put: one('own') }, nested] }, ann),
  ];
  expect(answers.map(({ error }): unknown => error)).toEqual(
    Array(3).fill(isAllowed ? undefined : DENIED.error),
  );
  if (!isAllowed) expect(await etcd.call('Alarm', {}, root)).toEqual(before);
});

test("JSON streams refuse a bad token in etcd's error formats", async () => {
  const headers = { authorization: 'bad' };
  const error = { grpc_code: 16, http_code: 401, message: INVALID.error };
  const watch = new JsonStream(port, 'watch', headers).send({ create_request: one('own') });
  expect(await watch.halfClose().next()).toMatchObject({
    watch_id: '-1',
    created: true,
    canceled: true,
    cancel_reason: `rpc error: code = Unauthenticated desc = ${INVALID.error}`,
  });
  expect(await watch.next()).toMatchObject({ error });
  const detail = expect.stringContaining('Log in again');
  for (const route of ['lease/keepalive', 'election/observe'])
    expect(await port.post(route, {}, headers)).toMatchObject({ status: 401, error, detail });
});

test('a user without permissions gets the TTL of a lease, and not its keys', async () => {
  const { ID } = await etcd.call('LeaseGrant', { TTL: 600 }, root);
  await setRules({ roles: [] });
  expect(await etcd.call('LeaseTimeToLive', { ID }, ann)).toMatchObject({ grantedTTL: '600' });
  expect(await etcd.call('LeaseTimeToLive', { ID, keys: true }, ann)).toEqual(DENIED);
});

test('Compact needs all keys of the namespace', async () => {
  expect(await etcd.call('Compact', { revision: 3 }, ann)).toEqual(DENIED);
});

test('disarming an alarm needs all keys of the namespace', async () => {
  const id = quotaId('etcd');
  const definitions = new Definitions(harness.client, 'test');
  const disarm = (token: string) => etcd.call('Alarm', { action: DEACTIVATE }, token);
  const alarms = async (): Promise<unknown> => (await etcd.call('Alarm', {}, ann))['alarms'];
  await definitions.set(
    id,
    encodeQuotaLimits({ keys: undefined, bytes: 10_000 }),
    undefined,
    60_000,
  );
  await etcd.call('Put', { ...one('own'), value: btoa('v'.repeat(20_000)) }, ann);
  expect(await disarm(ann)).toEqual(DENIED);
  expect(await alarms()).toMatchObject([{ alarm: NOSPACE }]);
  await disarm(root);
  expect(await alarms()).toBeUndefined();
  await definitions.delete(id, undefined, 60_000);
});

test('a lease shows only the keys that may be listed, and is changed only by a writer of all', async () => {
  const { ID } = await etcd.call('LeaseGrant', { TTL: 600, ID: String(2n ** 62n) }, root);
  for (const folder of ['own', 'other'])
    await etcd.call('Put', { ...one(folder), lease: ID }, root);
  expect(await etcd.call('LeaseTimeToLive', { ID, keys: true }, ann)).toMatchObject({
    keys: [one('own').key],
  });
  expect(await etcd.call('LeaseRevoke', { ID }, ann)).toEqual(DENIED);
  await expect(etcd.keepAlive([ID], ann)).rejects.toMatchObject({ code: 7 });
});

test.each([{ requests_per_second: 1 }, { bytes_per_second: 1_000 }])(
  'a user is limited by %j',
  async (limit) => {
    await setRules(limit);
    const success = [{ request_put: { ...one('own'), value: btoa('v'.repeat(900)) } }];
    await eventually(
      'a request is refused',
      async () =>
        (await etcd.call('Txn', { success }, ann))['error'] === 'etcdserver: too many requests',
    );
  },
);

test.each([
  ['migration/lease', { ID: 99, TTL: 5, grantedTTL: 9 }, { TTL: -1 }],
  ['migration/revision', { revision: 7, drop_history: true }, { revision: String(2n ** 62n) }],
])('%s needs cluster:write, and valid numbers', async (route, request, invalid) => {
  expect(await port.post(route, request, { authorization: ann })).toMatchObject(DENIED);
  const asRoot = { authorization: root };
  expect(await port.post(route, { ...request, ...invalid }, asRoot)).toMatchObject({ code: 3 });
  expect(await port.post(route, request, asRoot)).toMatchObject({ status: 200 });
});

test('the check before an import refuses missing permissions, a used store and a small quota', async () => {
  const check = (request: object, authorization = root) =>
    port.post('migration/check', request, { authorization });
  const { header } = await check({});
  expect(await check({}, ann)).toMatchObject(DENIED);
  expect((await check({ revision: 2 ** 40 }))['error']).toContain('Add --drop-history');
  await harness.request('/api/v1/admin/quotas/etcd', {
    method: 'PUT',
    headers: { authorization: `Basic ${btoa(`root:${password}`)}` },
    body: JSON.stringify({ keys: 1_000, bytes: 50_000 }),
  });
  expect((await check({ keys: 1_001 }))['error']).toContain('needs 1001 keys');
  expect((await check({ bytes: 50_001 }))['error']).toContain('needs 50001 bytes');
  const fitting = { revision: 2 ** 40, drop_history: true, keys: 1_000, bytes: 50_000 };
  expect(await check(fitting)).toEqual({ status: 200, header });
  expect(await etcd.call('Alarm', {}, root)).toEqual({ header });
});
