/** Reads that may find nothing, or something outdated, through Apollo Client with its default cache. */
import 'reflect-metadata';
import { ApolloClient, gql, HttpLink, InMemoryCache } from '@apollo/client';
import { KvClient } from '@kvstore/client';
import { GatewayHarness } from '../../../test-support/gateway-harness.ts';
import { ask } from '../../../test-support/graphql-client.ts';

let gateway: GatewayHarness;
let kv: KvClient;
let apollo: ApolloClient;

beforeAll(async () => {
  gateway = await new GatewayHarness().start();
  kv = new KvClient(`127.0.0.1:${gateway.gateway.httpPort}`, { timeout: '60s' });
  await kv.call('IndexAdd', { name: 'from', prefix: 'e/', fields: ['/from'] });
});
beforeEach(async () => {
  for (const [from, to] of ['ab', 'bc', 'cd']) await kv.put(`e/${from}`, { from, to });
  const uri = `http://127.0.0.1:${gateway.gateway.httpPort}/graphql?timeout=60s`;
  apollo = new ApolloClient({ cache: new InMemoryCache(), link: new HttpLink({ uri }) });
});
afterAll(() => gateway.close());

interface Page {
  readonly page: {
    readonly nextCursor?: string;
    readonly pageInfo?: { readonly endCursor: string };
  };
}

test.each([
  ['keys(prefix: "e/"', 'pageInfo { endCursor }', 'e/c'],
  ['keys(prefix: "e/", reverse: true', 'pageInfo { endCursor }', 'e/a'],
  ['index(name: "from"', 'nextCursor', 'e/c'],
])('page 2 of %s) does not undo a mutation in the cache', async (field, cursor, unchanged) => {
  const query = gql`query ($first: Int, $after: String) {
    page: ${field}, first: $first, after: $after) { nodes { id text } ${cursor} }
  }`;
  const page = (await apollo.query<Page>({ query, variables: { first: 1 } })).data?.page;
  const one = gql('{ key(key: "e/b") { id text } }');
  await apollo.query({ query: one });
  await apollo.mutate({
    mutation: gql('mutation { put(input: { key: "e/b", text: "{}" }) { entry { id text } } }'),
  });
  const after = page?.nextCursor ?? page?.pageInfo?.endCursor;
  const { data } = await apollo.query({ query, variables: { first: 2, after } });
  expect(apollo.readQuery({ query: one })).toMatchObject({ key: { text: '{}' } });
  expect(data).toMatchObject({
    page: { nodes: [{ text: '{"from":"b","to":"c"}' }, { id: `default/${unchanged}` }] },
  });
});

test('two traversals keep their own depths in the cache', async () => {
  const from = (start: string) =>
    gql`{ traverse(index: "from", start: ["${start}"], follow: "/to") { nodes { name depth } } }`;
  for (const start of 'ac') await apollo.query({ query: from(start) });
  const nodes = ['a', 'b', 'c', 'd'].map((name, depth) => ({ name, depth }));
  expect(apollo.readQuery({ query: from('a') })).toMatchObject({ traverse: { nodes } });
});

test('a missing schema, lock or lease is null, and the other fields are answered', async () => {
  const query = gql`
    query ($lease: BigInt!) {
      key(key: "e/a") {
        key
      }
      findSchema(prefix: "s/") {
        schema
      }
      findLock(name: "lock") {
        lease
      }
      findLease(lease: $lease) {
        lease
      }
    }
  `;
  const read = async (lease: unknown) =>
    (await apollo.query({ query, variables: { lease }, fetchPolicy: 'no-cache' })).data;
  expect(await read(999)).toMatchObject({
    key: { key: 'e/a' },
    findSchema: null,
    findLock: null,
    findLease: null,
  });
  const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 600 });
  await kv.call('LockAcquire', { name: 'lock', lease });
  await ask(gateway, 'mutation { schemaSet(input: { prefix: "s/", schema: "{}" }) { schema } }');
  expect(await read(lease)).toMatchObject({
    findSchema: { schema: '{}' },
    findLock: { lease },
    findLease: { lease },
  });
  expect((await ask(gateway, '{ findLock(name: "a", namespace: "No") { lease } }')).code).toBe(
    'INVALID_ARGUMENT',
  );
});

const FIND =
  'query ($index: String = "from", $eq: [String!]!) { findOne(index: $index, eq: $eq) { key } }';

test('findOne answers the match or null, and an error for an unknown index', async () => {
  expect((await ask(gateway, FIND, { eq: 'b' })).data).toEqual({ findOne: { key: 'e/b' } });
  for (const eq of ['x', '']) {
    expect(await ask(gateway, FIND, { eq })).toMatchObject({ code: 'OK', data: { findOne: null } });
  }
  expect((await ask(gateway, FIND, { index: 'typo', eq: 'b' })).code).toBe('KEY_NOT_FOUND');
});

test.each([[undefined], [null], [[]], [{}], [[null]]])(
  'findOne refuses the value %j',
  async (eq) => {
    const { code, data } = await ask(gateway, FIND, { eq });
    expect([code, data?.['findOne'] ?? null]).toEqual(['INVALID_ARGUMENT', null]);
  },
);
