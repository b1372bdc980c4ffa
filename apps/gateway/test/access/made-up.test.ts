/** A client cannot reach the keys of other users by forging request values. */
import 'reflect-metadata';
import type { KvClient } from '@kvstore/client';
import { encodeCursor } from '@kvstore/service';
import { ByteWriter } from '@kvstore/std';
import { codeOf } from '@kvstore/testing';
import { storeRules, usersOf } from '../../test-support/access-rules.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const gateway = gatewayForAllTests(userAuthenticator);
const as = (username: string): KvClient =>
  gateway.connect({ retry: false, user: { username, password: 'pw' } });

beforeAll(async () => {
  const roles = [
    { name: 'ann', permissions: ['kvstore:*', 'cluster:*'] },
    { name: 'bob', permissions: ['kvstore:*:b/*'] },
  ];
  await storeRules(gateway, { roles, users: usersOf(roles) });
  for (const key of ['a/1', 'b/1', 'c/1']) await as('ann').put(key, 'v');
});

test.each([
  [false, 'a/'],
  [true, 'd/'],
])('a cursor beyond the range of its listing (reverse: %s)', async (reverse, key) => {
  const position = new ByteWriter(32).u64(0).u64(0).bytes16(Buffer.from(key)).finish();
  const cursor = encodeCursor(['list', 'default', 'b/', '', '', '', reverse, 0], position);
  const { entries } = await as('bob').call('List', { prefix: 'b/', reverse, cursor });
  expect(entries).toMatchObject([{ key: 'b/1' }]);
});

test.each([
  { prefix: 'b/', start: 'c/' },
  { prefix: 'b/', end: 'a/' },
  { start: 'b/9', end: 'b/1' },
])('bounds that exclude each other: %j', async (range) => {
  const { entries = [] } = await as('bob').call('List', range);
  expect(entries).toEqual([]);
  const { count = 0 } = await as('bob').call('List', { ...range, count_only: true });
  expect(count).toBe(0);
});

test('an idempotency key of another user', async () => {
  const put = { key: 'b/once', value: 'v', idempotency_key: 'once' };
  const first = await as('ann').call('Put', put);
  const second = await as('bob').call('Put', put);
  expect([first.version, second.version]).toEqual([1, 2]);
  expect(await codeOf(as('bob').call('Put', { ...put, key: 'a/once' }))).toBe('PERMISSION_DENIED');
});
