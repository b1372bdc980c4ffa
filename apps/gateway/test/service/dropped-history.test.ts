/** A version can be read for as long as it is kept, even if the revision that wrote it is not. */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';
import { ask } from '../../test-support/graphql-client.ts';

/** Too large for the outcome of a transaction. */
const value = 'v'.repeat(2_000);
const namespace = 'etcd';
const GET = { type: 'get', key: 'k' };
const DELETE = { type: 'delete', key: 'k' };
const PUT = { type: 'put', key: 'k', value: `new ${value}` };

let etcd: EtcdHarness;
let kv: KvClient;

beforeAll(async () => {
  etcd = await EtcdHarness.start();
  const options = { namespace, retry: false, timeout: '60s' } as const;
  kv = new KvClient(etcd.harness.address, options);
});
afterAll(() => etcd.close());
beforeEach(async () => {
  await kv.put('k', value);
  await dropHistory();
});

async function dropHistory(): Promise<void> {
  await kv.put('other', 'v');
  await etcd.harness.client.compact();
}

/** Returns the values that the transaction has read, or its error code. */
async function valuesRead(request: object): Promise<unknown> {
  const answer = await etcd.harness.request(`/api/v1/transaction?namespace=${namespace}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(request),
  });
  const { code, results } = answer.json<{
    code?: string;
    results: { entry?: { value: string } }[];
  }>();
  return code ?? results.flatMap(({ entry }) => entry?.value ?? []);
}

test.each<[string, object, string[]]>([
  ['alone', { operations: [GET] }, [value]],
  ['before its delete', { operations: [GET, DELETE] }, [value]],
  ['around its put', { operations: [GET, PUT, GET] }, [value, PUT.value]],
  ['beside a delete of nothing', { operations: [GET, { ...DELETE, key: 'none' }] }, [value]],
  [
    'in the failure branch',
    { compare: [{ key: 'k', target: 'VERSION', number: 0 }], success: [PUT], failure: [GET] },
    [value],
  ],
])('a transaction reads an old value %s', async (_name, request, expected) => {
  expect(await valuesRead(request)).toEqual(expected);
});

test('a replayed transaction returns the version that it read, and never another', async () => {
  const request = { operations: [GET, { ...PUT, key: 'other' }], idempotency_key: 'once' };
  await valuesRead(request);
  await dropHistory();
  await kv.put('k', 'changed');
  expect(await valuesRead(request)).toEqual([value]);
  await dropHistory();
  expect(await valuesRead(request)).toBe('COMMIT_UNKNOWN');
});

test('a transaction deletes and returns more old values than fit in its answer', async () => {
  const keys = Array.from({ length: 15 }, (_, n) => `pop/${n}`);
  const pop = kv.atomic();
  for (const key of keys) {
    await kv.put(key, key.padEnd(300_000));
    pop.get(key).delete(key);
  }
  const stored = await Promise.all(keys.map((key) => kv.call('Get', { key })));
  await dropHistory();
  const reply = await pop.commit();
  const entries = reply.ok ? reply.results.flatMap(({ entry }) => entry ?? []) : [];
  expect(entries.map((entry) => entry.text().trimEnd())).toEqual(keys);
  expect(entries.map((entry) => entry.toJSON().checksum)).toEqual(
    stored.map(({ checksum }) => checksum),
  );
});

test('a lock with an old value has its holder', async () => {
  const contender = async () => {
    const { lease = 0 } = await kv.call('LeaseGrant', { namespace, ttl_seconds: 3_600 });
    return { namespace, name: 'lock', lease };
  };
  const [holder, other] = [await contender(), await contender()];
  const taken = await kv.call('LockAcquire', { ...holder, value });
  await dropHistory();
  expect(await kv.call('LockAcquire', holder)).toEqual(taken);
  await expect(kv.call('LockAcquire', other)).rejects.toThrow('another lease');
  await expect(kv.call('LockRelease', other)).rejects.toThrow('another lease');
});

const key = btoa('k');
test.each([
  [[{ request_range: { key } }, { request_put: { key } }]],
  [[{ request_put: { key, prev_kv: true } }]],
  [[{ request_delete_range: { key, prev_kv: true } }]],
])("etcd's txn %j returns an old value", async (success) => {
  expect(JSON.stringify(await etcd.post('kv/txn', { success }))).toContain(btoa(value));
});

test('GraphQL reads a kept version for a replayed put, and by its id', async () => {
  const put =
    'mutation { put(input: { key: "g", text: "old", idempotencyKey: "g" }) { revision entry { text } } }';
  const { data } = await ask(etcd.harness, put);
  const { revision } = data!['put'] as { revision: number };
  const byId = `{ node(id: "default@${revision}/g") { ... on Entry { text } } }`;
  await dropHistory();
  await etcd.harness.put('/api/v1/keys/g', 'new');
  expect((await ask(etcd.harness, put)).data).toEqual(data);
  expect((await ask(etcd.harness, byId)).data).toEqual({ node: { text: 'old' } });
  await dropHistory();
  expect((await ask(etcd.harness, byId)).data).toEqual({ node: null });
});
