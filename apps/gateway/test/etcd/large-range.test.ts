/** Ranges that are too large to buffer, and are therefore streamed. */
import { crc32 } from 'node:zlib';
import { type Failure, failure } from '@kvstore/contract';
import { type EtcdAnswer, EtcdClient } from '../../test-support/etcd-client.ts';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';

const ALL = { key: btoa('k/'), range_end: btoa('k0') };
const SIZES = [1_400_000, 0, 127, 128, 200_000];
const KEYS = Array.from({ length: 35 }, (_, n) => btoa(`k/${10 + n}`));

let port: EtcdHarness;
let etcd: EtcdClient;
/** The result of reading each key on its own. Keys that sort later are older. */
const rows: EtcdAnswer[] = [];

const digests = (kvs: EtcdAnswer[] = []) =>
  kvs.map((kv) => ({ ...kv, value: crc32(kv['value'] ?? '') }));

beforeAll(async () => {
  port = await EtcdHarness.start();
  etcd = new EtcdClient(port.url);
  const leases = ['0', '-1', String(2n ** 56n - 1n)];
  for (const ID of leases) await etcd.call('LeaseGrant', { ID, TTL: 3_600 });
  for (const [n, key] of KEYS.toReversed().entries()) {
    const value = Buffer.alloc(SIZES[n % SIZES.length] as number, n);
    await etcd.call('Put', { key, value, lease: leases[n % leases.length] });
    rows.unshift(...digests((await etcd.call('Range', { key }))['kvs']));
  }
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => {
  etcd.close();
  return port.close();
});

/**
 * Runs `before` ahead of each page that is read after sending has begun. The callback can make that
 * read fail.
 */
function onLaterPage(before: () => Promise<Failure | void>): void {
  let isSending = false;
  const { client } = port.harness;
  const query = client.query.bind(client);
  jest.spyOn(client, 'query').mockImplementation(async (...given) => {
    const [{ kind }] = given;
    isSending ||= kind === 'chunk';
    const why = isSending && kind === 'range' ? await before() : undefined;
    return why ?? query(...given);
  });
}

test('a large range keeps its order, filter, limit and count, in gRPC and JSON', async () => {
  const cases: [object, EtcdAnswer[], true?][] = [
    [{}, rows],
    [{ sort_order: 2, limit: 33 }, rows.toReversed().slice(0, 33), true],
    [{ max_mod_revision: rows[3]?.['mod_revision'], limit: 4 }, rows.slice(3, 7), true],
    [{ min_mod_revision: rows[3]?.['mod_revision'], limit: 4 }, rows.slice(0, 4)],
    [{ max_mod_revision: 1 }, []],
    [{ sort_order: 1, sort_target: 3, limit: 6 }, rows.toReversed().slice(0, 6), true],
  ];
  for (const [options, expected, hasMore] of cases) {
    const request = { ...ALL, ...options };
    const answers = [await etcd.call('Range', request), await port.post('kv/range', request)];
    for (const { kvs, more, count } of answers)
      expect([digests(kvs), more, count]).toEqual([expected, hasMore, '35']);
  }
});

test('a response above 256 MiB is streamed before it is fully read, and one above 2 GiB is refused', async () => {
  const times = (length: number) => ({
    success: Array.from({ length }, () => ({ request_range: ALL })),
  });
  const body = JSON.stringify(times(30));
  const response = await fetch(`${port.url}/v3/kv/txn`, { method: 'POST', body });
  expect(response.status).toBe(200);
  await response.body?.cancel();
  expect((await etcd.call('Txn', times(200)))['error']).toMatch(/too large: .* 2 GiB/);
});

test('a read that fails halfway is an error, and never a shorter range', async () => {
  const gone = async () => failure('REVISION_COMPACTED', 'Gone.');
  onLaterPage(gone);
  expect(await etcd.call('Range', ALL)).toMatchObject({ code: 11 });
  jest.restoreAllMocks();
  onLaterPage(gone);
  await expect(port.post('kv/range', ALL)).rejects.toThrow('terminated');
});

test('a large range is read at one revision, while its connection serves a Txn that deletes it', async () => {
  const reached = Promise.withResolvers<void>();
  const deleted = Promise.withResolvers<void>();
  onLaterPage(() => {
    jest.restoreAllMocks();
    reached.resolve();
    return deleted.promise;
  });
  const reading = etcd.call('Range', ALL);
  await reached.promise;
  const nested = { request_txn: { success: [{ request_range: ALL }] } };
  const json = await port.post('kv/txn', { success: [nested, { request_txn: {} }] });
  const { responses } = await etcd.call('Txn', {
    success: [{ request_range: ALL }, { request_delete_range: { ...ALL, prev_kv: true } }],
  });
  deleted.resolve();
  expect(digests(json['responses'][0].response_txn.responses[0].response_range.kvs)).toEqual(rows);
  expect(digests(responses[0].response_range.kvs)).toEqual(rows);
  expect(digests(responses[1].response_delete_range.prev_kvs)).toEqual(rows);
  expect(digests((await reading)['kvs'])).toEqual(rows);
});
