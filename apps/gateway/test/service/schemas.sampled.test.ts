/** Writes under a schema: every way to write is validated, in order, and bad input delays no other request. */
import 'reflect-metadata';
import { gzipSync } from 'node:zlib';
import type { ServiceError } from '@grpc/grpc-js';
import type { KvClient } from '@kvstore/client';
import { longTest } from '@kvstore/testing';
import { gatewayForAllTests, problemOf } from '../../test-support/gateway-harness.ts';
import { ask } from '../../test-support/graphql-client.ts';
import { errorDetails, GrpcTestClient } from '../../test-support/grpc-client.ts';

const KEYS = '/api/v1/keys/';
const USER = { type: 'object', required: ['mail'], properties: { mail: { type: 'string' } } };
const [GOOD, BAD] = ['{"mail":"a"}', '{"mail":1}'];
const REFUSED = { code: 'SCHEMA_VIOLATION' };
const BACKTRACKS = { pattern: '^(a+)+$' };
const ENDLESS = JSON.stringify(`${'a'.repeat(60)}!`);

const gateway = gatewayForAllTests();
let kv: KvClient;

beforeAll(() => {
  kv = gateway.connect({ retry: false });
});
beforeEach(async () => {
  gateway.client.clear();
  await setSchema('u/', USER);
});

function setSchema(prefix: string, schema: object) {
  return kv.call('SchemaSet', { prefix, schema: JSON.stringify(schema), compatibility: 'none' });
}

const put = (key: string, body: string | Uint8Array, headers = {}) =>
  gateway.put(`${KEYS}${key}?timeout=60s`, body, headers);

test.each(['hot', 'node'] as const)('the %s edge answers 422 with a pointer', async (edge) => {
  const send = (key: string, body: string) =>
    gateway.request(KEYS + key, { method: 'PUT', body }, edge);
  expect(problemOf(await send('u/a', BAD))).toMatchObject({
    ...REFUSED,
    status: 422,
    key: 'u/a',
    prefix: 'u/',
    schema_version: 1,
    pointer: '/mail',
    detail:
      'Nothing was changed: "u/a" does not match version 1 of the schema of "u/": /mail must be string.',
  });
  expect((await send('u/a', GOOD)).status).toBe(201);
  expect((await send('u', BAD)).status).toBe(201);
});

test('gRPC, GraphQL, batches, transactions and locks are validated', async () => {
  const grpc = new GrpcTestClient(gateway.gateway.grpcPort);
  const error = await grpc
    .call('Put', { key: 'u/a', value: Buffer.from(BAD) })
    .catch((it: unknown) => it);
  grpc.close();
  expect(errorDetails(error as ServiceError).reason).toBe(REFUSED.code);
  const mutation =
    'mutation ($text: String) { put(input: {key: "u/a", text: $text}) { revision } }';
  expect(await ask(gateway, mutation, { text: BAD })).toMatchObject(REFUSED);
  const entries = [
    { key: 'u/a', value: BAD },
    { key: 'u/b', value: GOOD },
  ];
  expect((await kv.call('BatchPut', { entries })).results).toMatchObject([
    REFUSED,
    { status: 'ok' },
  ]);
  const [bad, other] = [
    { type: 'put', ...entries[0]! } as const,
    { type: 'put', key: 'x', value: '' } as const,
  ];
  const compare = [{ key: 'u/b', target: 'exists', number: 0 } as const];
  for (const request of [
    { operations: [other, bad] },
    { compare, success: [other], failure: [bad] },
    { operations: [{ type: 'add', key: 'u/n', by: 1 } as const] },
  ]) {
    await expect(kv.call('Transaction', request)).rejects.toMatchObject(REFUSED);
  }
  const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 60 });
  await expect(kv.call('LockAcquire', { name: 'u/lock', lease })).rejects.toMatchObject(REFUSED);
  expect((await kv.call('List', {})).entries).toMatchObject([{ key: 'u/b' }]);
});

test.each([
  ['no JSON', 'mail', /the value is not JSON/],
  ['empty', '', /the value is not JSON/],
  ['not UTF-8', Buffer.from('{"mail":"\xff"}', 'latin1'), /not UTF-8/],
  ['deep', '['.repeat(100_000) + ']'.repeat(100_000), /more than 64 levels/],
  ['a member twice', '{"mail":1,"m\\u0061il":"a"}', /"mail" twice/],
  ['an endless number', '{"mail":"a","n":1e999}', /beyond the range/],
  ['in chunks', JSON.stringify({ mail: 'x'.repeat(400_000) }), /larger than 320 KiB/],
])('a value that is %s is refused', async (_, value, says) => {
  expect(problemOf(await put('u/a', value))).toMatchObject({
    ...REFUSED,
    detail: expect.stringMatching(says) as string,
  });
});

test('a prefix with braces gets a warning that it is no pattern', async () => {
  expect((await setSchema('users/{id}/', USER)).schema?.warnings).toEqual([
    expect.stringMatching(/literal text.* begin with "users\/",/),
  ]);
});

test('a compressed value is refused, and one with a byte-order mark is not', async () => {
  const answer = await put('u/a', gzipSync(GOOD), { 'content-encoding': 'gzip' });
  expect(problemOf(answer).detail).toMatch(/compressed/);
  expect((await put('u/a', `\uFEFF${GOOD}\r\n`)).status).toBe(201);
});

test('an upload that began before the schema is refused at its end', async () => {
  async function* parts() {
    yield new Uint8Array(1_000_000);
    await setSchema('late/', {});
    yield new Uint8Array(1);
  }
  const { kv: api } = gateway.gateway.service.stores.of({ kind: 'caller', principal: 'anonymous' });
  const attributes = { namespace: 'default', key: Buffer.from('late/a'), principal: 'anonymous' };
  const content = { conditions: [], tags: [], contentType: 'text/plain', ttlMs: undefined };
  const request = { kind: 'put', ...attributes, ...content, idempotencyKey: undefined } as const;
  const done = await api.putParts(request, { bytes: undefined, parts: parts() }, 60_000);
  expect(done).toMatchObject(REFUSED);
});

test('a change takes effect with the next write, whether it is stricter or looser', async () => {
  expect((await put('u/a', GOOD)).status).toBe(201);
  await setSchema('u/', { properties: { mail: { type: 'number' } } });
  expect((await put('u/a', BAD)).status).toBe(200);
  await setSchema('u/', USER);
  expect(problemOf(await put('u/a', BAD))).toMatchObject({ schema_version: 3 });
  await kv.call('SchemaDelete', { prefix: 'u/' });
  expect((await put('u/a', BAD)).status).toBe(200);
  expect((await put('u/a', GOOD)).status).toBe(200);
  expect(gateway.client.lastWrite).not.toHaveProperty('schemas');
});

test('an idempotency key repeats an outcome after a change, and does not remember a violation', async () => {
  const once = (key: string, value: string) => put(key, value, { 'idempotency-key': key });
  const { text: first } = await once('u/a', GOOD);
  expect((await once('u/b', BAD)).status).toBe(422);
  await setSchema('u/', { properties: { mail: { type: 'number' } } });
  expect((await once('u/b', BAD)).status).toBe(201);
  expect((await once('u/a', GOOD)).text).toBe(first);
});

test('pipelined writes keep their order, also when they meet the schema first', async () => {
  const head = (method: string, key: string) =>
    `${method} ${KEYS}${key}?timeout=60s HTTP/1.1\r\nhost: x\r\n`;
  const write = (key: string) => `${head('PUT', key)}content-length: ${GOOD.length}\r\n\r\n${GOOD}`;
  await setSchema('other/', {});
  for (const key of ['u/first', 'u/again']) {
    const end = `${head('GET', key)}connection: close\r\n\r\n`;
    const answers = await gateway.exchange(`${write(key)}${head('DELETE', key)}\r\n${end}`);
    expect(answers.match(/(?<=HTTP\/1\.1 )\d+/g)).toEqual(['201', '204', '404']);
  }
});

test('a pattern that backtracks is stopped, and other requests are answered meanwhile', async () => {
  await setSchema('p/', BACKTRACKS);
  await put('p/warm', '"a"');
  const entries = [ENDLESS, '"aa"'].map((value) => ({ key: 'p/same', value }));
  const request = { entries: [...entries, { key: 'p/next', value: '"a"' }] };
  const send = async () => (await kv.call('BatchPut', request)).results ?? [];
  let results = await send();
  // On a busy machine the gateway cannot tell a slow pattern from a lack of CPU time, and says so.
  while (results.some(({ code }) => code === 'OVERLOADED')) results = await send();
  const [stopped, same, next] = results;
  expect(stopped).toMatchObject({
    ...REFUSED,
    detail: expect.stringMatching(/pattern that backtracks/) as string,
  });
  // The write to another key has overtaken the slow write, and the write to the same key has waited
  // for it.
  expect(same?.mod_revision).toBeGreaterThan(next?.mod_revision ?? Infinity);
});

longTest()('alternatives that multiply with the depth of a value are stopped', async () => {
  const inner = { type: 'array', items: { $ref: '#' } };
  await setSchema('p/', { anyOf: [inner, inner, inner] });
  const answer = await put('p/a', `${'['.repeat(60)}1${']'.repeat(60)}`);
  expect(problemOf(answer).detail).toMatch(/validation was stopped/);
  expect((await put('p/a', '[[]]')).status).toBe(201);
});

longTest()('uniqueItems on a long array is done in time', async () => {
  await setSchema('p/', { uniqueItems: true });
  const items = Array.from({ length: 40_000 }, (_, n) => [n]);
  const answer = await put('p/a', JSON.stringify([[0], ...items.toReversed()]));
  expect(problemOf(answer).detail).toMatch(/0 and 40000 are equal/);
});

longTest()(
  'a write whose time runs out during its validation says that nothing was changed',
  async () => {
    await setSchema('p/', BACKTRACKS);
    const answer = await gateway.put(`${KEYS}p/a?timeout=200ms`, ENDLESS);
    expect(problemOf(answer).code).toBe('DEADLINE_EXCEEDED');
  },
);
