/** Reads that may find nothing, or something outdated, through Apollo Client with its default cache. */
import 'reflect-metadata';
import { ApolloClient, gql, HttpLink, InMemoryCache } from '@apollo/client';
import type { KvClient } from '@kvstore/client';
import { gatewayForAllTests } from '../../../test-support/gateway-harness.ts';
import { ask } from '../../../test-support/graphql-client.ts';

const gateway = gatewayForAllTests();
let kv: KvClient;
let apollo: ApolloClient;

beforeAll(async () => {
  kv = gateway.connect();
  await kv.call('IndexAdd', { name: 'from', prefix: 'e/', fields: ['/from'] });
});
beforeEach(async () => {
  for (const [from, to] of ['ab', 'bc', 'cd']) await kv.put(`e/${from}`, { from, to });
  const uri = `http://${gateway.address}/graphql?timeout=60s`;
  apollo = new ApolloClient({ cache: new InMemoryCache(), link: new HttpLink({ uri }) });
});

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

async function pageOf<Shape>(query: string, variables?: object): Promise<Shape> {
  const { data, errors } = await ask(gateway, query, variables);
  expect(errors).toEqual([]);
  return data?.['page'] as Shape;
}

test.each(['keys(prefix: "e/"', 'keys(prefix: "e/", every: 1', 'index(name: "from"'])(
  'with present, page 2 of %s) has the current keys under their usual ids',
  async (field) => {
    const query = `query ($first: Int, $after: String) {
      page: ${field}, present: true, first: $first, after: $after) { nodes { id modRevision } pageInfo { endCursor } }
    }`;
    const { pageInfo } = await pageOf<Page['page']>(query, { first: 1 });
    await kv.put('e/aa', { from: 'aa' });
    const { revision } = await kv.put('e/b', { from: 'b' });
    const second = await pageOf(query, { first: 2, after: pageInfo?.endCursor });
    await kv.delete('e/aa');
    expect(second).toMatchObject({
      nodes: [{ id: 'default/e/aa' }, { id: 'default/e/b', modRevision: revision }],
    });
  },
);

test('the cursor of each edge of an index continues after that edge', async () => {
  await kv.call('IndexAdd', { name: 'tags', prefix: 't/', fields: ['each:/tags'] });
  for (const key of ['ad', 'b', 'bc', 'ca', 'd']) await kv.put(`t/${key}`, { tags: key.split('') });
  type Edges = { edges: { cursor: string }[] };
  for (const range of ['', 'reverse: true', 'from: "b"', 'to: "d", reverse: true', 'eq: "b"']) {
    const query = `query ($after: String) { page: index(name: "tags", after: $after ${range}) { edges { cursor node { key } } } }`;
    const { edges } = await pageOf<Edges>(query);
    expect(edges.length).toBeGreaterThan(1);
    for (const [at, { cursor }] of edges.entries()) {
      expect(await pageOf(query, { after: cursor })).toEqual({ edges: edges.slice(at + 1) });
    }
  }
});

test('cursors neither skip nor repeat keys that are not UTF-8', async () => {
  await kv.call('IndexAdd', { name: 'binary', prefix: 'b/', fields: ['/tag'] });
  for (const byte of [0x80, 0x81, 0xfe, 0xff]) {
    const put = {
      kind: 'put',
      namespace: 'default',
      key: Uint8Array.of(...Buffer.from('b/'), byte),
      value: Buffer.from('{"tag":"a"}'),
      contentType: 'application/json',
      tags: [],
      ttlMs: undefined,
      conditions: [],
      principal: '',
      idempotencyKey: undefined,
    } as const;
    await gateway.client.write(put, 60_000);
  }
  type Edges = { edges: { cursor: string }[] };
  for (const field of ['keys(prefix: "b/"', 'index(name: "binary"']) {
    for (const reverse of [false, true]) {
      const query = `query ($after: String) { page: ${field}, reverse: ${reverse}, after: $after) { edges { cursor node { modRevision } } } }`;
      const { edges } = await pageOf<Edges>(query);
      expect(edges).toHaveLength(4);
      for (const [at, { cursor }] of edges.entries()) {
        expect(await pageOf(query, { after: cursor })).toEqual({ edges: edges.slice(at + 1) });
      }
    }
  }
});

test('node fetches an entry by its id, also a past version', async () => {
  const { revision } = await kv.put('n/a@1', 'old');
  await kv.put('n/a@1', 'new');
  const query = 'query ($id: ID!) { page: node(id: $id) { __typename id ... on Entry { text } } }';
  for (const [id, text] of [
    ['default/n/a@1', 'new'],
    [`default@${revision}/n/a@1`, 'old'],
  ]) {
    expect(await pageOf(query, { id })).toEqual({ __typename: 'Entry', id, text });
  }
  expect(await pageOf(query, { id: 'default/none' })).toBeNull();
  expect((await ask(gateway, query, { id: 'none' })).code).toBe('INVALID_ARGUMENT');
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
