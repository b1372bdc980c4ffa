/** Apollo Client and urql as their users set them up, with normalised caches and default settings. */
import 'reflect-metadata';
import { createHash } from 'node:crypto';
import { ApolloClient, ApolloLink, gql, HttpLink, InMemoryCache } from '@apollo/client';
import { BatchHttpLink } from '@apollo/client/link/batch-http';
import { PersistedQueryLink } from '@apollo/client/link/persisted-queries';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { eventually } from '@kvstore/testing';
import { Client, fetchExchange } from '@urql/core';
import { cacheExchange } from '@urql/exchange-graphcache';
import { persistedExchange } from '@urql/exchange-persisted';
import { createClient } from 'graphql-ws';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { ask } from '../../test-support/graphql-client.ts';

const gateway = gatewayForAllTests();
let uri: string;

beforeAll(() => {
  uri = `http://${gateway.address}/graphql?timeout=60s`;
});

const apollo = (link: ApolloLink = new HttpLink({ uri })) =>
  new ApolloClient({ cache: new InMemoryCache(), link });
const put = (key: string, text: string) => gateway.put(`/api/v1/keys/${key}`, text);
const read = (key: string) => `{ key(key: "${key}") { id text } }`;
const texts = (...all: readonly string[]) => all.map((text) => ({ text }));

test.each([
  ['put(input: { namespace: "n", key: "KEY", text: "2" }) { entry { id text } }'],
  [
    'batchPut(input: { namespace: "n", entries: [{ key: "KEY", text: "2" }] }) { results { entry { id text } } }',
  ],
  [
    'transaction(input: { namespace: "n", operations: [{ type: ADD, key: "KEY", by: 1 }] }) { results { written { id text } } }',
  ],
])('Apollo shows the new value in every query after %s', async (mutation) => {
  const key = mutation.slice(0, mutation.indexOf('('));
  await put(key, 'of the default namespace');
  await put(`${key}?namespace=n`, '1');
  const client = apollo();
  const query = gql`{
    key(namespace: "n", key: "${key}") { id text }
    keys(namespace: "n", prefix: "${key}") { nodes { id text } }
    other: key(key: "${key}") { id text }
  }`;
  await client.query({ query });
  await client.mutate({ mutation: gql(`mutation { ${mutation.replace('KEY', key)} }`) });
  expect(client.readQuery({ query })).toMatchObject({
    key: { text: '2' },
    keys: { nodes: texts('2') },
    other: { text: 'of the default namespace' },
  });
});

test('the entry of a mutation is what it wrote, and a removal names the id of its entry', async () => {
  const { data, errors } = await ask(
    gateway,
    `mutation {
      put(input: { key: "own", text: "first" }) { entry { id } }
      setTtl(input: { key: "own", ttlSeconds: 600 }) { entry { id text expiresAt } }
      batchPut(input: { entries: [{ key: "own", text: "no", ifVersion: 0 }] }) { results { entry { id } } }
      transaction(input: { operations: [{ type: DELETE, key: "own" }] }) { results { entryId written { id } } }
      delete(input: { key: "own" }) { entryId }
      batchDelete(input: { keys: ["own"] }) { results { entryId } }
    }`,
  );
  const id = 'default/own';
  expect(errors).toEqual([]);
  expect(data).toEqual({
    put: { entry: { id } },
    setTtl: { entry: { id, text: 'first', expiresAt: expect.any(String) } },
    batchPut: { results: [{ entry: null }] },
    transaction: { results: [{ entryId: id, written: null }] },
    delete: { entryId: id },
    batchDelete: { results: [{ entryId: id }] },
  });
});

test('Apollo shows a history of three versions, and past versions do not replace the current one', async () => {
  const { revision } = (await put('past', '1')).json<{ revision: number }>();
  await put('past', '2');
  await put('past', '3');
  const client = apollo();
  const query = gql`{
    key(key: "past") { id text }
    history(key: "past") { nodes { id text } }
    earlier: key(key: "past", revision: ${revision}) { id text }
    keys(prefix: "past", revision: ${revision}) { edges { node { id text } } }
  }`;
  await client.query({ query });
  await client.mutate({
    mutation: gql('mutation { put(input: { key: "past", text: "4" }) { entry { id text } } }'),
  });
  expect(client.readQuery({ query })).toMatchObject({
    key: { text: '4' },
    history: { nodes: texts('3', '2', '1') },
    earlier: { text: '1' },
    keys: { edges: [{ node: { text: '1' } }] },
  });
});

test('Apollo shows the new value after an event', async () => {
  const { revision } = (await put('told', 'old')).json<{ revision: number }>();
  const sockets = createClient({ url: uri.replace('http', 'ws').replace(/\?.*/, '') });
  const client = apollo(
    ApolloLink.split(
      ({ operationType }) => String(operationType) === 'subscription',
      new GraphQLWsLink(sockets),
      new HttpLink({ uri }),
    ),
  );
  const query = gql('{ key(key: "told") { id text createdAt updatedAt checksum } }');
  await client.query({ query });
  const events: object[] = [];
  const watch = client
    .subscribe<{ watch: { events: object[] } }>({
      query: gql`subscription { watch(key: "told", fromRevision: ${revision}, previous: true) {
        events { entryId entry { id text createdAt updatedAt checksum } previous { id text } }
      } }`,
    })
    .subscribe(({ data }) => events.push(...(data?.watch.events ?? [])));
  try {
    await put('told', 'new');
    await eventually('the event has come', () => events.length === 1);
    expect(client.readQuery({ query })).toMatchObject({ key: { text: 'new' } });
    expect(client.readQuery({ query })).toEqual((await apollo().query({ query })).data);
    await gateway.request('/api/v1/keys/told', { method: 'DELETE' });
    await eventually('the removal has come', () => events.length === 2);
    expect(events).toMatchObject([
      { previous: { text: 'old' } },
      { entryId: 'default/told', entry: null },
    ]);
  } finally {
    watch.unsubscribe();
    await sockets.dispose();
  }
});

test.each([1, 3])('Apollo sends a batch of %i', async (count) => {
  const keys = Array.from({ length: count }, (_, i) => `batched${i}`);
  for (const key of keys) await put(key, key);
  const client = apollo(new BatchHttpLink({ uri }));
  const answers = await Promise.all(keys.map((key) => client.query({ query: gql(read(key)) })));
  expect(answers).toMatchObject(keys.map((text) => ({ data: { key: { text } } })));
});

test('the requests of a batch run in order, and each fails independently', async () => {
  const write = { query: 'mutation { put(input: { key: "order", text: "a" }) { version } }' };
  const answer = await gateway.request('/graphql?timeout=60s', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify([write, { query: '{ nothing }' }, [write], { query: read('order') }]),
  });
  const refused = { errors: [{ extensions: { code: 'INVALID_ARGUMENT' } }] };
  expect([answer.status, answer.json()]).toMatchObject([
    200,
    [{ data: { put: { version: 1 } } }, refused, refused, { data: { key: { text: 'a' } } }],
  ]);
});

test.each([false, true])(
  'Apollo sends a persisted query once, and then only its hash; by GET: %p',
  async (useGETForHashedQueries) => {
    await put('persisted', 'found');
    const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');
    const link = new PersistedQueryLink({ sha256, useGETForHashedQueries });
    const sentText: boolean[] = [];
    const recording: typeof fetch = (url, init) => {
      sentText.push(JSON.stringify([url, init?.body]).includes('__typename'));
      return fetch(url, init);
    };
    const client = apollo(link.concat(new HttpLink({ uri, fetch: recording })));
    const query = gql(`query get_${useGETForHashedQueries} ${read('persisted')}`);
    for (let times = 0; times < 2; times++) {
      const { data } = await client.query({ query, fetchPolicy: 'network-only' });
      expect(data).toMatchObject({ key: { text: 'found' } });
    }
    expect(sentText).toEqual([false, true, false]);
  },
);

test('a hash runs only its own document, and cannot run a mutation by GET', async () => {
  const mutation = 'mutation { delete(input: { key: "none" }) { existed } }';
  const sha256Hash = createHash('sha256').update(mutation).digest('hex');
  const extensions = { persistedQuery: { version: 1, sha256Hash } };
  const post = async (query?: string) => {
    const init = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ query, extensions }),
    };
    return (await gateway.request('/graphql?timeout=60s', init)).json();
  };
  expect(await post('{ __typename }')).toEqual({ data: { __typename: 'Query' } });
  expect(await post()).toMatchObject({
    errors: [
      { message: 'PersistedQueryNotFound', extensions: { code: 'PERSISTED_QUERY_NOT_FOUND' } },
    ],
  });
  await post(mutation);
  expect(await post()).toEqual({ data: { delete: { existed: false } } });
  expect(await post('')).toEqual({ data: { delete: { existed: false } } });
  const byGet = await gateway.request(
    `/graphql?extensions=${encodeURIComponent(JSON.stringify(extensions))}`,
  );
  expect(byGet.status).toBe(405);
});

test('urql uses persisted queries, and its cache shows a new value and a history', async () => {
  await put('urql', '1');
  await put('urql', '2');
  const cache = cacheExchange({ keys: { EntryConnection: () => null, PutPayload: () => null } });
  const client = new Client({ url: uri, exchanges: [cache, persistedExchange(), fetchExchange] });
  const query = '{ key(key: "urql") { id text } history(key: "urql") { nodes { id text } } }';
  expect((await client.query(query, {})).error).toBeUndefined();
  await client.mutation(
    'mutation { put(input: { key: "urql", text: "3" }) { entry { id text } } }',
    {},
  );
  expect(client.readQuery(query, {})?.data).toMatchObject({
    key: { text: '3' },
    history: { nodes: texts('2', '1') },
  });
});
