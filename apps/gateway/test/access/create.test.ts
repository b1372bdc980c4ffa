/** The permission `kvstore:create` writes a key that does not exist, and does nothing else. */
import 'reflect-metadata';
import { type Fetch, KvClient, type KvError } from '@kvstore/client';
import { loginOf, PeopleHarness } from '../../test-support/people-harness.ts';

const DENIED = { code: 'PERMISSION_DENIED' };
const LARGE = 'x'.repeat(400_000);
const FIRST = 'inbox/first';
const SECRET = 'the first message';
const store = new PeopleHarness();
let token: string;
let ann: KvClient;

const keysIn = async (prefix: string) => Array.fromAsync(store.admin.keys(prefix));

beforeAll(async () => {
  await store.start();
  const login = await loginOf('ann');
  token = String(login['authorization']).slice('Bearer '.length);
  ann = store.as(login);
  await store.setRole(
    'member',
    'kvstore:create:inbox/*',
    'kvstore:create:chat/${sub}/*',
    'kvstore:read:chat/*',
    'kvstore:write:drafts/*',
  );
  await store.setRole('visitor', 'kvstore:create:inbox/*');
  await store.admin.put(FIRST, SECRET);
});
afterEach(async () => {
  expect(await store.admin.get(FIRST)).toMatchObject({ value: SECRET, version: 1 });
});
afterAll(() => store.close());

test.each([
  ['small', 'hello'],
  ['large', LARGE],
])('a %s value is written once', async (name, value) => {
  const key = `inbox/${name}`;
  await ann.put(key, value);
  await expect(ann.put(key, `${value}!`)).rejects.toMatchObject({
    ...DENIED,
    message: expect.stringContaining(`"${key}" exists`) as string,
  });
  await expect(ann.put(key, value, { ifRevision: 0 })).rejects.toMatchObject({
    code: 'CONDITION_FAILED',
  });
  expect(await store.admin.get(key)).toMatchObject({ value, version: 1 });
});

test.each<[string, (kv: KvClient) => Promise<unknown>]>([
  ['overwrite', (kv) => kv.put(FIRST, 'x')],
  ['overwrite by version', (kv) => kv.put(FIRST, 'x', { ifVersion: 1 })],
  ['read', (kv) => kv.get(FIRST)],
  ['delete', (kv) => kv.delete(FIRST)],
  ['delete a range', (kv) => kv.deleteRange('inbox/')],
  ['patch', (kv) => kv.patch(FIRST, {})],
  ['increment', (kv) => kv.increment('inbox/none')],
  ['expire', (kv) => kv.expire(FIRST, '1s')],
  ['create with a time to live', (kv) => kv.put('inbox/none', 'x', { ttl: '1h' })],
  ['create a large value with one', (kv) => kv.put('inbox/none', LARGE, { ttl: '1h' })],
  ['create outside the prefix', (kv) => kv.put('none', 'x')],
  [
    'append with a retention',
    (kv) => kv.series('inbox/s').append([{ value: 1 }], { retention: '1h' }),
  ],
  ['delete samples', (kv) => kv.call('SeriesDelete', { name: 'inbox/s', from: '0' })],
  ['take a lock', (kv) => kv.call('LockAcquire', { name: 'inbox/none', lease: 1 })],
  ['release a lock', (kv) => kv.call('LockRelease', { name: FIRST, lease: 1 })],
  ['grant a lease', (kv) => kv.lease('1h')],
  ['overwrite atomically', (kv) => kv.atomic().set('inbox/none', 'x').set(FIRST, 'x').commit()],
  ['overwrite with a large value', (kv) => kv.atomic().set(FIRST, LARGE).commit()],
  ['delete and create', (kv) => kv.atomic().delete(FIRST).set('inbox/none', 'x').commit()],
  [
    'put after a failure',
    (kv) => kv.call('Transaction', { failure: [{ type: 'put', key: FIRST, value: '' }] }),
  ],
])('a creator cannot %s, and learns no value', async (_, call) => {
  const error = (await call(store.as({})).catch((thrown: unknown) => thrown)) as KvError;
  expect(error).toMatchObject(DENIED);
  expect(JSON.stringify([error.message, error.details])).not.toContain(SECRET);
  expect(await store.admin.get('inbox/none')).toBeUndefined();
});

test('a lease that another permission allows cannot end a created key', async () => {
  const { lease } = await ann.call('LeaseGrant', { ttl_seconds: 60 });
  await expect(
    ann.call('Put', { key: 'inbox/none', value: '', lease: lease! }),
  ).rejects.toMatchObject({
    ...DENIED,
    message: expect.stringContaining('kvstore:create allows only') as string,
  });
});

test('of concurrent puts, only those of existing keys are refused', async () => {
  const keys = ['inbox/many/1', FIRST, 'inbox/many/2', 'inbox/many/3', 'drafts/a'];
  await ann.put('drafts/a', 'old');
  const results = await Promise.allSettled(keys.map((key) => ann.put(key, 'x')));
  expect(keys.filter((_, at) => results[at]?.status === 'rejected')).toEqual([FIRST]);
  const entries = [FIRST, 'inbox/many/4'].map((key) => ({ key, value: 'x' }));
  const batch = await ann.call('BatchPut', { entries });
  expect(batch.results?.map(({ code }) => code)).toEqual([DENIED.code, undefined]);
  expect(await keysIn('inbox/many/')).toHaveLength(4);
});

test('one of several racing creators wins', async () => {
  const puts = [1, 2, 3, 4].map((n) => store.as({}).put('inbox/race', n));
  const results = await Promise.allSettled(puts);
  expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  expect(await store.admin.get('inbox/race')).toMatchObject({ version: 1 });
});

test('a transaction with comparisons creates only the keys that it requires to be missing', async () => {
  const [one, two] = ['chat/ann/1', 'chat/ann/2'];
  const ifMissing = (key: string) => ann.atomic().check({ key, revision: 0 });
  expect(await ifMissing(one).set(one, 'a').commit()).toMatchObject({ ok: true });
  expect(await ifMissing(one).set(one, 'b').commit()).toMatchObject({ ok: false });
  await expect(ifMissing(two).set(one, 'b').commit()).rejects.toMatchObject(DENIED);
  await expect(ann.put('chat/bob/1', 'b')).rejects.toMatchObject(DENIED);
  expect(await store.admin.get(one)).toMatchObject({ value: 'a' });
});

test.each([
  ['small', 'hello'],
  ['large', LARGE],
])('the retry of a %s put whose answer was lost succeeds', async (name, value) => {
  let answersToLose = 1;
  const lossyFetch: Fetch = async (url, request) => {
    const answer = await fetch(url, request);
    if (answersToLose-- > 0) throw new Error('the connection broke');
    return answer;
  };
  const kv = new KvClient(store.address, { token, fetch: lossyFetch, timeout: '60s' });
  expect(await kv.put(`inbox/lost/${name}`, value)).toMatchObject({ version: 1 });
});

test('a transaction that its checks make too large is refused', async () => {
  const success = Array.from({ length: 250 }, (_, n) => ({
    type: 'put' as const,
    key: `inbox/long/${n}`.padEnd(1_000, 'x'),
    value: '',
  }));
  await expect(ann.call('Transaction', { success })).rejects.toMatchObject({
    code: 'VALUE_TOO_LARGE',
  });
});

test('on the etcd port a creator changes no key, and writes none of a series', async () => {
  const [admin, login] = [store.admin.namespace('etcd'), await loginOf('ann')];
  const [first, block] = [btoa(FIRST), btoa('inbox/s/@samples/x')];
  await admin.put(FIRST, SECRET);
  const requests = [first, block].flatMap((key) => [
    ['kv/put', { key }] as const,
    ['kv/put', { key, prev_kv: true }] as const,
    ['kv/put', { key, ignore_value: true }] as const,
    ['kv/deleterange', { key }] as const,
    ['kv/txn', { success: [{ request_put: { key } }] }] as const,
    ['kv/txn', { success: [{ request_txn: { success: [{ request_put: { key } }] } }] }] as const,
  ]);
  for (const [route, request] of requests)
    expect(await store.etcd.post(route, request, login)).toMatchObject({ status: 403 });
  expect(await Array.fromAsync(admin.list('inbox/'))).toMatchObject([
    { value: SECRET, version: 1 },
  ]);
});

describe('a series', () => {
  const TIME = Date.UTC(2026, 11, 27, 12, 30);
  const valuesOf = (name: string) =>
    Array.fromAsync(store.admin.series(name).read(), ({ value }) => value);

  test('takes the samples of a creator only at times that have none', async () => {
    const name = 'inbox/series/times';
    const append = (offset: number, value: number) =>
      ann.series(name).append([{ time: TIME + offset, value }]);
    await store.admin.series(name).append([
      { time: TIME - 600_000, value: 50 },
      { time: TIME, value: 100 },
    ]);
    await expect(append(0, 1)).rejects.toMatchObject({
      ...DENIED,
      message: expect.stringContaining('has a sample at 2026-12-27T12:30:00.000Z') as string,
    });
    await append(-1, 2);
    await append(1, 3);
    await expect(append(1, 4)).rejects.toMatchObject(DENIED);
    await expect(append(1, 3)).rejects.toMatchObject(DENIED);
    expect(await valuesOf(name)).toEqual([50, 2, 100, 3]);
    await store.admin.series(name).append([{ time: TIME + 1, value: 5 }]);
    expect(await valuesOf(name)).toEqual([50, 2, 100, 5]);
  });

  test('keeps its sample beside one with keep_others', async () => {
    const name = 'inbox/series/others';
    await store.admin.series(name).append([{ time: TIME, value: 100 }]);
    const samples = [{ time_ms: TIME, value: 1, keep_others: true }];
    await ann.call('SeriesAppend', { name, samples });
    expect(await valuesOf(name)).toEqual([100, 1]);
  });

  test('loses no acknowledged sample to a racing creator', async () => {
    const name = 'inbox/series/race';
    const values = [1, 2, 3, 4, 5, 6];
    const results = await Promise.allSettled(
      values.map((value) =>
        ann.call('SeriesAppend', { name, samples: [{ time_ms: TIME, value }] }),
      ),
    );
    const acknowledged = values.filter((_, at) => results[at]?.status === 'fulfilled');
    expect(acknowledged).not.toEqual([]);
    expect(new Set(await valuesOf(name))).toEqual(new Set(acknowledged));
  });

  test('answers the retry of an append as it did the first time', async () => {
    const name = 'inbox/series/retry';
    const request = { name, samples: [{ time_ms: TIME, value: 1 }], idempotency_key: 'once' };
    const first = await ann.call('SeriesAppend', request);
    await store.admin.series(name).append([{ time: TIME, value: 100 }]);
    expect(await ann.call('SeriesAppend', request)).toEqual(first);
    expect(await valuesOf(name)).toEqual([100]);
  });

  test('refuses a creator before its blocks overlap too much to be read', async () => {
    const name = 'inbox/series/dense';
    const samples = Array.from({ length: 10_000 }, (_, n) => ({
      time_ms: TIME + n,
      value: Math.sqrt(n),
      keep_others: true,
    }));
    const appendMany = async () => {
      for (let n = 0; n < 60; n++) await ann.call('SeriesAppend', { name, samples });
    };
    await expect(appendMany()).rejects.toMatchObject({
      ...DENIED,
      message: expect.stringContaining('bytes of appends around') as string,
    });
    await store.admin.call('SeriesAppend', { name, samples });
    await ann.series(name).append([{ time: TIME + 60_000, value: 7 }]);
    expect(await store.admin.series(name).latest()).toMatchObject({ value: 7 });
  });

  test('tells nothing about its times to a person who may not create its keys', async () => {
    await store.admin.series('chat/bob/series').append([{ time: TIME, value: 100 }]);
    await expect(
      ann.series('chat/bob/series').append([{ time: TIME, value: 1 }]),
    ).rejects.toMatchObject({ message: expect.stringContaining('lacks kvstore:write') as string });
  });

  const key = 'chat/ann/series/@samples/2026-12-27T12.x';
  test.each<[string, () => Promise<unknown>]>([
    ['a put', () => ann.put(key, 'x')],
    ['a conditional put', () => ann.put(key, 'x', { ifRevision: 0 })],
    ['a large put', () => ann.put(key, LARGE)],
    ['a transaction', () => ann.atomic().set(key, 'x').commit()],
    ['a large transaction', () => ann.atomic().set(key, LARGE).commit()],
    ['a checked one', () => ann.atomic().check({ key, revision: 0 }).set(key, 'x').commit()],
    [
      'a batch',
      async () => {
        const { results } = await ann.call('BatchPut', { entries: [{ key, value: 'x' }] });
        return Promise.reject(Object.assign(new Error(), results?.[0]));
      },
    ],
  ])('gets no key from a creator by %s', async (_, write) => {
    await expect(write()).rejects.toMatchObject(DENIED);
    expect(await valuesOf('chat/ann/series')).toEqual([]);
  });
});
