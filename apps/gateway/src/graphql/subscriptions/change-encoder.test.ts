/** Subscribers share the execution of a change, and nothing else. */
import 'reflect-metadata';
import type { KvClient } from '@kvstore/client';
import { createClient as sseClient } from 'graphql-sse';
import { createClient as socketClient } from 'graphql-ws';
import { storeRules, usersOf } from '../../../test-support/access-rules.ts';
import { gatewayForAllTests, problemOf } from '../../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../../test-support/user-authenticator.ts';
import { ValueRoom } from '../value-room.ts';

const gateway = gatewayForAllTests(userAuthenticator);
const ends: (() => unknown)[] = [];
let admin: KvClient;

const headersOf = (user: string) => ({ authorization: `Basic ${btoa(`${user}:pw`)}` });

beforeAll(async () => {
  const roles = ['admin', 'guest'].map((name) => ({
    name,
    permissions: ['kvstore:*', 'cluster:*'],
  }));
  await storeRules(gateway, { roles, users: usersOf(roles) });
  admin = gateway.connect({ headers: headersOf('admin') });
});
afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

/** Resolves once the subscription is open, with a function that returns the next result. */
async function subscribe(scheme: 'ws' | 'http', query: string, variables = {}, user = 'admin') {
  const url = `${scheme}://${gateway.address}/graphql`;
  const headers = headersOf(user);
  const results =
    scheme === 'ws'
      ? socketClient({ url, connectionParams: headers }).iterate({ query, variables })
      : sseClient({ url, headers }).iterate({ query, variables });
  ends.push(() => results.return?.());
  await results.next();
  return (): Promise<unknown> =>
    results.next().then(
      ({ value }): unknown => value,
      (errors: unknown) => ({ errors }),
    );
}

const TEXTS = 'subscription { watch(prefix: "") { events { text } } }';
const resultOf = (...events: object[]) => ({ data: { watch: { events } } });

test('a change is executed once for all documents and transports that select the same fields', async () => {
  const all = await Promise.all([
    subscribe('ws', TEXTS),
    subscribe('http', TEXTS),
    subscribe('ws', 'subscription Named { watch { events { ... { text } } } }', {}, 'guest'),
  ]);
  const resolved = jest.spyOn(ValueRoom.prototype, 'countValue');
  ends.push(() => resolved.mockRestore());
  await admin.put('a', 'once');
  for (const next of all) expect(await next()).toEqual(resultOf({ text: 'once' }));
  expect(resolved).toHaveBeenCalledTimes(1);
});

test('aliases, arguments, conditions and previous entries are not mixed up', async () => {
  await admin.put('b', 'old');
  const query = `subscription ($at: String = "/x", $key: Boolean = false, $previous: Boolean) {
    watch(previous: $previous) { events { json(pointer: $at) key @include(if: $key) previous { text } } }
  }`;
  const cases = [
    [await subscribe('ws', query), { json: 1, previous: null }],
    [await subscribe('ws', query, { at: '/y' }), { json: 2, previous: null }],
    [await subscribe('ws', query, { key: true }), { json: 1, key: 'b', previous: null }],
    [await subscribe('ws', query, { previous: true }), { json: 1, previous: { text: 'old' } }],
    [await subscribe('ws', TEXTS), { text: '{"x":1,"y":2}' }],
    [await subscribe('ws', TEXTS.replace('text', 'text: key')), { text: 'b' }],
  ] as const;
  await admin.put('b', { x: 1, y: 2 });
  for (const [next, event] of cases) expect(await next()).toEqual(resultOf(event));
});

test('an error names the location in the document of its own subscriber', async () => {
  const query = TEXTS.replace('text', 'json(pointer: "no slash")');
  const all = [await subscribe('ws', query), await subscribe('ws', `\n${query}`)];
  await admin.put('c', {});
  for (const [at, next] of all.entries()) {
    expect(await next()).toMatchObject({ errors: [{ locations: [{ line: at + 1 }] }] });
  }
});

test('a change that takes several turns to execute is not overtaken', async () => {
  const aliases = Array.from({ length: 90 }, (_, at) => `k${at}: key`).join(' ');
  const next = await subscribe('ws', TEXTS.replace('text', `key ${aliases}`));
  const keys = Array.from({ length: 400 }, (_, at) => ({ key: `many/${1_000 + at}` }));
  const transaction = admin.atomic();
  for (const { key } of keys) transaction.put(key, '');
  await transaction.commit();
  await admin.put('later', '');
  expect([await next(), await next()]).toMatchObject([
    resultOf(...keys),
    resultOf({ key: 'later' }),
  ]);
});

test('a revoked subscriber gets nothing more from an execution that continues for others', async () => {
  const revoked = [
    await subscribe('ws', TEXTS, {}, 'guest'),
    await subscribe('http', TEXTS, {}, 'guest'),
  ];
  const allowed = await subscribe('ws', TEXTS);
  await admin.put('d', 'public');
  for (const next of [allowed, ...revoked])
    expect(await next()).toEqual(resultOf({ text: 'public' }));
  await admin.call('RoleSet', { role: 'guest', permissions: ['cluster:read'] });
  await admin.put('d', 'secret');
  expect(await allowed()).toEqual(resultOf({ text: 'secret' }));
  for (const next of revoked) {
    expect(await next()).toMatchObject({ errors: [{ extensions: { code: 'PERMISSION_DENIED' } }] });
    expect(await next()).toBeUndefined();
  }
});

test.each(['hot', 'node'] as const)(
  'the %s edge runs no document without credentials',
  async (edge) => {
    const answer = await gateway.request('/graphql?query=%7B__typename%7D', {}, edge);
    expect(problemOf(answer)).toMatchObject({ code: 'UNAUTHENTICATED' });
    expect(answer.headers['www-authenticate']).toBeDefined();
  },
);
