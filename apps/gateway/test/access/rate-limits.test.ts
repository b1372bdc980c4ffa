/** Rate limits admit or refuse a request as a whole, and never keep an administrator from changing them. */
import 'reflect-metadata';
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
  kv = new KvClient(`127.0.0.1:${etcd.harness.gateway.httpPort}`, options);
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
  await limit({});
  expect(await kv.put('a', 'v')).toMatchObject({ version: 2 });
});

test.each<[string, () => Promise<unknown>, unknown]>([
  ['a large put', async () => (await kv.put('a', LARGE)).version, 2],
  ['a transaction with large puts', putLarge, 200],
  ['a transaction with large gets', () => transact(KEYS.map((key) => ({ type: 'get', key }))), 200],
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
    await limit({ bytes_per_second: 100_000 });
    await ask();
    nowMs += (seconds - 1) * 1_000;
    for (const value of ['v', LARGE])
      await expect(kv.put('b', value)).rejects.toMatchObject(LIMITED);
    expect(await putLarge()).toContain('RATE_LIMITED');
    // These requests write no value.
    expect((await kv.get('a'))?.version).toBe(2);
    const { lease = 0 } = await kv.call('LeaseGrant', { namespace, ttl_seconds: 600 });
    await kv.call('LeaseKeepAlive', { namespace, lease });
    await kv.delete('c');
    nowMs += 1;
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
