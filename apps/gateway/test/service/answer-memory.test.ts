/** Every protocol reserves memory for its responses from the gateway's budget, and releases it afterwards. */
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { gzipSync } from 'node:zlib';
import { AnswerBudget, AnswerMemory } from '@kvstore/service';
import { eventually } from '@kvstore/testing';
import { EtcdClient, type EtcdAnswer } from '../../test-support/etcd-client.ts';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';
import { GatewayHarness, problemOf } from '../../test-support/gateway-harness.ts';

const budget = new AnswerBudget(1_500_000);
const gateway = new GatewayHarness();
const VALUE = 'v'.repeat(70_000);
const ZEROS = '\0'.repeat(400_000);
const TIMEOUT = 'timeout=60s';
let port: EtcdHarness;
let etcd: EtcdClient;

beforeAll(async () => {
  gateway.answers = budget;
  port = await EtcdHarness.start(gateway);
  etcd = new EtcdClient(port.url);
  await gateway.put('/api/v1/keys/small');
  await gateway.put('/api/v1/keys/v', VALUE);
  await gateway.put('/api/v1/keys/zeros', ZEROS);
  await gateway.put('/api/v1/keys/gzip', gzipSync(VALUE), { 'content-encoding': 'gzip' });
});
afterEach(() =>
  eventually('all memory is returned', () => budget.heldBytes === 0 && budget.waiterCount === 0),
);
afterAll(() => {
  etcd.close();
  return port.close();
});

function fillBudget(): AnswerMemory {
  const memory = new AnswerMemory(budget);
  memory.forceReserve(budget.bytesPerThread);
  return memory;
}

function post(path: string, body: object) {
  const headers = { 'content-type': 'application/json' };
  return gateway.request(`${path}?${TIMEOUT}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
}

const get = (path: string, accept = '*/*') =>
  gateway.request(`/api/v1/${path}${TIMEOUT}`, { headers: { accept } });

test.each([
  ['a get', () => get('keys/v?')],
  ['a decompressed value', () => get('keys/gzip?')],
  ['a listing', () => get('keys?prefix=v&')],
  ['an export', () => get('keys?prefix=v&', 'application/x-ndjson')],
  ['a history', () => get('history/v?')],
  ['a batch', () => post('/api/v1/batch/get', { keys: ['v'] })],
  ['a transaction', () => post('/api/v1/transaction', { operations: [{ type: 'get', key: 'v' }] })],
  ['a GraphQL query', () => post('/graphql', { query: '{ key(key: "v") { text } }' })],
])('%s waits for memory, while a small request is answered', async (_, ask) => {
  const others = fillBudget();
  const answer = ask();
  await eventually('the read waits', () => budget.waiterCount === 1);
  expect((await get('keys/small?')).text).toBe('v');
  others.close();
  expect((await answer).text.includes(VALUE)).toBe(true);
});

test('a read that gets no memory within its timeout is refused with 429', async () => {
  const others = fillBudget();
  const answer = await gateway
    .request('/api/v1/keys/zeros?timeout=1ms')
    .finally(() => others.close());
  expect(problemOf(answer).code).toBe('OVERLOADED');
});

test('GraphQL sends values that escaping makes larger than the budget', async () => {
  const answer = await post('/graphql', { query: '{ key(key: "zeros") { text value } }' });
  expect(
    answer.text === JSON.stringify({ data: { key: { text: ZEROS, value: btoa(ZEROS) } } }),
  ).toBe(true);
});

test('GraphQL refuses text that an alias multiplies beyond the limit', async () => {
  const query = `{ batchGet(keys: [${'"small" '.repeat(50)}]) { ${'a'.repeat(10_000)}: key } }`;
  expect((await post('/graphql', { query })).json()).toMatchObject({
    errors: [{ extensions: { code: 'VALUE_TOO_LARGE' } }],
  });
});

test.each([
  ['the hot edge', ''],
  ['node:http', 'GET /livez HTTP/1.1\r\nhost: test\r\n\r\n'],
])('a pipelined answer on %s holds its memory until its connection is lost', async (_, first) => {
  const socket = connect(gateway.gateway.httpPort, '127.0.0.1');
  const longPoll =
    'GET /api/v1/keys/small?wait=60s HTTP/1.1\r\nhost: test\r\nif-none-match: *\r\n\r\n';
  socket.write(`${first}${longPoll}GET /api/v1/keys/v HTTP/1.1\r\nhost: test\r\n\r\n`);
  await eventually('the answer is ready', () => budget.heldBytes > 0);
  await get('keys/small?');
  expect(budget.heldBytes).toBeGreaterThan(VALUE.length);
  socket.resetAndDestroy();
  await eventually('the answer is dropped', () => budget.heldBytes === 0);
  // A change ends the long poll.
  await gateway.put('/api/v1/keys/small');
});

test('a gRPC response holds its memory until the client opens its window', async () => {
  const settings = { initialWindowSize: 0 };
  const session = connectHttp2(`http://127.0.0.1:${gateway.gateway.grpcPort}`, { settings });
  const head = {
    ':method': 'POST',
    ':path': '/kvstore.v1.KVStore/Get',
    'content-type': 'application/grpc',
  };
  const stream = session.request(head).end(Buffer.from('\0\0\0\0\x03\x12\x01v'));
  await new Promise((resolve) => stream.on('response', resolve));
  expect(budget.heldBytes).toBeGreaterThan(VALUE.length);
  session.settings({ initialWindowSize: 65_535 });
  await stream.toArray();
  expect(budget.heldBytes).toBe(0);
  session.close();
});

describe('the etcd port, with more data than the budget', () => {
  const ALL = { key: btoa('k/'), range_end: btoa('k0') };
  const ROWS = Array.from({ length: 24 }, (_, n) => ({
    key: btoa(`k/${10 + n}`),
    end: 10 + ((n * 7) % 24),
  }));
  const rowOf = ({ key, value }: EtcdAnswer) => ({
    key,
    end: Number(atob(value).replace(VALUE, '')),
  });
  const puts = ROWS.map(({ key, end }) => ({ key, value: btoa(VALUE + end) }));

  beforeAll(() => Promise.all(puts.map((put) => etcd.call('Put', put))));

  test('sorts by value', async () => {
    const { kvs, more } = await etcd.call('Range', {
      ...ALL,
      sort_target: 4,
      sort_order: 2,
      limit: 5,
    });
    expect([(kvs as EtcdAnswer[]).map(rowOf), more]).toEqual([
      ROWS.toSorted((a, b) => b.end - a.end).slice(0, 5),
      true,
    ]);
  });

  test('compares a range, and reads many single keys in one Txn', async () => {
    const compare = [{ ...ALL, target: 3, result: 1, value: btoa(VALUE) }];
    const success = ROWS.map(({ key }) => ({ request_range: { key } }));
    const { responses } = await etcd.call('Txn', { compare, success });
    expect((responses as EtcdAnswer[]).map((each) => rowOf(each['response_range'].kvs[0]))).toEqual(
      ROWS,
    );
  });

  test('returns the previous values of puts, in gRPC and JSON', async () => {
    const success = ROWS.map(({ key }) => ({ request_put: { key, prev_kv: true } }));
    const answers = [
      await etcd.call('Txn', { success: success.slice(0, 20) }),
      await port.post('kv/txn', { success: success.slice(20) }),
    ];
    const responses = answers.flatMap((answer) => answer['responses'] as EtcdAnswer[]);
    expect(responses.map((each) => rowOf(each['response_put'].prev_kv))).toEqual(ROWS);
  });
});
