/** A definite error has changed nothing. Any other error is COMMIT_UNKNOWN, or names what was done. */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { failure } from '@kvstore/contract';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';
import { ask } from '../../test-support/graphql-client.ts';

const NOT_SENT = failure('DEADLINE_EXCEEDED', 'Nothing was written.');
const UNANSWERED = failure('COMMIT_UNKNOWN', 'No answer.');
const UNKNOWN = { code: 'COMMIT_UNKNOWN' };

let etcd: EtcdHarness;
let kv: KvClient;

beforeAll(async () => {
  etcd = await EtcdHarness.start();
  kv = new KvClient(etcd.harness.address, { retry: false, timeout: '60s' });
});
afterEach(() => {
  jest.restoreAllMocks();
  etcd.harness.client.clear();
});
afterAll(() => etcd.close());

function beginOutageAfterNextWrite(): void {
  const { client } = etcd.harness;
  const write = client.write.bind(client);
  jest.spyOn(client, 'write').mockImplementationOnce(async (...call) => {
    const result = await write(...call);
    client.failing = NOT_SENT;
    return result;
  });
}

test.each([
  ['put', () => kv.call('BatchPut', { entries: ['a', 'b'].map((key) => ({ key, value: 'v' })) })],
  ['delete', () => kv.call('BatchDelete', { keys: ['a', 'b'] })],
])('a batch %s fails definitely only if all its items did', async (_name, send) => {
  const write = jest.spyOn(etcd.harness.client, 'write').mockResolvedValue(NOT_SENT);
  await expect(send()).rejects.toMatchObject({ code: NOT_SENT.code });
  write.mockResolvedValueOnce(UNANSWERED);
  await expect(send()).rejects.toMatchObject(UNKNOWN);
});

test.each<[string, () => Promise<unknown>]>([
  ['index was added', () => kv.call('IndexAdd', { name: 'i', prefix: 'p', fields: ['/a'] })],
  ['sink was added', () => kv.call('SinkAdd', { name: 'new', destination: 'pull' })],
  ['sink was paused', () => kv.call('SinkPause', { name: 'old' })],
  ['sink was resumed', () => kv.call('SinkResume', { name: 'old' })],
  ['role of this store was set', () => kv.call('MirrorDemote', {})],
])('an outage after the change says that the %s', async (done, change) => {
  await kv.call('SinkAdd', { name: 'old', destination: 'pull' });
  beginOutageAfterNextWrite();
  await expect(change()).rejects.toMatchObject({
    ...UNKNOWN,
    message: expect.stringContaining(done),
  });
});

test("a failed wait for etcd's lock is unknown if its key stays in the queue", async () => {
  const name = btoa('lock');
  await etcd.post('lock/lock', { name });
  await etcd.post('lease/grant', { ID: 7, TTL: 60 });
  const { client } = etcd.harness;
  jest.spyOn(client, 'watch').mockImplementationOnce((_request, sink) => {
    client.failing = failure('NO_LEADER', 'Nothing was written.');
    sink.end(client.failing, undefined);
    return { delivered: undefined, resume: () => undefined, close: () => undefined };
  });
  const answer = await etcd.post('lock/lock', { name, lease: 7 });
  expect(JSON.stringify(answer)).toContain('request timed out');
});

const put = (alias: string, key = alias) =>
  `${alias}: put(input: { key: "${key}", text: "v" }) { version }`;

test('GraphQL names the applied mutations whose results a later error removes', async () => {
  const refused = 'compact(input: { revision: 99 }) { __typename }';
  const document = `mutation { __typename ${put('a')} ${put('b', '')} ${refused} ${put('c')} }`;
  const { data, errors } = await ask(etcd.harness, document);
  expect(data).toBeNull();
  expect(errors?.at(-1)?.extensions).toMatchObject({ ...UNKNOWN, applied: ['a'] });
  expect((await ask(etcd.harness, `mutation { ${refused} }`)).errors).toHaveLength(1);
});

test('GraphQL does not hide an unknown outcome among the errors that it omits', async () => {
  etcd.harness.client.failing = UNANSWERED;
  const refused = Array.from({ length: 20 }, (_, n) => put(`a${n}`, '')).join(' ');
  const { errors } = await ask(etcd.harness, `mutation { ${refused} ${put('b')} }`);
  expect(errors?.at(-1)?.extensions).toMatchObject(UNKNOWN);
});
