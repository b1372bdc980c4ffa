/**
 * Tests permissions from claims, mappings with namespaces and limits, and guests.
 * `people-matrix.sampled.test.ts` covers each operation.
 */
import 'reflect-metadata';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Metadata } from '@grpc/grpc-js';
import { KvClient } from '@kvstore/client';
import { eventually, linkedThreads } from '@kvstore/testing';
import { createClient } from 'graphql-ws';
import { ask } from '../../test-support/graphql-client.ts';
import { GrpcTestClient } from '../../test-support/grpc-client.ts';
import {
  type Login,
  loginOf,
  PeopleHarness,
  type PeopleSettings,
} from '../../test-support/people-harness.ts';

const DENIED = { code: 'PERMISSION_DENIED' };
const LIMITED = { code: 'RATE_LIMITED' };
const EVERYBODY = { group: '*', roles: ['member'], namespaces: ['default'] };

let store: PeopleHarness;
afterEach(() => store.close());

async function start(settings?: PeopleSettings): Promise<void> {
  store = await new PeopleHarness().start(settings);
}

async function person(sub: string, claims?: object): Promise<KvClient> {
  return store.as(await loginOf(sub, claims));
}

test('claims grant their permissions on a thread that does not verify tokens itself', async () => {
  store = await new PeopleHarness().start({}, linkedThreads(1));
  const ann = await person('ann');
  await ann.put('users/ann/a', 'v');
  await expect(ann.get('users/bob/a')).rejects.toMatchObject(DENIED);
});

test('whoami shows the permissions with their values, and why a claim grants nothing', async () => {
  await start();
  await store.setRole('member', 'kvstore:read:orgs/${app.orgs}/*', 'kvstore:*:mail/${email}');
  const headers = await loginOf('ann', {
    app: { orgs: [1, 'b'] },
    email: 'a@b',
    email_verified: false,
  });
  const query = '{ whoami { principal sub guest permissions namespaces warnings } }';
  expect((await ask(store.gateway, query, {}, { headers })).data?.['whoami']).toEqual({
    principal: 'jwt:ann',
    sub: 'ann',
    guest: false,
    permissions: ['kvstore:read:orgs/1/*', 'kvstore:read:orgs/b/*'],
    namespaces: ['default', 'etcd'],
    warnings: [expect.stringContaining('email is not verified')],
  });
  await expect(store.as(headers).get('mail/a@b')).rejects.toThrow('email is not verified');
  expect((await ask(store.gateway, query)).data?.['whoami']).toMatchObject({
    principal: '(guest)',
    sub: null,
    guest: true,
    permissions: ['kvstore:*:public/*'],
  });
  expect(await store.admin.call('WhoAmI', {})).not.toHaveProperty('sub');
});

test('a role is listed as it was written, and a doubtful one gets a warning', async () => {
  await start();
  const permissions = ['kvstore:read:$${a}/*/b', 'kvstore:*:u/${sub}/*'];
  expect(await store.setRole('new', ...permissions)).toMatchObject({
    warnings: [expect.stringContaining('literal')],
  });
  expect((await store.admin.call('RoleList', {})).roles).toContainEqual({
    name: 'new',
    permissions,
  });
  await expect(store.setRole('new', 'kvstore:*:${sub}*')).rejects.toThrow('needs a separator');
});

test('users of the store have claims too, and no JWT gets the folder of a password user', async () => {
  await start();
  const user = { username: 'ann', password: 'correct horse battery' };
  await store.admin.call('UserSet', { ...user, roles: ['member'] });
  await store.admin.call('UserSet', { username: 'bob', roles: ['member'], auth_method: 'jwt' });
  await new KvClient(store.address, { user, timeout: '60s' }).put('users/password~ann/a', 'v');
  await (await person('bob')).put('users/bob/a', 'v');
  await expect((await person('password~ann')).get('users/password~ann/a')).rejects.toThrow(
    'reserved',
  );
});

test('each mapping gives its roles in its own namespaces', async () => {
  const shop = { group: 'shop', roles: ['cards'], namespaces: ['shop'] };
  const all = { group: 'all', roles: ['cards'], namespaces: ['*'] };
  await start({ jwtGroupRoles: [EVERYBODY, shop, all] });
  await store.setRole('cards', 'kvstore:*:cards/*');
  const ann = await person('ann', { groups: ['shop'] });
  await ann.namespace('shop').put('cards/1', 'v');
  await expect(ann.get('cards/1')).rejects.toMatchObject(DENIED);
  await expect(ann.namespace('shop').get('users/ann/1')).rejects.toMatchObject(DENIED);
  await expect(ann.namespace('new').put('cards/1', 'v')).rejects.toMatchObject(DENIED);
  await (await person('bob', { groups: ['all'] })).namespace('new').put('cards/1', 'v');
});

test('limits apply to each person across tokens and changes of the rules, and for all guests together', async () => {
  await start({
    jwtGroupRoles: [{ ...EVERYBODY, bytes_per_second: 1, watches: 1 }],
    guestBytesPerSecond: 1,
  });
  const ann = await person('ann');
  const watch = ann.watch({ prefix: 'users/ann/' });
  await watch.ready;
  await ann.put('users/ann/a', 'v'.repeat(1_000));
  await store.as({}).put('public/a', 'v'.repeat(1_000));
  await store.setRole('unused');
  const headers = await loginOf('ann', { jti: 'second' });
  await expect(store.as(headers).put('users/ann/a', 'v')).rejects.toMatchObject(LIMITED);
  expect((await store.gateway.request('/api/v1/watch/users/ann/', { headers })).status).toBe(429);
  await expect(store.as({}).put('public/a', 'v')).rejects.toMatchObject(LIMITED);
  await (await person('bob')).put('users/bob/a', 'v');
  await watch.return();
});

test('a user without roles blocks the person of that name, and deleting the user gives a warning', async () => {
  await start();
  const ann = await person('ann');
  await ann.put('users/ann/a', 'v');
  await store.admin.call('UserSet', { username: 'ann', auth_method: 'jwt' });
  await expect(ann.get('users/ann/a')).rejects.toMatchObject(DENIED);
  expect(await store.admin.call('UserDelete', { username: 'ann' })).toMatchObject({
    warnings: [expect.stringContaining('can now log in')],
  });
  expect(await ann.get('users/ann/a')).toBeDefined();
});

test('a mapping applies only to tokens with its claims, and a refusal names the claim', async () => {
  const jwtGroupRoles = [
    { ...EVERYBODY, claims: { 'app.provider': ['password', 'google.com'], email: 'a@b' } },
    { ...EVERYBODY, roles: ['visitor'], claims: { 'app.provider': 'anonymous' } },
  ];
  store = await new PeopleHarness().start({ jwtGroupRoles }, linkedThreads(1));
  const rolesOf = async (claims: object) =>
    (await (await person('ann', claims)).call('WhoAmI', {})).roles;
  const member = { app: { provider: 'password' }, email: 'a@b' };
  expect(await rolesOf(member)).toEqual(['member']);
  expect(await rolesOf({ app: { provider: 'anonymous' } })).toEqual(['visitor']);
  await expect(rolesOf({})).rejects.toThrow('app.provider is missing');
  await expect(rolesOf({ ...member, email: 'c@d' })).rejects.toThrow('email has no accepted value');
  await expect(rolesOf({ ...member, email_verified: false })).rejects.toThrow('not verified');
});

describe.each([
  [{ is_anonymous: true }, 'is_anonymous', 'true', { is_anonymous: false }],
  [
    { firebase: { sign_in_provider: 'anonymous' } },
    'firebase.sign_in_provider',
    'anonymous',
    { firebase: { sign_in_provider: 'password' } },
  ],
  [{ sts: 'pending' }, 'sts', 'pending', { sts: 'active' }],
])('a token with %j', (provisional, claim, value, complete) => {
  const rolesOf = async (claims: object) =>
    (await (await person('ann', claims)).call('WhoAmI', {})).roles;

  test('is refused with the remedy, also for a user of the store', async () => {
    const refusal = {
      code: 'UNAUTHENTICATED',
      message: expect.stringContaining(`claims: { ${claim}: ${value} }`),
    };
    await start({
      jwtGroupRoles: [EVERYBODY, { ...EVERYBODY, claims: { [claim]: { not: 'other' } } }],
    });
    await expect(rolesOf(provisional)).rejects.toMatchObject(refusal);
    expect(await rolesOf(complete)).toEqual(['member']);
    await store.admin.call('UserSet', { username: 'ann', auth_method: 'jwt', roles: ['visitor'] });
    await expect(rolesOf(provisional)).rejects.toMatchObject({
      code: 'UNAUTHENTICATED',
      message: expect.stringContaining(claim),
    });
    expect(await rolesOf(complete)).toEqual(['visitor']);
  });

  test('gets only the mappings that ask for it', async () => {
    await start({
      jwtGroupRoles: [EVERYBODY, { ...EVERYBODY, roles: ['visitor'], claims: { [claim]: value } }],
    });
    expect(await rolesOf(provisional)).toEqual(['visitor']);
  });
});

test('a mapping that excludes a value applies without the claim, unless the token only refers to it', async () => {
  await start({ jwtGroupRoles: [{ ...EVERYBODY, claims: { sts: { not: 'banned' } } }] });
  const put = async (claims: object) => (await person('ann', claims)).put('users/ann/a', 1);
  await put({});
  await put({ sts: 'active' });
  await expect(put({ sts: 'banned' })).rejects.toThrow('sts has an excluded value');
  await expect(put({ _claim_names: { sts: 'src1' } })).rejects.toThrow('sts is only a reference');
});

test('an excluded value cannot hide behind an outer part of its path', async () => {
  await start({ jwtGroupRoles: [{ ...EVERYBODY, claims: { 'o.rol': { not: 'banned' } } }] });
  const put = async (claims: object) => (await person('ann', claims)).put('users/ann/a', 1);
  await put({});
  await put({ o: {} });
  await expect(put({ _claim_names: { o: 'src1' } })).rejects.toThrow('o.rol is only a reference');
  await expect(put({ o: [{ rol: 'banned' }] })).rejects.toThrow('o is not an object');
  await expect(put({ o: '{"rol":"banned"}' })).rejects.toThrow('o is not an object');
});

test('a refusal names the claim of the groups if the token lacks it', async () => {
  await start({ jwtGroupRoles: [{ ...EVERYBODY, group: 'dev' }] });
  await expect((await person('ann')).get('a')).rejects.toThrow('has no claim groups.');
  const overage = await person('ann', { _claim_names: { groups: 'src1' } });
  await expect(overage.get('a')).rejects.toThrow('a reference in _claim_names');
});

test('an empty authorization is that of a guest, in each protocol', async () => {
  await start();
  await store.admin.put('public/a', 'v');
  const headers = { authorization: '' };
  for (const edge of ['hot', 'node'] as const) {
    const statusOf = async (key: string) =>
      (await store.gateway.request(`/api/v1/keys/${key}`, { headers }, edge)).status;
    expect([await statusOf('public/a'), await statusOf('users/ann/a')]).toEqual([200, 403]);
  }
  const query = '{ whoami { guest } }';
  const asGuest = { data: { whoami: { guest: true } } };
  expect(await ask(store.gateway, query, {}, { headers })).toMatchObject(asGuest);
  const socket = createClient({ url: `ws://${store.address}/graphql`, connectionParams: headers });
  const results = socket.iterate({
    query: 'subscription { watch(prefix: "public/") { revision } }',
  });
  expect((await results.next()).value).toHaveProperty('data.watch.revision');
  await results.return?.();
  await socket.dispose();
  const metadata = new Metadata();
  metadata.set('authorization', '');
  const grpc = new GrpcTestClient(store.gateway.gateway.grpcPort);
  expect(await grpc.call('WhoAmI', {}, { metadata }).finally(() => grpc.close())).toMatchObject({
    guest: true,
  });
});

test('wrong, incomplete and expired credentials do not fall back to guest access', async () => {
  await start();
  const wrong = ['Bearer', 'Bearer x', `Basic ${btoa('(guest):x')}`].map((authorization) => ({
    authorization,
  }));
  for (const headers of [...wrong, await loginOf('ann', { exp: 1 }), await loginOf('')]) {
    for (const edge of ['hot', 'node'] as const) {
      expect((await store.gateway.request('/api/v1/keys/public/a', { headers }, edge)).status).toBe(
        401,
      );
    }
  }
  expect((await store.gateway.request('/readyz?verbose')).status).toBe(403);
  await expect(store.as({}).namespace('new').put('public/a', 'v')).rejects.toMatchObject(DENIED);
});

test.each(['hot', 'node'] as const)(
  'no cache may keep a value that was read with credentials (%s edge)',
  async (edge) => {
    await start();
    const { revision } = await store.admin.put('public/a', 'v');
    await store.setRole('member', 'kvstore:read:public/*');
    const login = await loginOf('ann');
    const cachingOf = async (headers: Login) =>
      (await store.gateway.request('/api/v1/keys/public/a', { headers }, edge)).headers[
        'cache-control'
      ];
    const forms: Login[] = [
      {},
      { accept: 'application/vnd.kvstore.entry+json' },
      { 'if-none-match': `"${revision}"` },
    ];
    for (const form of forms) {
      expect(await cachingOf({ ...form, ...login })).toBe('no-store');
      expect(await cachingOf(form)).toBe('no-cache');
    }
  },
);

test('the permission to read one key is enough to follow it', async () => {
  await start();
  await store.setRole('member', 'kvstore:read:profiles/${sub}');
  await store.admin.put('profiles/ann', 'v');
  await using ann = await person('ann');
  const { value } = await ann.watch({ key: 'profiles/ann' }, { current: true }).next();
  expect(value).toMatchObject({ type: 'put', key: 'profiles/ann', value: 'v' });
  await expect(ann.watch({ key: 'profiles/bob' }).ready).rejects.toMatchObject(DENIED);
});

test('only its owner can use a lease', async () => {
  await start();
  const [ann, bob] = [await person('ann'), await person('bob')];
  const { lease = 0 } = await ann.call('LeaseGrant', { ttl_seconds: 600 });
  const uses = (kv: KvClient, key: string) => [
    () => kv.call('LockAcquire', { name: key, lease }),
    () => kv.put(key, 'v', { lease }),
    () => kv.put(key, new Uint8Array(2 ** 21), { lease }),
    () => kv.call('Transaction', { success: [{ type: 'put', key, value: 'v', lease }] }),
    () => kv.call('LeaseGet', { lease }),
    () => kv.call('LeaseKeepAlive', { lease }),
    () => kv.call('LeaseRevoke', { lease }),
  ];
  for (const use of uses(bob, 'users/bob/a'))
    await expect(use()).rejects.toMatchObject({ code: 'LEASE_NOT_FOUND' });
  for (const use of uses(store.as({}), 'public/a'))
    await expect(use()).rejects.toMatchObject(DENIED);
  const renewal = `/api/v1/watch/users/bob/?lease=${lease}`;
  const refused = await store.gateway.request(renewal, { headers: await loginOf('bob') });
  expect(refused.json()).toMatchObject({ code: 'LEASE_NOT_FOUND' });
  for (const use of uses(ann, 'users/ann/a')) await use();
});

test('a pipelined write does not overtake one whose lease is being checked', async () => {
  await start();
  const login = await loginOf('ann');
  const ann = store.as(login);
  const { lease } = await ann.call('LeaseGrant', { ttl_seconds: 600 });
  const key = 'users/ann/a';
  const head = `HTTP/1.1\r\nhost: test\r\nauthorization: ${login['authorization']}\r\n`;
  await store.gateway.exchange(
    `PUT /api/v1/keys/${key}?lease=${lease} ${head}content-length: 1\r\n\r\n1` +
      `PUT /api/v1/keys/${key} ${head}content-length: 1\r\n\r\n2` +
      `GET /livez ${head}connection: close\r\n\r\n`,
  );
  expect(await ann.call('Get', { key })).toMatchObject({ value: '2', version: 2 });
});

test('the idempotency key of a guest matches only a retry of the same write', async () => {
  await start();
  const guest = store.as({});
  const once = { idempotencyKey: randomUUID() };
  for (const value of ['mine', 'yours', new Uint8Array(2 ** 21)]) {
    const { revision } = await guest.put('public/a', value, once);
    expect(await guest.put('public/a', value, once)).toMatchObject({ revision });
  }
  expect(await guest.get('public/a')).toMatchObject({ version: 3 });
  const idempotency_key = '1';
  for (const write of [
    () => guest.put('public/a', 'v', { idempotencyKey: idempotency_key }),
    () => guest.call('BatchPut', { entries: [{ key: 'public/a', value: 'v' }], idempotency_key }),
    () => guest.call('BatchDelete', { keys: ['public/a'], idempotency_key }),
    () => guest.call('DeleteRange', { prefix: 'public/', idempotency_key }),
  ]) {
    await expect(write()).rejects.toThrow('at least 20 characters');
  }
});

test('a full quota does not reveal how much others have stored', async () => {
  await start();
  await store.admin.put('users/bob/a', 'v');
  await store.admin.call('QuotaSet', { namespace: 'default', keys: 1 });
  await expect((await person('ann')).put('users/ann/a', 'v')).rejects.toThrow(
    'Nothing was changed: the write would exceed the quota of the namespace.',
  );
});

test.each([
  ['namespace', () => store.admin.call('QuotaSet', { namespace: 'default', bytes: 1 })],
  [
    'folder',
    () => store.admin.call('FolderQuotaSet', { namespace: 'default', prefix: 'chat/', bytes: 1 }),
  ],
])('a full %s tells only those who may delete keys to do so', async (_, setQuota) => {
  await start();
  await store.setRole('member', 'kvstore:create:chat/*', 'kvstore:write:chat/drafts/*');
  await setQuota();
  const ann = await person('ann');
  const key = 'chat/lobby/a';
  const creations = [
    () => ann.put(key, 'text'),
    () => ann.put(key, 'x'.repeat(400_000)),
    () => ann.put(key, 'text', { ifRevision: 0 }),
    () => ann.atomic().set(key, 'text').commit(),
    () => ann.series(key).append([{ value: 1 }]),
  ];
  for (const create of creations) {
    await expect(create()).rejects.toMatchObject({
      code: 'QUOTA_EXCEEDED',
      message: expect.stringMatching(/^[^.]*\. Ask an administrator to make room/) as string,
    });
  }
  await expect(ann.put('chat/drafts/a', 'text')).rejects.toThrow('Delete keys');
});

test('a person who fills its folder leaves room for others, and a refusal has no usage', async () => {
  await start();
  const quota = { namespace: 'default', prefix: 'users/' };
  await store.admin.call('FolderQuotaSet', { ...quota, bytes: 500_000 });
  const [ann, bob] = [await person('ann'), await person('bob')];
  const large = 'x'.repeat(400_000);
  await ann.put('users/ann/a', large);
  await ann.put('users/ann/a', large);
  const refusal = {
    code: 'QUOTA_EXCEEDED',
    message: expect.stringContaining(
      'Nothing was changed: the write would exceed the quota of 500000 bytes for each folder below users/. Delete',
    ) as string,
  };
  await expect(ann.put('users/ann/b', large)).rejects.toMatchObject(refusal);
  await expect(ann.put('users/ann/b', 'x'.repeat(100_000))).rejects.toMatchObject(refusal);
  await bob.put('users/bob/a', large);

  const usage = () => bob.call('FolderQuotaGet', { ...quota, folder: 'ann' });
  await expect(usage()).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  await store.setRole('member', 'cluster:read', 'kvstore:*:users/${sub}/*');
  await expect(usage()).rejects.toThrow('kvstore:list');
});

test('whoami and a refusal say that a claim is stored as literal text', async () => {
  await start();
  await store.setRole('member', 'kvstore:*:users/$${sub}/*', 'kvstore:*:orgs/${org}/*');
  const ann = await person('ann');
  const warning = 'In the role member, "kvstore:*:users/${sub}/*" is literal text.';
  expect((await ann.call('WhoAmI', {})).warnings).toContainEqual(expect.stringContaining(warning));
  await expect(ann.get('users/ann/a')).rejects.toThrow(warning);
});

test('startup warns if the roles for guests and groups do not exist', async () => {
  await start({ guestRoles: ['typo'], jwtGroupRoles: [{ ...EVERYBODY, roles: ['typo'] }] });
  await eventually('there is a warning', () => store.gateway.logged.length > 0);
  expect(store.gateway.logged).toEqual([
    expect.stringMatching(/typo\W+ of guest.roles do not exist/),
    expect.stringMatching(/typo\W+ of jwt.group_roles do not exist/),
  ]);
  await expect(store.as({}).get('a')).rejects.toThrow('The role typo does not exist.');
});

test('the permissions in the manual let a person list each of its folders', async () => {
  await start();
  const page = readFileSync(
    join(import.meta.dirname, '../../../../docs/reference/people.md'),
    'utf8',
  );
  await store.setRole('member', ...new Set(page.match(/(?<=')kvstore:[^']+/g)));
  const headers = await loginOf('ann', { org_id: 1 });
  for (const prefix of ['users/ann/', 'orgs/1/', 'public/']) {
    expect((await store.gateway.request(`/api/v1/keys?prefix=${prefix}`, { headers })).status).toBe(
      200,
    );
  }
});
