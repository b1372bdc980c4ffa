/** Tests who may revoke, keep alive and read a lease, through a complete gateway. */
import 'reflect-metadata';
import type { KvClient } from '@kvstore/client';
import { codeOf } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const password = 'correct horse battery';
const PERMISSIONS = {
  admin: ['kvstore:*', 'cluster:*'],
  keeper: ['cluster:access'],
  writer: ['kvstore:write'],
  pay: ['kvstore:*:pay/*'],
  shop: ['kvstore:*:shop/*'],
  reader: ['kvstore:read'],
};
type User = keyof typeof PERMISSIONS;

const gateway = new GatewayHarness();
const as = (username?: User): KvClient =>
  gateway.connect({ retry: false, ...(username && { user: { username, password } }) });

/** Leases that were granted before the store had users. */
const ownerless: number[] = [];

beforeAll(async () => {
  await gateway.start({}, [], userAuthenticator(gateway, { password: async () => true }));
  ownerless.push(await grant(undefined), await grant(undefined));
  for (const [role, permissions] of Object.entries(PERMISSIONS)) {
    const admin = as(role === 'admin' ? undefined : 'admin');
    await admin.call('RoleSet', { role, permissions });
    await admin.call('UserSet', { username: role, roles: [role], password });
  }
});
afterAll(() => gateway.close());

async function grant(owner: User | undefined, writers: readonly User[] = []): Promise<number> {
  const { lease = 0 } = await as(owner).call('LeaseGrant', { ttl_seconds: 600 });
  for (const user of writers) await as(user).call('Put', { key: `${user}/a`, value: 'v', lease });
  return lease;
}

const DENIED = 'PERMISSION_DENIED';

test.each<[User, User[], string, string]>([
  ['pay', [], 'OK', 'OK'],
  ['pay', ['pay', 'shop'], 'OK', 'OK'],
  ['admin', [], 'OK', 'OK'],
  ['keeper', ['pay', 'shop'], DENIED, 'OK'],
  ['shop', [], DENIED, DENIED],
  ['shop', ['pay'], DENIED, DENIED],
  ['shop', ['pay', 'shop'], DENIED, DENIED],
  ['shop', ['shop'], 'OK', 'OK'],
  ['writer', [], 'OK', DENIED],
  ['writer', ['pay', 'shop'], 'OK', 'OK'],
  ['reader', [], DENIED, DENIED],
])(
  '%s on a lease of pay with keys of %j: keep-alive is %s, revoke is %s',
  async (user, writers, kept, revoked) => {
    const lease = await grant('pay', writers);
    expect(await codeOf(as(user).call('LeaseKeepAlive', { lease }))).toBe(kept);
    expect(await codeOf(as(user).call('LeaseRevoke', { lease }))).toBe(revoked);
    const left = await codeOf(as('admin').call('LeaseGet', { lease }));
    expect(left).toBe(revoked === 'OK' ? 'LEASE_NOT_FOUND' : 'OK');
  },
);

test('another user can neither extend nor release a lock through its lease', async () => {
  const lease = await grant('pay');
  await as('pay').call('LockAcquire', { name: 'pay/lock', lease });
  await as('shop').call('LockAcquire', { name: 'shop/lock', lease });
  expect(await as('shop').call('LeaseGet', { lease })).toMatchObject({ keys: ['shop/lock'] });
  expect(await codeOf(as('shop').call('LeaseKeepAlive', { lease }))).toBe(DENIED);
  expect(await codeOf(as('shop').call('LeaseRevoke', { lease }))).toBe(DENIED);
  expect(await codeOf(as('shop').call('LockRelease', { name: 'pay/lock', lease }))).toBe(DENIED);
  expect(await as('pay').call('LeaseRevoke', { lease })).toMatchObject({ deleted: 2 });
});

test('a lease without an owner is kept alive by any writer, and revoked by a writer of all its keys', async () => {
  const [empty = 0, shared = 0] = ownerless;
  await as('pay').call('Put', { key: 'pay/old', value: 'v', lease: shared });
  expect(await codeOf(as('shop').call('LeaseKeepAlive', { lease: shared }))).toBe('OK');
  expect(await codeOf(as('shop').call('LeaseRevoke', { lease: shared }))).toBe(DENIED);
  expect(await codeOf(as('pay').call('LeaseRevoke', { lease: shared }))).toBe('OK');
  expect(await codeOf(as('reader').call('LeaseRevoke', { lease: empty }))).toBe(DENIED);
  expect(await codeOf(as('shop').call('LeaseRevoke', { lease: empty }))).toBe('OK');
});

test('a repeated revocation is answered as the first one was', async () => {
  const request = { lease: await grant('pay', ['pay']), idempotency_key: 'once' };
  const first = await as('pay').call('LeaseRevoke', request);
  expect(await as('pay').call('LeaseRevoke', request)).toEqual(first);
});

test('an owner that has lost its roles can still revoke its lease', async () => {
  const lease = await grant('pay', ['pay']);
  await as('admin').call('UserSet', { username: 'pay', roles: [] });
  expect(await codeOf(as('pay').call('LeaseKeepAlive', { lease }))).toBe(DENIED);
  expect(await codeOf(as('pay').call('LeaseRevoke', { lease }))).toBe('OK');
  await as('admin').call('UserSet', { username: 'pay', roles: ['pay'] });
});
