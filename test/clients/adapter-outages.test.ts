/** While the store is down, the adapters that serve web requests answer within two seconds. */
import 'reflect-metadata';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type Fetch, KvClient, type KvClientOptions } from '@kvstore/client';
import { KeyvKvStore } from '@kvstore/client/keyv';
import { KvThrottlerStorage } from '@kvstore/client/nest';
import { sessionStore } from '@kvstore/client/sessions';
import { createCache } from 'cache-manager';
import { Keyv } from 'keyv';

const hanging: Fetch = (_url, request) =>
  new Promise((_, reject) => request?.signal?.addEventListener('abort', reject));
const clientOf = (options?: KvClientOptions) =>
  new KvClient('store.invalid', { fetch: hanging, ...options });
const session = { cookie: {} };

type Call = (kv: KvClient, options?: { timeout: '3s' }) => () => Promise<unknown>;

const hit: Call = (kv, options) => {
  const storage = new KvThrottlerStorage(kv, options);
  return () => storage.increment('ada', 1_000, 1, 0, 'default');
};
/** The name, the time that the call may take, and the call. A request may make two of those with one second. */
const CALLS: [string, number, Call][] = [
  ['throttler', 2_000, hit],
  ['session get', 2_000, (kv, options) => () => promisify(sessionStore(kv, options).get)('s')],
  [
    'session destroy',
    2_000,
    (kv, options) => () => promisify(sessionStore(kv, options).destroy)('s'),
  ],
  [
    'session list',
    2_000,
    (kv, options) => () => sessionStore(kv, { ...options, userOf: String }).list('ada'),
  ],
  [
    'session set',
    1_000,
    (kv, options) => () => promisify(sessionStore(kv, options).set)('s', session),
  ],
  ['cache get', 1_000, (kv, options) => () => new KeyvKvStore(kv, options).get('k')],
  ['cache set', 1_000, (kv, options) => () => new KeyvKvStore(kv, options).set('k', 1)],
];

/** Timers fire in their order, so a busy machine does not change the result. */
function failsWithin(ms: number, call: Promise<unknown>): Promise<boolean> {
  const failed = call.then(
    () => false,
    () => true,
  );
  return Promise.race([failed, delay(ms, false)]);
}

test('a call fails in time, also if it waits behind another one', async () => {
  const outcomes = CALLS.map(async ([name, ms, prepare]) => {
    const call = prepare(clientOf());
    const first = failsWithin(ms, call());
    await delay(1);
    return [name, ...(await Promise.all([first, failsWithin(ms, call())]))];
  });
  expect(await Promise.all(outcomes)).toEqual(CALLS.map(([name]) => [name, true, true]));
});

test('a timeout of the adapter or of its client wins', async () => {
  const calls = CALLS.flatMap(([, , prepare]) => [
    prepare(clientOf(), { timeout: '3s' })(),
    prepare(clientOf({ timeout: '3s' }))(),
  ]);
  expect(await Promise.all(calls.map((call) => failsWithin(2_000, call)))).not.toContain(true);
  await Promise.allSettled(calls);
});

test('cache-manager falls back on its loader', async () => {
  const cache = createCache({ stores: [new Keyv({ store: new KeyvKvStore(clientOf()) })] });
  expect(await cache.wrap('k', () => 'loaded')).toBe('loaded');
});
