/**
 * An argument is either used as given, or its call fails with the cause. A failed call sends
 * nothing, and does not affect other calls.
 */
import { indexRange, Entry, KvClient, KvError, type StandardSchema } from '@kvstore/client';

/** Bypasses type checking, to pass what plain JavaScript could. */
const any = (value: unknown): never => value as never;

const sent: { url: string; body: string }[] = [];
const ANSWER = { version: 1, revision: 1, succeeded: true };
const clientAnswering = (text: string): KvClient =>
  new KvClient('store.invalid', {
    fetch: (url, { body = '' }) => {
      sent.push({ url, body: Buffer.from(body as string).toString() });
      return Promise.resolve(new Response(text, { headers: { 'kv-revision': '1' } }));
    },
  });
const kv = clientAnswering(JSON.stringify(ANSWER));
const schema: StandardSchema = {
  '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) },
};
const circular: Record<string, unknown> = {};
circular['self'] = circular;

beforeEach(() => {
  sent.length = 0;
});

function refusal(cause: string): unknown {
  const message = expect.stringContaining(cause) as string;
  return expect.objectContaining({ name: 'KvError', code: 'INVALID_ARGUMENT', message });
}

test.each<[string, () => Promise<unknown>]>([
  ['the key must be a string, not undefined', () => kv.get(any(undefined))],
  ['the key must be a string, not 7', () => kv.put(any(7), '')],
  ['the key must be a string, not null', () => kv.delete(any(null))],
  ['the key is empty', () => kv.expire('', 1)],
  ['the key has half of a surrogate pair', () => kv.increment('\ud800')],
  ['the key must be a string, not an Object', () => kv.history(any({})).next()],
  ['the key must be a string', () => kv.collection('users/', schema).get(any(undefined))],
  ['keys must be an array', () => kv.getMany(any('abc'))],
  ['a URL, which cannot hold ".."', () => kv.call('SinkGet', { name: '..' })],
  ['not the BigInt 1', () => kv.increment('n', any(1n))],
  ['the amount must be an integer', () => kv.increment('n', 1.5)],
  ['does not support ttl', () => kv.deleteRange('n', any({ ttl: 60 }))],
  ['needs whole seconds', () => kv.increment('n', 1, { ttl: 1.5 })],
  [
    'a patch must not be a string: pass the object itself, or use put()',
    () => kv.patch('k', '{"a":1}'),
  ],
  ['a patch must be a JSON value, not undefined', () => kv.patch('k', undefined)],
  ['JSON cannot hold NaN', () => kv.patch('k', { removed: NaN })],
  ['the key keeps its time to live', () => kv.patch('k', {}, any({ ttl: 60 }))],
  ['does not support tags', () => kv.patch('k', {}, any({ tags: {} }))],
  [
    'does not support idempotencyKey',
    () => kv.collection('', schema).patch('k', {}, any({ idempotencyKey: 'a' })),
  ],
  ['does not support ifRevision', () => kv.deleteRange('a', any({ ifRevision: 1 }))],
  ['does not support ifExists', () => kv.update('k', () => 1, any({ ifExists: true }))],
  ['change must be a function', () => kv.update('k', any(1))],
  ['options must be an object, not 60', () => kv.put('k', '', any(60))],
  ['ttl: NaN is not a duration', () => kv.put('k', '', { ttl: NaN })],
  ['ttl: -1 is not a duration', () => kv.put('k', '', { ttl: -1 })],
  ['less than a millisecond', () => kv.put('k', '', { ttl: 0.0001 })],
  ['remove the expiry', () => kv.expire('k', 0)],
  ['whole seconds', () => kv.lease(1.5)],
  ['ifRevision must be an integer', () => kv.put('k', '', { ifRevision: NaN })],
  ['ifRevision is null', () => kv.delete('k', { ifRevision: any(null) })],
  ['ifExists must be true or false', () => kv.put('k', '', { ifExists: any('false') })],
  ['contradicts ifExists', () => kv.put('k', '', { ifRevision: 0, ifExists: true })],
  ['idempotencyKey is empty', () => kv.put('k', '', { idempotencyKey: '' })],
  ['contentType is empty', () => kv.put('k', '', { contentType: '' })],
  ['contentType must be', () => kv.put('k', '', { contentType: 'a\nb' })],
  ['no lease has the id 0', () => kv.put('k', '', { lease: 0 })],
  ['lease must be an integer', () => kv.put('k', '', { lease: any({ id: '1' }) })],
  ['tags must be an object, not a Map', () => kv.put('k', '', { tags: any(new Map()) })],
  ['the tag "n" must be a string', () => kv.put('k', '', { tags: { n: any(1) } })],
  ['cannot contain "="', () => kv.put('k', '', { tags: { 'a=b': '' } })],
  ['timeout must be 1 ms to 24 days', () => kv.get('k', { timeout: 0 })],
  ['timeout must be 1 ms to 24 days', () => kv.get('k', { timeout: '30d' })],
  ['signal must be an AbortSignal', () => kv.get('k', { signal: any(new AbortController()) })],
  ['retry must be true or false', () => kv.get('k', { retry: any(3) })],
  ['revision must be an integer', () => kv.get('k', { revision: NaN })],
  ['consistency must be one of', () => kv.count('', { consistency: any('') })],
  ['limit must be an integer', () => kv.list('', { limit: -1 }).next()],
  ['a range has no member prefx', () => kv.keys(any({ prefx: 'a' })).next()],
  ['a range must be a prefix', () => kv.deleteRange(any(undefined))],
  ['prefix must be a string', () => kv.deleteRange({ prefix: any(null), start: 'a' })],
  ['the source must be a stream', () => kv.putStream('k', any('file.txt'))],
  ['the name of a lock is empty', () => kv.lock('')],
  ['wait: "soon" is not a duration', () => kv.lock('job', { wait: any('soon') })],
  ['job must be a function', () => kv.withLock('job', any({ ttl: 5 }))],
  ['there is no operation "Nothing"', () => kv.call(any('Nothing'), any({}))],
  ['prefix must be a string', () => kv.call('DeleteRange', { prefix: any(['a']), start: 'a' })],
  ['conditions has no member', () => kv.call('Delete', { key: 'k', conditions: any({ rev: 1 }) })],
  ['value must be a string', () => kv.call('Put', { key: 'k', value: any(Uint8Array.of(1)) })],
  ['JSON cannot hold NaN', () => kv.call('LeaseGrant', { ttl_seconds: NaN })],
  ['JSON cannot hold a Map', () => kv.put('k', new Map([[1, 2]]))],
  ['JSON cannot hold a Set (member "b")', () => kv.put('k', { a: [{ b: new Set([1]) }] })],
  ['JSON cannot hold NaN', () => kv.put('k', NaN)],
  ['JSON cannot hold Infinity', () => kv.put('k', [Infinity])],
  ['time looks like seconds', () => kv.series('s').append([{ time: 1_798_372_800, value: 1 }])],
  ['from looks like seconds', () => kv.series('s').latest({ from: 1_798_372_800 })],
  ["write '60s' or '60ms'", () => kv.series('s').latest({ step: any(60) })],
  ['JSON cannot hold a Promise', () => kv.put('k', Promise.resolve(1))],
  ['JSON cannot hold an Error', () => kv.put('k', new Error('lost'))],
  ['JSON cannot hold a RegExp', () => kv.put('k', /a/)],
  ['JSON cannot hold a Uint8Array', () => kv.put('k', { bytes: Uint8Array.of(1) })],
  ['JSON cannot hold a function', () => kv.put('k', { run: () => 1 })],
  ['JSON cannot hold an invalid Date', () => kv.put('k', new Date(NaN))],
  ['JSON cannot hold NaN', () => kv.put('k', Object.assign([], { toJSON: () => NaN }))],
  ['or a valid Date', () => kv.findOne('at', new Date(NaN))],
  ['circular', () => kv.put('k', circular)],
  ['the value has half of a surrogate pair', () => kv.put('k', '😀'.slice(0, 1))],
  ['undefined is not a value', () => kv.put('k', undefined)],
])('rejected without affecting a valid call: %s', async (cause, call) => {
  const [bad, good] = await Promise.allSettled([call(), kv.put('good', 'x')]);
  expect(bad).toEqual({ status: 'rejected', reason: refusal(cause) });
  expect(good.status).toBe('fulfilled');
  expect(sent.map(({ body }) => body)).toEqual(['x']);
});

test.each<[string, () => unknown]>([
  ['the address of a gateway must be a string', () => new KvClient(any(undefined))],
  ['namespace is empty', () => kv.namespace('')],
  ['namespace must be a string', () => kv.namespace(any(undefined))],
  ['token must be', () => new KvClient('a', { token: 'a\nb' })],
  ['not both', () => new KvClient('a', { token: 'a', user: { username: 'a', password: 'b' } })],
  ['the header "a b"', () => new KvClient('a', { headers: { 'a b': '' } })],
  ['fetch must be a function', () => new KvClient('a', { fetch: any('fetch') })],
  ['a check must be an entry', () => kv.atomic().check(any(undefined))],
  ['the revision of a check', () => kv.atomic().check(any({ key: 'k' }))],
  ['does not support ifRevision', () => kv.atomic().set('k', '', any({ ifRevision: 1 }))],
  ['the amount must be an integer', () => kv.atomic().add('k', NaN)],
  ['the schema must be', () => kv.collection('users/', any({}))],
  ['fromRevision must be an integer', () => kv.watch('', { fromRevision: NaN })],
])('thrown: %s', (cause, call) => {
  expect(call).toThrow(refusal(cause) as Error);
});

test('toJSON, class instances and undefined members are accepted', async () => {
  class Point {
    x = 1;
    move = (): number => this.x++;
  }
  const value = { at: new Date(0), point: new Point(), none: undefined, bytes: Buffer.of(1) };
  await kv.put('k', value);
  expect(sent[0]?.body).toBe(JSON.stringify(value));
});

test('a Date is matched as the text that JSON stores for it', async () => {
  const dates = [new Date(0), new Date(1), new Date(2)] as const;
  await kv.countMatches('at', indexRange({ eq: dates[0], from: dates[1], to: dates[2] }));
  for (const date of dates)
    expect(decodeURIComponent(JSON.stringify(sent))).toContain(date.toJSON());
});

test('null for an optional part of a connection, and a number as a header, are accepted', () => {
  for (const options of [
    { fetch: null, WebSocket: null, headers: null },
    { headers: { 'x-id': 5 } },
  ]) {
    expect(new KvClient('store.invalid', any(options))).toBeInstanceOf(KvClient);
  }
});

test('a time to live of 0 means no expiry', async () => {
  await kv.put('k', '', { ttl: 0 });
  await kv.atomic().set('k', '', { ttl: 0 }).commit();
  expect(sent[0]?.url).not.toContain('ttl');
  expect(sent[1]?.body).toContain('"ttl_seconds":0');
});

test('the prefix "0" is sent, and an undefined namespace is that of the client', async () => {
  await kv.deleteRange({ prefix: '0', end: 'z' });
  await kv.namespace('mine').call('List', { namespace: any(undefined) });
  expect(sent[0]?.url).toContain('prefix=0&');
  expect(sent[1]?.url).toContain('namespace=mine');
});

test('a response that is not JSON throws a KvError', async () => {
  await expect(clientAnswering('<html>').get('k')).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});

test('invalid JSON throws with its key when it is used, and a listing continues', async () => {
  const json = (key: string, value: string) => ({ key, value, content_type: 'application/json' });
  const page = { entries: [json('c/bad', '{bad'), json('c/good', '1')] };
  const listed: Entry[] = [];
  const collection = clientAnswering(JSON.stringify(page)).collection('c/', schema);
  for await (const entry of collection.list()) listed.push(entry);
  const bytes = Buffer.from('{bad');
  const large = new Entry({ ...json('c/bad', ''), omitted_bytes: 4 }, { bytes });
  for (const bad of [listed[0], large]) {
    expect(() => bad?.value).toThrow(KvError);
    expect(() => bad?.value).toThrow('"c/bad"');
    expect(bad?.text()).toBe('{bad');
  }
  expect(listed[1]?.value).toBe(1);
});
