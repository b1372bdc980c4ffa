/** Runs keyv's own test suite against the keyv adapter, for the keyv versions in use. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite';
import { KvClient } from '@kvstore/client';
import { KeyvKvStore } from '@kvstore/client/keyv';
import { eventually } from '@kvstore/testing';
import { createCache } from 'cache-manager';
import { Keyv as Keyv6 } from 'keyv';
import { Keyv as Keyv5 } from 'keyv5';
import { storeForTests } from '../support/store.ts';

const node = storeForTests('npm start');

/**
 * This test of keyv is skipped, because it gives one store object to two namespaces, which is
 * refused. A test below has a store for each.
 */
const SHARES_A_STORE = "iterator() doesn't yield values from other namespaces";

/**
 * A Vitest-style runner for keyv's suite, which skips the test `name`. The suite is for keyv 5, and
 * keyv 6 behaves differently in that test.
 */
const runnerWithout = (name: string) => ({
  beforeEach,
  afterEach,
  it: (each: string, run: (context: object) => unknown) =>
    each === name || each === SHARES_A_STORE || it(each, async () => run({ expect })),
});
const store = () => new KeyvKvStore(node.rest, { timeout: '1m' });

interface Keyv {
  set(key: string, value: unknown, ttl?: number): Promise<boolean>;
  setMany(entries: { key: string; value: unknown; ttl?: number }[]): Promise<boolean[]>;
  getMany(keys: string[]): Promise<unknown[]>;
  has(key: string): Promise<boolean>;
  clear(): Promise<void>;
  on(event: string, listener: (error: unknown) => void): unknown;
  get(key: string): Promise<unknown>;
  iterator?: (argument?: unknown) => AsyncIterable<[string, unknown]>;
}
type KeyvClass = new (options: { store: object; namespace?: string }) => Keyv;

test('disconnect waits for a write that was not awaited', async () => {
  const cache = store();
  const writing = cache.set('late', 1);
  await cache.disconnect();
  expect(await Promise.race([writing, nextTurn('pending')])).toBe(true);
});

async function keysOf(keyv: Keyv): Promise<string[]> {
  const keys: string[] = [];
  for await (const [key] of keyv.iterator?.() ?? []) keys.push(key);
  return keys;
}

describe.each([
  ['keyv 5', Keyv5 as unknown as KeyvClass, ''],
  [
    'keyv 6',
    Keyv6 as unknown as KeyvClass,
    '.deleteMany([keys]) with nonexistent keys resolves to false',
  ],
])('%s', (_name, Keyv, answersOtherwise) => {
  const runner = runnerWithout(answersOtherwise);
  keyvTestSuite(runner as never, Keyv as never, store);
  keyvIteratorTests(runner as never, Keyv as never, store);

  test('a namespace has its own keys, whatever its name', async () => {
    const names = ['app', 'app:eu', 'app%3Aeu', ''];
    const all = names.map((namespace) => new Keyv({ store: store(), namespace }));
    for (const [i, keyv] of all.entries()) await keyv.set(`eu:${i}`, i);
    for (const [i, keyv] of all.entries()) {
      if (names[i] !== '') expect(await keysOf(keyv)).toEqual([`eu:${i}`]);
    }
    await all[0]?.clear();
    expect(await all[1]?.get('eu:1')).toBe(1);
    await all[3]?.clear();
    expect(await new KvClient(node.rest).namespace('keyv').count()).toBe(0);
  });

  test('a second namespace on one store object is refused, and the first one stays', async () => {
    const shared = store();
    const a = new Keyv({ store: shared, namespace: 'a' });
    await a.set('k', 'of a');
    expect(() => new Keyv({ store: shared, namespace: 'b' })).toThrow('create another one for "b"');
    expect(await a.get('k')).toBe('of a');
    expect(await new Keyv({ store: shared, namespace: 'a' }).get('k')).toBe('of a');
    const plain = store();
    expect(await new Keyv({ store: plain }).get('k')).toBeUndefined();
    expect(() => new Keyv({ store: plain, namespace: 'a' })).toThrow('is in use');
    const renamed = Object.assign(new Keyv({ store: store(), namespace: 'b' }), { namespace: 'a' });
    expect(await renamed.get('k')).toBe('of a');
  });

  test('many keys share one request', async () => {
    let requests = 0;
    const counting: typeof fetch = (...asked) => {
      requests++;
      return fetch(...asked);
    };
    const client = new KvClient(node.rest, { fetch: counting, timeout: '1m' });
    const keyv = new Keyv({ store: new KeyvKvStore(client) });
    const entries = Array.from({ length: 100 }, (_, i) => ({
      key: `k${i}`,
      value: i,
      ttl: 60_000,
    }));
    expect(await keyv.setMany(entries)).toEqual(entries.map(() => true));
    expect(await keyv.getMany(entries.map(({ key }) => key))).toEqual([...entries.keys()]);
    expect(requests).toBe(2);
  });

  test('an expired entry is removed from the store', async () => {
    const keyv = new Keyv({ store: store(), namespace: 'ends' });
    await keyv.set('short', 1, 50);
    await keyv.set('long', 1, 60_000);
    await eventually('it ends', async () => !(await keyv.has('short')));
    const kv = new KvClient(node.rest).namespace('keyv');
    expect(await kv.count('ends:')).toBe(1);
    const endsIn = Number((await kv.get('ends:long'))?.expiresAt) - Date.now();
    expect(endsIn).toBeGreaterThan(50_000);
    expect(endsIn).toBeLessThan(62_000);
  });

  test('a store that does not answer is reported', async () => {
    const gone = new KvClient('127.0.0.1:9', {
      retry: false,
      fetch: () => Promise.reject(new Error('gone')),
    });
    const keyv = new Keyv({ store: new KeyvKvStore(gone) });
    const errors: unknown[] = [];
    keyv.on('error', (error) => errors.push(error));
    expect(await keyv.get('a')).toBeUndefined();
    expect(await keyv.set('a', 1)).toBe(false);
    expect(errors).toHaveLength(2);
  });
});

test('keyv 5 without its key prefix is refused, unless it has no namespace', async () => {
  const onError = jest.fn();
  const named = new Keyv5({ store: store(), namespace: 'one', useKeyPrefix: false });
  named.on('error', onError);
  expect(await named.set('bare', 1)).toBe(false);
  expect(String(onError.mock.calls[0])).toContain('namespace: undefined');
  const keyv = new Keyv5({ store: store(), namespace: undefined as never, useKeyPrefix: false });
  await keyv.set('bare', 1);
  expect(await keyv.get('bare')).toBe(1);
  expect(await new KvClient(node.rest).namespace('keyv').delete('bare')).toBe(true);
});

test('cache-manager keeps its values in the store', async () => {
  const cache = createCache({ stores: [new Keyv6({ store: store(), namespace: 'cache' })] });
  const compute = jest.fn(() => Promise.resolve({ sum: 3 }));
  expect(await cache.wrap('sum', compute, 60_000)).toEqual({ sum: 3 });
  expect(await cache.wrap('sum', compute, 60_000)).toEqual({ sum: 3 });
  expect(compute).toHaveBeenCalledTimes(1);
  await cache.mset([
    { key: 'a', value: 1 },
    { key: 'b', value: 2 },
  ]);
  expect(await cache.mget(['a', 'b', 'c'])).toEqual([1, 2, undefined]);
  await cache.clear();
  expect(await cache.get('sum')).toBeUndefined();
});
