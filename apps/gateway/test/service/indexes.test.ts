/** Tests how index builds, counts and unique violations are reported to a client. */
import 'reflect-metadata';
import type { ServiceError } from '@grpc/grpc-js';
import type { KvClient } from '@kvstore/client';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { errorDetails, GrpcTestClient } from '../../test-support/grpc-client.ts';

const MAIL = { prefix: 'u/', fields: ['nocase:/mail'], unique: true };
let gateway: GatewayHarness;
let kv: KvClient;

beforeEach(async () => {
  gateway = await new GatewayHarness().start();
  kv = gateway.connect();
  await kv.put('u/ann', { mail: 'ann' });
});
afterEach(() => gateway.close());

async function graphql(query: string): Promise<unknown> {
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ query });
  return (await gateway.request('/graphql', { method: 'POST', headers, body })).json();
}

test('addIndex throws on duplicates, and reports the keys that it leaves out', async () => {
  await kv.put('u/twin', { mail: 'ANN' });
  await expect(kv.addIndex('mail', MAIL)).rejects.toMatchObject({
    code: 'CONDITION_FAILED',
    message: expect.stringContaining('"u/ann" and "u/twin"') as string,
  });
  await kv.put('u/twin', {});
  expect(await kv.addIndex('mail', MAIL)).toMatchObject({
    keys: 1,
    leftOutKeys: 1,
    warning: undefined,
  });
});

test('addIndex waits for a build that outlasts its first request', async () => {
  await Promise.all(Array.from({ length: 200 }, (_, n) => kv.put(`u/${n}`, { mail: `${n}` })));
  const onProgress = () => gateway.client.step();
  expect(await kv.addIndex('mail', { ...MAIL, onProgress, timeout: '6s' })).toMatchObject({
    keys: 201,
  });
});

test('a unique violation names its index in every protocol, also in a batch and a transaction', async () => {
  await kv.addIndex('by.mail', MAIL);
  const named = { code: 'UNIQUE_VIOLATION', index: 'by.mail' };
  const twin = { mail: 'Ann' };
  const text = JSON.stringify(twin);
  expect((await gateway.put('/api/v1/keys/u/1', text)).json()).toMatchObject(named);
  const batched = await Promise.allSettled(['u/1', 'u/2', 'u/3'].map((key) => kv.put(key, twin)));
  for (const result of batched) expect(result).toMatchObject({ reason: named });
  await expect(kv.atomic().set('other', 1).set('u/1', twin).commit()).rejects.toMatchObject(named);

  const entry = `{ key: "u/1", text: ${JSON.stringify(text)} }`;
  expect(await graphql(`mutation { put(input: ${entry}) { version } }`)).toMatchObject({
    errors: [{ extensions: named }],
  });
  const batch = `mutation { batchPut(input: { entries: [${entry}] }) { results { error { code index } } } }`;
  expect(await graphql(batch)).toMatchObject({
    data: { batchPut: { results: [{ error: named }] } },
  });

  const grpc = new GrpcTestClient(gateway.gateway.grpcPort);
  const error = await grpc
    .call('Put', { key: 'u/1', value: Buffer.from(text) })
    .catch((thrown: unknown) => thrown);
  grpc.close();
  expect(errorDetails(error as ServiceError)).toMatchObject({ metadata: { index: named.index } });
});

test('a count covers all pages, and accepts no paging options', async () => {
  await kv.put('u/bob', { mail: 'bob' });
  await kv.addIndex('mail', MAIL);
  expect(
    await graphql('{ index(name: "mail", first: 1) { totalCount nodes { key } } }'),
  ).toMatchObject({ data: { index: { totalCount: 2, nodes: [{ key: 'u/ann' }] } } });
  const none = await gateway.request('/api/v1/indexes/mail?eq=eve&count_only=true');
  expect(none.json()).toMatchObject({ entries: [], count: 0 });
  for (const option of [{ limit: 1 }, { keys_only: true }, { cursor: 'x' }]) {
    await expect(
      kv.call('IndexQuery', { name: 'mail', count_only: true, ...option }),
    ).rejects.toThrow('counts all matches');
  }
});
