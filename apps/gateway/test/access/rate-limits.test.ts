/** Rate limits admit or refuse a request as a whole, and never keep an administrator from changing them. */
import 'reflect-metadata';
import { once } from 'node:events';
import { KvClient } from '@kvstore/client';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';

const LIMITED = { code: 'RATE_LIMITED' };
const LARGE = 'v'.repeat(600_000);
/** Two such values do not fit in one response from the store. */
const PAGE = 'v'.repeat(200_000);
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f'];
const ALL = { key: btoa('a'), range_end: btoa('g') };
const namespace = 'etcd';

const { now } = performance;
let nowMs: number;
let etcd: EtcdHarness;
let kv: KvClient;

beforeEach(async () => {
  etcd = await EtcdHarness.start();
  const options = { namespace, retry: false, timeout: '60s' } as const;
  kv = new KvClient(etcd.harness.address, options);
  for (const key of KEYS) await etcd.post('kv/put', { key: btoa(key), value: btoa(PAGE) });
  nowMs = Math.ceil(performance.now());
  performance.now = () => nowMs;
});
afterEach(async () => {
  performance.now = now;
  await etcd.close();
});

const limit = (rates: object) => kv.call('LimitSet', { namespace, ...rates });
const transact = async (operations: object[]) => {
  const { status, text } = await etcd.harness.request(
    `/api/v1/transaction?namespace=${namespace}`,
    {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ operations }),
    },
  );
  return status === 200 ? status : text;
};
const putLarge = () => transact(KEYS.map((key) => ({ type: 'put', key, value: LARGE })));
const atEtcd = async (route: string, request: object) => (await etcd.post(route, request)).status;

test('the store is administered while its namespaces are at their limits', async () => {
  for (const name of [namespace, 'default']) {
    await limit({ namespace: name, requests_per_second: 1 });
    await kv.call('List', { namespace: name, limit: 1 });
    await expect(kv.call('List', { namespace: name })).rejects.toMatchObject(LIMITED);
  }
  await kv.call('QuotaSet', { namespace, keys: 100 });
  await kv.call('Compact', { revision: 1 });
  await limit({ clear: ['requests_per_second'] });
  expect(await kv.put('a', 'v')).toMatchObject({ version: 2 });
});

test.each<[string, () => Promise<unknown>, unknown]>([
  ['a large put', async () => (await kv.put('a', LARGE)).version, 2],
  ['a transaction with large puts', putLarge, 200],
  ['a transaction with large gets', () => transact(KEYS.map((key) => ({ type: 'get', key }))), 200],
  [
    'a snapshot',
    async () => (await kv.call('BatchGet', { keys: ['a'], snapshot: true })).results?.length,
    1,
  ],
  ['a list', async () => (await kv.call('List', { namespace })).entries?.length, 7],
  ['a traversal', async () => (await kv.traverse('out', 'x', { follow: '/to' })).nodes.length, 2],
  ["etcd's range", () => atEtcd('kv/range', ALL), 200],
  ["etcd's read-only txn", () => atEtcd('kv/txn', { success: [{ request_range: ALL }] }), 200],
  ["etcd's delete with prev_kv", () => atEtcd('kv/deleterange', { ...ALL, prev_kv: true }), 200],
])('%s counts as one request', async (_name, ask, expected) => {
  await kv.put('g', { from: 'x', to: 'y' });
  await kv.call('IndexAdd', { namespace, name: 'out', prefix: 'g', fields: ['/from'] });
  await limit({ requests_per_second: 1 });
  expect(await ask()).toBe(expected);
  await expect(kv.put('a', 'v')).rejects.toMatchObject(LIMITED);
  nowMs += 1_000;
  await kv.put('a', 'v');
});

test.each([
  ['a put', () => kv.put('a', LARGE), 6],
  ['a transaction', putLarge, 36],
])(
  '%s above the byte rate limit is written, and later puts wait for it',
  async (_, ask, seconds) => {
    const { lease = 0 } = await kv.call('LeaseGrant', { namespace, ttl_seconds: 600 });
    await limit({ bytes_per_second: 100_000 });
    await ask();
    nowMs += (seconds - 1) * 1_000;
    for (const value of ['v', LARGE])
      await expect(kv.put('b', value)).rejects.toMatchObject(LIMITED);
    expect(await putLarge()).toContain('RATE_LIMITED');
    await expect(kv.delete('c')).rejects.toMatchObject(LIMITED);
    expect((await kv.get('a'))?.version).toBe(2);
    await kv.call('LeaseKeepAlive', { namespace, lease });
    nowMs += 100;
    await kv.put('b', 'v');
  },
);

test('a raised limit applies immediately', async () => {
  await limit({ bytes_per_second: 1 });
  await kv.put('a', PAGE);
  await expect(kv.put('b', 'v')).rejects.toMatchObject(LIMITED);
  await limit({ bytes_per_second: 1_000_000 });
  await kv.put('b', 'v');
});

const MANY = Array.from({ length: 300 }, (_, n) => `many/${n}`);
const entriesOf = (keys: readonly string[], value = 'v') => keys.map((key) => ({ key, value }));
const batch = (verb: string, request: object) =>
  etcd.harness.request(`/api/v1/batch/${verb}?namespace=${namespace}&timeout=60s`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(request),
  });

test.each([
  ['get', { keys: MANY }],
  ['delete', { keys: MANY }],
  ['put', { entries: [...entriesOf(MANY.slice(1)), { key: 'a', value: LARGE }] }],
])('a batch %s above the burst runs whole, or waits for its Retry-After', async (verb, request) => {
  await limit({ requests_per_second: 100 });
  expect((await batch(verb, request)).text).not.toContain('RATE_LIMITED');
  for (const seconds of ['3', '2', '1']) {
    const { status, headers } = await batch(verb, request);
    expect([status, headers['retry-after']]).toEqual([429, seconds]);
    nowMs += 1_000;
  }
  expect((await batch(verb, request)).text).not.toContain('RATE_LIMITED');
});

test('lease renewals are limited, but do not wait for the excess of a batch', async () => {
  const { lease = 0 } = await kv.call('LeaseGrant', { namespace, ttl_seconds: 5 });
  await limit({ requests_per_second: 1 });
  await batch('get', { keys: MANY });
  await kv.call('LeaseKeepAlive', { namespace, lease });
  await expect(kv.call('LeaseKeepAlive', { namespace, lease })).rejects.toMatchObject(LIMITED);
});

test('checks and releases of locks wait for no batch, and take nothing from renewals', async () => {
  const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 3_600 });
  const name = 'lock';
  await kv.call('LockAcquire', { name, lease });
  await limit({ requests_per_second: 1 });
  await batch('get', { keys: MANY });
  await kv.call('LockGet', { name });
  await expect(kv.call('LockGet', { name })).rejects.toMatchObject(LIMITED);
  await kv.call('LockRelease', { name, lease });
  await expect(kv.call('LeaseRevoke', { lease })).rejects.toMatchObject(LIMITED);
  await kv.call('LeaseKeepAlive', { lease });
  nowMs += 1_000;
  await kv.call('LeaseRevoke', { lease });
});

test('a holder notices that a batch beyond the limit has deleted its lock', async () => {
  const lock = await kv.lock('lock', { ttl: '1h' });
  const lost = once(lock.signal, 'abort');
  await limit({ requests_per_second: 20 });
  await batch('delete', { keys: [lock.name, ...MANY] });
  await lost;
  await lock.release();
  await expect(kv.get('a')).rejects.toMatchObject(LIMITED);
});

test('a batch in order stops at the limit, and leaves no debt', async () => {
  await limit({ requests_per_second: 5 });
  const entries = Array.from({ length: 100 }, () => ({ key: 'a', value: 'v' }));
  const { results = [] } = await kv.call('BatchPut', { entries, in_order: true });
  expect(results.length).toBeLessThan(20);
  expect([results[0], results.at(-1)]).toMatchObject([{ status: 'ok' }, LIMITED]);
  nowMs += 1_000;
  expect(await kv.get('a')).toBeDefined();
});

test('a batch that begins with an empty value is held to the byte rate', async () => {
  await limit({ bytes_per_second: 100 });
  const entries = [{ key: 'a', value: '' }, ...entriesOf(MANY)];
  expect((await batch('put', { entries })).text).not.toContain('RATE_LIMITED');
  expect((await batch('put', { entries })).status).toBe(429);
});

test('a refused write spends no allowance, and is told the longest wait', async () => {
  await limit({ requests_per_second: 1, bytes_per_second: 1 });
  const put = () => etcd.harness.put(`/api/v1/keys/a?namespace=${namespace}`, 'value');
  await put();
  // The command has more bytes than its value.
  expect(Number((await put()).headers['retry-after'])).toBeGreaterThan('value'.length);
  nowMs += 1_000;
  expect((await put()).status).toBe(429);
  expect((await kv.get('a'))?.version).toBe(2);
});

test('requests with several steps finish under the lowest limit', async () => {
  for (const part of 'wxyz') await batch('put', { entries: entriesOf(MANY.map((k) => k + part)) });
  const samples = [{ time_ms: 1_700_000_000_000, value: 1 }];
  await kv.call('SeriesAppend', { namespace, name: 's', samples });
  await limit({ requests_per_second: 1 });
  const requests = [
    () => kv.call('DeleteRange', { namespace, prefix: 'many/' }),
    () => kv.call('SeriesDelete', { namespace, name: 's', from: '0' }),
    () => kv.call('IndexAdd', { namespace, name: 'i', prefix: 'g', fields: ['/a'] }),
    () => kv.call('Changes', { only_namespace: namespace }),
  ];
  for (const request of requests) {
    await expect(request()).resolves.toBeDefined();
    nowMs += 1_000;
  }
});
