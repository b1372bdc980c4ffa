/** A misspelled option, or a guard or bound without a value, is refused before anything is sent. */
import { type Entry, KvClient, type PutOptions, type StandardSchema } from '@kvstore/client';
import { KvModule } from '@kvstore/client/nest';
import { KvSinkServer } from '@kvstore/client/nest-microservice';
import kvstore from '@kvstore/client/unstorage';

/** The argument is `never`, to pass what plain JavaScript could. */
type Call = (options: never) => unknown;

const fetch = jest.fn(() => Promise.resolve(Response.json({ lease: 1, revision: 1 })));
const kv = new KvClient('store.invalid', { fetch });
const schema: StandardSchema = {
  '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) },
};
const collection = kv.collection('c/', schema);
const [series, queue] = [kv.series('s'), kv.queue('q')];
const run = () => 1;

beforeEach(() => fetch.mockClear());

async function expectRefusal(call: Call, options: object, text: string): Promise<void> {
  await expect((async () => call(options as never))()).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(text) as string,
  });
  expect(fetch).not.toHaveBeenCalled();
}

const CALL = ['timeout', 'signal', 'retry'];
const GUARDS = ['ifRevision', 'ifVersion', 'ifExists'];
const BOUNDS = ['prefix', 'start', 'end'];
const WRITE = [...CALL, ...GUARDS, 'idempotencyKey'];
const CONTENT = ['ttl', 'contentType', 'contentEncoding', 'tags', 'lease'];
const PUT = [...WRITE, ...CONTENT];
const LOCK = [...CALL, 'ttl', 'wait', 'margin', 'value'];
const CONDITIONS = ['exists', 'version', 'mod_revision_in', 'mod_revision_not_in'];

/** Each write with its options, and those of them that need a value. */
const WRITES: [name: string, call: Call, options: string[], guards: string[]][] = [
  ['put', (it) => kv.put('k', 1, it), PUT, GUARDS],
  ['putStream', (it) => kv.putStream('k', new Blob(['1']), it), PUT, GUARDS],
  ['patch', (it) => kv.patch('k', {}, it), WRITE, GUARDS],
  ['delete', (it) => kv.delete('k', it), WRITE, GUARDS],
  ['update', (it) => kv.update('k', run, it), PUT, GUARDS],
  ['increment', (it) => kv.increment('k', 1, it), [...CALL, 'ttl'], GUARDS],
  ['expire', (it) => kv.expire('k', 1, it), CALL, GUARDS],
  ['deleteRange', (it) => kv.deleteRange('k', it), CALL, GUARDS],
  ['a range', (it) => kv.deleteRange({ start: 'a', end: 'b', ...(it as object) }), BOUNDS, BOUNDS],
  ['counter.increment', (it) => kv.counter('k').increment(1, it), [...CALL, 'ttl'], GUARDS],
  ['counter.update', (it) => kv.counter('k').update(run, it), CALL, GUARDS],
  ['collection.put', (it) => collection.put('k', 1, it), PUT, GUARDS],
  ['collection.patch', (it) => collection.patch('k', {}, it), WRITE, GUARDS],
  ['collection.delete', (it) => collection.delete('k', it), WRITE, GUARDS],
  ['collection.update', (it) => collection.update('k', run, it), CALL, GUARDS],
  ['atomic.set', (it) => kv.atomic().set('k', 1, it), CONTENT, GUARDS],
  ['atomic.add', (it) => kv.atomic().add('k', 1, it), ['ttl'], GUARDS],
  ['atomic.commit', (it) => kv.atomic().delete('k').commit(it), CALL, GUARDS],
  ['transact', (it) => kv.transact(run, it), CALL, GUARDS],
  ['tx.put', (it) => kv.transact((tx) => tx.put('k', 1, it)), CONTENT, GUARDS],
  [
    'series.append',
    (it) => series.append([{ time: 1, value: 1 }], it),
    [...CALL, 'retention', 'idempotencyKey'],
    [],
  ],
  ['series.delete', (it) => series.delete(it), CALL, ['from', 'to']],
  ['series.deleteRange', (it) => series.deleteRange(it), ['from', 'to'], ['from', 'to']],
  ['queue.add', (it) => queue.add(1, it), [...CALL, 'id', 'delay'], []],
  ['queue.remove', (it) => queue.remove('id', it), CALL, []],
  ['queue.retry', (it) => queue.retry('id', it), CALL, []],
  ['queue.discard', (it) => queue.discard('id', it), CALL, []],
  ['once', (it) => kv.once('n', 'id', run, it), ['ttl', 'remember', 'prefix', 'signal'], []],
  ['lease', (it) => kv.lease(9, it), [...CALL, 'margin', 'keepAlive'], []],
  ['lock', (it) => kv.lock('n', it), LOCK, []],
  ['withLock', (it) => kv.withLock('n', run, it), LOCK, []],
  ['call', (it) => kv.call('Delete', { key: 'k' }, it), CALL, GUARDS],
  ['conditions', (it) => kv.call('Delete', { key: 'k', conditions: it }), CONDITIONS, CONDITIONS],
  // The store refuses the unknown fields of a request.
  ['Delete', (it) => kv.call('Delete', { key: 'k', ...(it as object) }), [], ['conditions']],
  ['DeleteRange', (it) => kv.call('DeleteRange', it), [], BOUNDS],
  ['SeriesDelete', (it) => kv.call('SeriesDelete', it), [], ['from', 'to']],
  ['SchemaSet', (it) => kv.call('SchemaSet', it), [], ['prefix', 'if_version']],
  ['BatchPut', (it) => kv.call('BatchPut', { entries: [it] }), [], ['if_version']],
  ['Transaction', (it) => kv.call('Transaction', it), [], ['compare']],
  [
    'an operation',
    (it) => kv.call('Transaction', { operations: [{ type: 'get', key: 'k', conditions: [it] }] }),
    [],
    ['if_exists', 'if_version_match', 'if_revision_match', 'if_value_match'],
  ],
];

test.each(WRITES)('%s refuses misspellings and missing values', async (_, call, names, guards) => {
  for (const name of names) {
    for (const value of [1, undefined])
      await expectRefusal(call, { [`${name}x`]: value }, `has no member ${name}x`);
  }
  for (const name of guards) {
    for (const value of [undefined, null]) await expectRefusal(call, { [name]: value }, name);
  }
});

test.each<[object, string, Call]>([
  [{ nx: true }, '{ ifExists: false }', (it) => kv.put('k', 1, it)],
  [{ EX: 1 }, '{ ttl:', (it) => kv.put('k', 1, it)],
  [{ expireIn: 1 }, '{ ttl:', (it) => kv.atomic().set('k', 1, it)],
  [{ if_revision: 1 }, 'use ifRevision', (it) => kv.delete('k', it)],
  [{ ifRevision: undefined }, 'entry?.revision ?? 0', (it) => kv.put('k', 1, it)],
  [{ namespace: 'a' }, 'kv.namespace(', (it) => kv.get('k', it)],
  [{ xx: true }, 'are timeout, signal, retry', (it) => kv.expire('k', 1, it)],
  [{ nameSpace: 'a' }, 'use namespace', (it) => new KvClient('store.invalid', it)],
  [{ prefix: 'a', end: '' }, 'end is empty', (it) => kv.deleteRange(it)],
  [{ key: 'k' }, 'value must be a string', (it) => kv.call('Put', it)],
  [{ mod_revision_in: [] }, 'is empty', (it) => kv.call('Delete', { key: 'k', conditions: it })],
  [{}, 'conditions is empty', (it) => kv.call('Delete', { key: 'k', conditions: it })],
  [{ if_cluster: '' }, 'if_cluster is empty', (it) => kv.call('MirrorDemote', it)],
  [{ timeout: 1 }, 'commit()', (it) => (kv.atomic as Call).call(kv, it)],
  [{ ifRevision: 1 }, 'check()', (it): unknown => Reflect.apply(kv.atomic().delete, {}, ['k', it])],
])('the error for %o names %s', (options, remedy, call) => expectRefusal(call, options, remedy));

test('optional settings that are undefined stay unset', async () => {
  const unset = PUT.filter((name) => !GUARDS.includes(name)).map((name) => [name, undefined]);
  await kv.put('k', 1, Object.fromEntries(unset) as PutOptions);
  await kv.count({ prefix: 'a', end: undefined as never });
  expect(fetch).toHaveBeenCalledTimes(2);
});

test('optional settings that are null are not given', async () => {
  const nulls = [...PUT.filter((name) => !GUARDS.includes(name)), 'message'].map((name) => [
    name,
    null,
  ]);
  await kv.put('k', 1);
  await kv.put('k', 1, Object.fromEntries(nulls) as PutOptions);
  const [plain, withNulls] = (fetch.mock.calls as unknown as [string][]).map(([url]) =>
    url.replace(/timeout=\w+/, ''),
  );
  expect(withNulls).toBe(plain);
  await kv.atomic().set('k', 1, { ttl: null }).add('n', 1, { ttl: null }).commit({ message: null });
  expect(JSON.stringify(fetch.mock.lastCall)).not.toMatch(/ttl_seconds|message/);
});

test('the compiler reports a slip, also in options that are not a literal', async () => {
  const [misspelled, entry] = [{ ttl: 1, nx: true }, undefined as Entry | undefined];
  // @ts-expect-error -- an unknown option
  await expect(kv.put('k', 1, misspelled)).rejects.toThrow('nx');
  // @ts-expect-error -- a guard that may be undefined
  await expect(kv.delete('k', { ifRevision: entry?.revision })).rejects.toThrow('ifRevision');
});

test('options that a call passes on to another are accepted', async () => {
  const user = { username: 'ann', password: 'secret' };
  const options = { fetch, user, namespace: 'a', timeout: 5 };
  await using client = new KvClient('store.invalid', options);
  await client.count('', { revision: 1 });
  await client.history('k', { omitLarge: true }).next();
  await client.findOne('index', 1, { prefix: 'a', reverse: true });
  await client.lock('lock', { ttl: 9, wait: 1, margin: 1, value: 1 });
  kvstore({ ...options, endpoints: 'store.invalid', base: 'a', ttl: 1, onError: () => undefined });
  KvModule.forRootAsync({ imports: [], useFactory: () => ({ endpoints: 'store.invalid' }) });
  await new KvSinkServer(client, { sink: 'sink' }).close();
});

test('an operation without the field that its path needs is refused', async () => {
  await expectRefusal((request) => kv.call('RoleSet', request), { name: 'a' }, 'the field role');
});
