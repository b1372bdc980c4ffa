/** Transactions whose values are uploaded, in combination with schemas, indexes, limits and old processes. */
import 'reflect-metadata';
import type { KvClient } from '@kvstore/client';
import { type NestedOperation } from '@kvstore/state-machine';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { nested, nestedPut } from '../../test-support/nested-writes.ts';

const KIB = 1_024;
const CALLER = { kind: 'caller', principal: 'anonymous' } as const;
const json = (mail: unknown, kib: number): string =>
  JSON.stringify({ mail, more: 'x'.repeat(kib * KIB) });
const many = (count: number, kib: number) =>
  Array.from({ length: count }, (_, n) => nestedPut(`k${n}`, json('a', kib)));

const gateway = gatewayForAllTests();
const { client } = gateway;
let kv: KvClient;

beforeAll(() => {
  kv = gateway.connect({ retry: false });
});
beforeEach(() => client.clear());

function transact(success: readonly NestedOperation[], failure: readonly NestedOperation[] = []) {
  return gateway.gateway.service.stores.of(CALLER).kv.transact(nested(success, failure), 60_000);
}

test('128 values of 12 KiB are one revision, and a listing has them all', async () => {
  expect(await transact(many(128, 12))).toMatchObject({ kind: 'nested', revision: 1 });
  const { entries = [] } = await kv.call('List', { prefix: 'k', limit: 1_000 });
  expect(entries.map((entry) => entry.omitted_bytes)).toEqual(Array.from({ length: 128 }));
});

test('1,000 values of 1 KiB share one upload', async () => {
  const writes = jest.spyOn(client, 'write');
  expect(await transact(many(1_000, 1))).toMatchObject({ kind: 'nested', revision: 1 });
  expect(writes.mock.calls.filter(([{ kind }]) => kind === 'upload-begin')).toHaveLength(1);
  writes.mockRestore();
});

test('values that share an upload are validated one by one', async () => {
  const schema = JSON.stringify({ properties: { mail: { type: 'string' } } });
  await kv.call('SchemaSet', { prefix: 'k', schema, compatibility: 'none' });
  expect(await transact([...many(1_000, 1), nestedPut('k', json(1, 2))])).toMatchObject({
    code: 'SCHEMA_VIOLATION',
    detail: expect.stringContaining('/mail'),
  });
  expect(await transact(many(1_000, 1))).toMatchObject({ kind: 'nested' });
});

test('values that the answer omits are read only up to a limit', async () => {
  await kv.put('a', 'v'.repeat(300_000), { tags: { t: 'u' } });
  const gets = Array.from({ length: 1_000 }, () => ({ type: 'get', key: 'a' }) as const);
  const reads = jest.spyOn(client, 'get');
  const operations = [{ type: 'put', key: 'b', value: '' } as const, ...gets];
  const { results = [] } = await kv.call('Transaction', { operations });
  expect(reads.mock.calls.length).toBeLessThan(100);
  reads.mockRestore();
  expect(results.at(-1)?.entry).toMatchObject({ omitted_bytes: 300_000, tags: { t: 'u' } });
  const { checksum, ...rest } = results[20]?.entry ?? {};
  expect(checksum).toBe(results[1]?.entry?.checksum);
  expect(results.at(-1)?.entry).toEqual(rest);
});

test('a large value has a key that is not UTF-8, in a nested list', async () => {
  const put = nestedPut(Uint8Array.of(0xff, 0), json('a', 700));
  expect(
    await transact([{ kind: 'branch', compares: [], success: [put], failure: [] }]),
  ).toMatchObject({ branches: [true, true] });
  const read = {
    consistency: { kind: 'eventual' },
    minRevision: undefined,
    atRevision: undefined,
  } as const;
  const found = await client.get({ namespace: 'default', key: put.key, ...read }, 1_000);
  if (found.kind !== 'found') throw new Error(found.kind);
  const whole = await gateway.gateway.service.kv.values.readWhole(found.entry, 60_000);
  expect(whole instanceof Uint8Array && Buffer.compare(whole, put.value)).toBe(0);
});

test('values that are uploaded only to fit are validated and indexed as any others', async () => {
  const schema = JSON.stringify({ properties: { mail: { type: 'string' } } });
  await kv.call('SchemaSet', { prefix: 'u/', schema, compatibility: 'none' });
  await kv.call('IndexAdd', { name: 'mail', prefix: 'u/', fields: ['/mail'], unique: true });
  const both = (mail: unknown) => [
    nestedPut('u/a', json(mail, 300)),
    nestedPut('u/b', json('b', 200)),
  ];
  expect(await transact(both(1))).toMatchObject({ code: 'SCHEMA_VIOLATION' });
  expect(await transact([], [nestedPut('u/a', json(1, 0))])).toMatchObject({
    code: 'SCHEMA_VIOLATION',
  });
  expect(await transact([nestedPut('u/a', json('a', 400))])).toMatchObject({
    code: 'SCHEMA_VIOLATION',
  });
  expect(await transact(both('b'))).toMatchObject({ code: 'UNIQUE_VIOLATION' });
  expect(await transact(both('a'))).toMatchObject({ kind: 'nested' });
  expect(await transact([nestedPut('u/a', '', { keepsValue: true })])).toMatchObject({
    kind: 'nested',
  });
});

test('the uploads of a refused transaction are discarded', async () => {
  await kv.call('QuotaSet', { namespace: 'default', bytes: 1_000 * KIB });
  const refused = [nestedPut('a', json('a', 800)), nestedPut('b', '', { keepsValue: true })];
  expect(await transact(refused)).toMatchObject({ code: 'KEY_NOT_FOUND' });
  expect(await transact(many(2, 600))).toMatchObject({ code: 'QUOTA_EXCEEDED' });
  expect(await transact(many(2, 490))).toMatchObject({ kind: 'nested', revision: 1 });
});

test.each<[string, () => readonly NestedOperation[], RegExp]>([
  ['a value above 16 MiB', () => many(1, 16 * KIB), /the limit is 16777216/],
  ['too many bytes in small values', () => many(16, 300), /more than 4194304 bytes/],
  [
    'too many bytes in keys',
    () => Array.from({ length: 1_000 }, (_, n) => nestedPut(`${n}`.padEnd(400), json('a', 1))),
    /The limit is 360448/,
  ],
])('%s: refused before anything is sent', async (_, operations, detail) => {
  client.lastWrite = undefined;
  expect(await transact(operations())).toMatchObject({
    code: 'VALUE_TOO_LARGE',
    detail: expect.stringMatching(detail),
  });
  expect(client.lastWrite).toBeUndefined();
});
