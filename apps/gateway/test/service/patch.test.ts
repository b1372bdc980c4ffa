/** Merge patches over REST, in combination with other writers, schemas and indexes. */
import 'reflect-metadata';
import { gzipSync } from 'node:zlib';
import type { KvClient } from '@kvstore/client';
import { gatewayForAllTests, problemOf } from '../../test-support/gateway-harness.ts';

const KEYS = '/api/v1/keys/';
const gateway = gatewayForAllTests();
const { client } = gateway;
const connect = () => gateway.connect({ retry: false });
let kv: KvClient;

beforeAll(() => {
  kv = connect();
});
beforeEach(() => client.clear());

function send(target: string, body: string | Buffer, more: Record<string, string> = {}) {
  const headers = { 'content-type': 'application/merge-patch+json; charset=utf-8', ...more };
  return gateway.request(KEYS + target, { method: 'PATCH', headers, body });
}
/** Each patch uses a new client, because one client serializes the writes to a key. */
const patch = (key: string, members: object, more: object = {}) =>
  connect().call('Patch', { key, patch: JSON.stringify(members), ...more });
const stored = async (key: string) => (await gateway.request(KEYS + key)).text;
const setSchema = (schema: object) =>
  kv.call('SchemaSet', { prefix: 'u/', schema: JSON.stringify(schema) });

test('a patch keeps digits, content type, tags and lease', async () => {
  const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 60 });
  const attributes = { content_type: 'text/plain', tags: { team: 'a' }, lease };
  await kv.call('Put', { key: 'k', value: '{"id":9007199254740993,"old":1}', ...attributes });
  const answer = await send('k', '{"price":1.10,"old":null}', { 'if-match': '"1"' });
  expect([answer.status, answer.headers['etag']]).toEqual([200, '"2"']);
  const value = '{"id":9007199254740993,"price":1.10}';
  expect(await kv.call('Get', { key: 'k' })).toMatchObject({ value, ...attributes });
  expect((await send('k', '{}', { 'if-match': '"1"' })).status).toBe(412);
  expect((await send('k?if_version=1', '{}')).status).toBe(412);
});

test('a body sent with ttl is applied or refused, and never dropped', async () => {
  await kv.put('k', {});
  const asJson = { 'content-type': 'application/json' };
  expect(problemOf(await send('k?ttl=1h', '{"b":1}', asJson)).detail).toMatch(/merge-patch/);
  expect((await send('k?ttl=1h', '{"a":1}')).json()).toHaveProperty('expires_at');
  for (const none of ['', '{}', 'null'])
    expect((await send('k?ttl=2h', none, asJson)).status).toBe(200);
  expect(await stored('k')).toBe('{"a":1}');
});

test.each([
  [/is not JSON \(at byte 5/, '{"a":}'],
  [/patch is empty/, ''],
  [/"a" twice/, '{"a":1,"\\u0061":2}'],
  [/deeper than 64/, `{"a":${'['.repeat(100_000)}`],
  [/not UTF-8/, Buffer.from('"\xff"', 'latin1')],
  [/327680/, `{"a":"${'x'.repeat(400_000)}"}`],
])('a bad patch is refused: %s', async (reason, body) => {
  await kv.put('k', {});
  expect(problemOf(await send('k', body)).detail).toMatch(reason);
  expect(await stored('k')).toBe('{}');
});

test('a compressed value is refused', async () => {
  const headers = { 'content-encoding': 'gzip' };
  await gateway.request(`${KEYS}k`, { method: 'PUT', headers, body: gzipSync('{}') });
  expect(problemOf(await send('k', '{}'))).toMatchObject({
    status: 409,
    reason: 'not-json',
    detail: expect.stringContaining('compressed'),
  });
});

test('indexes follow a patch, and a unique one refuses it', async () => {
  await kv.call('IndexAdd', { name: 'mail', prefix: 'u/', fields: ['/mail'], unique: true });
  await kv.put('u/a', { mail: 'a' });
  await kv.put('u/b', { mail: 'b' });
  await expect(patch('u/a', { mail: 'b' })).rejects.toMatchObject({ code: 'UNIQUE_VIOLATION' });
  await patch('u/a', { mail: 'c' });
  expect(await kv.call('IndexQuery', { name: 'mail' })).toMatchObject({
    entries: [{ key: 'u/b' }, { key: 'u/a' }],
  });
});

test.each([
  ['outside', 'k', 100],
  ['under', 'u/k', 60],
])('100 concurrent patches %s a schema lose no member', async (_where, key, accepted) => {
  await setSchema({ maxProperties: 60 });
  await kv.put(key, {});
  const names = Array.from({ length: 100 }, (_, n) => `m${n}`);
  const results = await Promise.allSettled(names.map((name) => patch(key, { [name]: 1 })));
  const applied = names.filter((_, n) => results[n]?.status === 'fulfilled');
  expect(applied).toHaveLength(accepted);
  expect(Object.keys(JSON.parse(await stored(key)) as object).sort()).toEqual(applied.sort());
});

describe('under a schema', () => {
  beforeEach(async () => {
    await setSchema({ maxProperties: 2 });
    await kv.put('u/k', {});
  });

  /** The writes of another principal do not wait for the patches of these tests. */
  const other = () => gateway.gateway.service.stores.of({ kind: 'caller', principal: 'other' }).kv;
  const putOf = (value: object) =>
    ({
      kind: 'put',
      namespace: 'default',
      key: Buffer.from('u/k'),
      conditions: [],
      principal: 'other',
      idempotencyKey: undefined,
      value: Buffer.from(JSON.stringify(value)),
      contentType: 'application/json',
      tags: [],
      ttlMs: undefined,
    }) as const;

  function writeAfterNextRead(value: object): void {
    const get = client.get.bind(client);
    client.get = async (request, timeoutMs) => {
      client.get = get;
      const found = await get(request, timeoutMs);
      await other().write(putOf(value), 60_000);
      return found;
    };
  }

  test('a patch is validated again if the key is written in between', async () => {
    writeAfterNextRead({ a: 1, b: 1 });
    await expect(patch('u/k', { c: 1 })).rejects.toMatchObject({ code: 'SCHEMA_VIOLATION' });
    writeAfterNextRead({ a: 2 });
    await patch('u/k', { b: 2 });
    expect(await stored('u/k')).toBe('{"a":2,"b":2}');
  });

  test('a key that is created in between is validated too', async () => {
    await kv.delete('u/k');
    writeAfterNextRead({ a: 1, b: 1 });
    await expect(patch('u/k', { c: 1 })).rejects.toMatchObject({ code: 'SCHEMA_VIOLATION' });
  });

  test('a retry gets the first answer, also if its result would now be invalid', async () => {
    const once = () => patch('u/k', { c: 1 }, { idempotency_key: 'once' });
    const first = await once();
    for (const value of [{ a: 1 }, { a: 1, b: 1 }]) {
      await kv.put('u/k', value);
      expect(await once()).toEqual(first);
      expect(await stored('u/k')).toBe(JSON.stringify(value));
    }
  });

  test('patches and puts of one key keep the order in which they came', async () => {
    await kv.put('u/k', { a: 1, b: 1 });
    const put = putOf({});
    const merge = { ...put, kind: 'patch', patch: Buffer.from('{"c":1}') } as const;
    const outcomes = [put, merge, merge, put].map((each) => other().write(each, 60_000));
    expect(await Promise.all(outcomes)).toMatchObject([3, 4, 5, 6].map((version) => ({ version })));
  });

  test('a failed condition is reported before a violation', async () => {
    const refused = patch('u/k', { a: 1, b: 1, c: 1 }, { conditions: { version: 7 } });
    await expect(refused).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
  });
});
