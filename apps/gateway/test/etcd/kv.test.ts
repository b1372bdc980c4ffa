/** Keys and leases at the etcd port: the cases that the comparison with a real etcd does not cover. */
import { failure } from '@kvstore/contract';
import { type EtcdAnswer, EtcdClient } from '../../test-support/etcd-client.ts';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';

let port: EtcdHarness;
let etcd: EtcdClient;
beforeAll(async () => {
  port = await EtcdHarness.start();
  etcd = new EtcdClient(port.url);
});
afterAll(() => {
  etcd.close();
  return port.close();
});
afterEach(() => jest.restoreAllMocks());

const kv = (key: string, value = 'v') => ({ key: btoa(key), value: btoa(value) });
const put = (key: string, value?: string) => ({ request_put: kv(key, value) });
const under = (folder: string) => ({ key: btoa(`${folder}/`), range_end: btoa(`${folder}0`) });
const keysOf = ({ kvs = [] }: EtcdAnswer): string[] =>
  (kvs as EtcdAnswer[]).map(({ key }) => atob(key));
const present = async () => Number((await etcd.call('Status'))['header'].revision);

test('a new store has a revision above 0, and no key', async () => {
  const { header, ...rest } = await etcd.call('Range', { key: btoa('\0'), range_end: btoa('\0') });
  expect([header.revision, rest]).toEqual(['2', {}]);
});

test('the gateway is a member and its leader, at the address that was reached', async () => {
  const { leader, version } = await etcd.call('Status');
  expect(version).toBe('3.5.30');
  expect((await etcd.call('MemberList'))['members']).toEqual([
    { ID: leader, name: 'gateway-1', peerURLs: [port.url], clientURLs: [port.url] },
  ]);
  expect(await etcd.call('Alarm', { action: 1 })).toMatchObject({ code: 12 });
});

test('a multi-page range respects its limit and order, and counts all keys', async () => {
  const keys = Array.from({ length: 900 }, (_, n) => `many/${100 + n}`);
  await etcd.call('Txn', { success: keys.map((key) => put(key)) });
  jest.spyOn(port.harness.client, 'isTimeUp').mockReturnValue(true);
  for (const [sort_order, sorted] of [
    [2, keys.toReversed()],
    [1, keys],
  ] as const) {
    for (const limit of [1, 300, 900]) {
      const range = await etcd.call('Range', { ...under('many'), limit, sort_order });
      expect([keysOf(range), range['count'], range['more'] ?? false]).toEqual([
        sorted.slice(0, limit),
        '900',
        limit < 900,
      ]);
    }
  }
});

test('a range in a Txn sees the writes before it, and not those after it', async () => {
  await etcd.call('Put', kv('t/old'));
  const read = { request_range: under('t') };
  const success = [read, put('t/new'), read, { request_delete_range: kv('t/old') }, read];
  const { responses } = await etcd.call('Txn', { success });
  expect([0, 2, 4].map((at) => keysOf(responses[at].response_range))).toEqual([
    ['t/old'],
    ['t/new', 't/old'],
    ['t/new'],
  ]);
});

test('a large value is returned in full in ranges and previous keys, and in our own API', async () => {
  const large = kv('large/a', 'x'.repeat(1_500_000));
  await etcd.call('Put', large);
  const { prev_kv: previous } = await etcd.call('Put', {
    key: large.key,
    ignore_value: true,
    prev_kv: true,
  });
  const own = await port.harness.request('/api/v1/keys/large/a?namespace=etcd');
  const { kvs } = await port.post('kv/range', under('large'));
  const { prev_kvs: deleted } = await etcd.call('DeleteRange', {
    ...under('large'),
    prev_kv: true,
  });
  const values = [previous.value, btoa(own.text), kvs[0].value, deleted[0].value];
  expect(values.map((value) => value === large.value)).toEqual([true, true, true, true]);
});

test.each<[string, object[], RegExp]>([
  ['a long key', [put('k'.repeat(1_025))], /^etcdserver: request is too large: .* 1024/],
  ['too many bytes', [put('k', 'v'.repeat(1_600_000))], /^etcdserver: request is too large$/],
  [
    'too many bytes of keys',
    Array.from({ length: 400 }, (_, n) => put(`${n}`.padEnd(1_000))),
    /^etcdserver: request is too large: .* 360448/,
  ],
  [
    'too many operations',
    Array.from({ length: 4_096 }, (_, n) => put(`${n}`)),
    /^etcdserver: too many operations .* 4096/,
  ],
  [
    'a put in an open-ended delete',
    [{ request_delete_range: { key: btoa('a'), range_end: btoa('\0') } }],
    /duplicate key/,
  ],
  ['an unknown order', [{ request_range: { ...kv('a'), sort_order: 7 } }], /invalid sort/],
  [
    'an unknown compare',
    [{ request_txn: { compare: [{ ...kv('a'), result: 7 }] } }],
    /unknown result/,
  ],
  [
    'the highest revision',
    [{ request_range: { ...kv('a'), revision: String(2n ** 63n - 1n) } }],
    /future revision/,
  ],
  ['an unknown lease', [{ request_put: { ...kv('a'), lease: -5 } }], /lease not found/],
])('a Txn with %s is refused, and changes nothing', async (_, operations, text) => {
  const before = await present();
  const { error } = await port.post('kv/txn', { success: [put('first'), ...operations] });
  expect(error).toMatch(text);
  expect(await present()).toBe(before);
});

test('a write whose previous key cannot be read is not reported as refused', async () => {
  jest.spyOn(port.harness.client, 'get').mockResolvedValue(failure('OVERLOADED', 'Busy.'));
  expect(await etcd.call('Put', { ...kv('unread'), prev_kv: true })).toEqual({
    code: 14,
    error: 'etcdserver: request timed out',
  });
});

test('Compact leaves the history of other namespaces', async () => {
  await port.harness.put('/api/v1/keys/other', 'old');
  const revision = await present();
  await port.harness.put('/api/v1/keys/other', 'new');
  port.harness.client.nowMs += 180_000;
  await etcd.call('Compact', { revision: revision + 1, physical: true });
  expect(await etcd.call('Range', { ...kv('a'), revision })).toMatchObject({ code: 11 });
  expect((await port.harness.request(`/api/v1/keys/other?revision=${revision}`)).text).toBe('old');
});

test('a lease lives while it is kept alive, and its keys are deleted with it', async () => {
  const { ID, TTL } = await etcd.call('LeaseGrant', { TTL: 60 });
  await etcd.call('Put', { ...kv('leased'), lease: ID });
  port.harness.client.nowMs += 50_000;
  const ids = Array.from({ length: 300 }, (_, n) => String(n % 2 === 0 ? ID : -n));
  const renewed = (await etcd.keepAlive(ids)).map((each): unknown => [each['ID'], each['TTL']]);
  expect(renewed).toEqual(ids.map((id): unknown => [id, id === ID ? TTL : undefined]));
  port.harness.client.nowMs += 50_000;
  expect(await etcd.call('LeaseTimeToLive', { ID, keys: true })).toMatchObject({
    keys: [btoa('leased')],
  });
  port.harness.client.nowMs += 11_000;
  expect(await etcd.call('LeaseTimeToLive', { ID })).toMatchObject({ TTL: '-1' });
  expect(keysOf(await etcd.call('Range', kv('leased')))).toEqual([]);
});
