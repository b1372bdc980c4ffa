import 'reflect-metadata';
import { eventually } from '@kvstore/testing';
import { Client as Urql, fetchExchange } from '@urql/core';
import { createClient } from 'graphql-sse';
import { gatewayForAllTests, GatewayHarness } from '../../../test-support/gateway-harness.ts';
import { ask } from '../../../test-support/graphql-client.ts';
import { openWatches } from '../../../test-support/watch-client.ts';

const gateway = gatewayForAllTests();

beforeEach(() => gateway.client.clear());

const urlOf = (harness = gateway) => `http://${harness.address}/graphql?timeout=60s`;
const results = (query: string) => createClient({ url: urlOf() }).iterate({ query });
const WATCH = 'subscription { watch(prefix: "a") { events { text } } }';
const changeOf = (...texts: string[]) => ({
  data: { watch: { events: texts.map((text) => ({ text })) } },
});

test('graphql-sse gets each change, and its watch ends when it disconnects', async () => {
  const changes = results(WATCH);
  expect((await changes.next()).value).toEqual(changeOf());
  const text = 'two\n\nevent: complete\r\nlines';
  await gateway.put('/api/v1/keys/a', text);
  expect((await changes.next()).value).toEqual(changeOf(text));
  await changes.return?.();
  await eventually('the watch has ended', () => openWatches(gateway, 'graphql') === 0);
});

test('an EventSource may reconnect only if its watch cannot miss a change', async () => {
  const open = async (options: string, lastId = '') => {
    const query = `subscription { watch(prefix: "a" ${options}) { revision } }`;
    const headers = { accept: 'text/event-stream', 'last-event-id': lastId };
    const answer = await fetch(`${urlOf()}&query=${encodeURIComponent(query)}`, { headers });
    let text = '';
    for await (const part of answer.body ?? []) {
      text += Buffer.from(part).toString();
      if (text.includes('revision')) break;
    }
    return { type: answer.headers.get('content-type'), text };
  };
  expect((await open('')).text).toContain('id: ended\nevent: next');
  const refused = await open('', 'ended');
  expect(refused.type).not.toContain('event-stream');
  expect(refused.text).toContain('current: true');
  for (const options of ['current: true', 'fromRevision: 0'])
    expect((await open(options)).text).toMatch(/^:\n\nevent: next/);
});

test('urql subscribes by fetch', async () => {
  const client = new Urql({ url: urlOf(), exchanges: [fetchExchange], fetchSubscriptions: true });
  const seen: object[] = [];
  const watch = client.subscription(WATCH, {}).subscribe((result) => seen.push(result));
  await eventually('it is open', () => seen.length === 1);
  await gateway.put('/api/v1/keys/a', 'hello');
  await eventually('the change has come', () => seen.length === 2);
  watch.unsubscribe();
  expect(seen).toMatchObject([changeOf(), changeOf('hello')]);
});

test.each([
  'subscription { watch { nothing } }',
  'subscription { watch(key: "a", prefix: "b") { revision } }',
  'subscription { watch(fromRevision: 900) { revision } }',
])('the error of %s is the last event, so that the client does not retry', async (query) => {
  expect(await Array.fromAsync(results(query))).toMatchObject([
    { errors: [{ extensions: { code: 'INVALID_ARGUMENT' } }] },
  ]);
});

test('a query is one event, unless the client accepts JSON', async () => {
  const data = { __typename: 'Query' };
  expect(await Array.fromAsync(results('{ __typename }'))).toEqual([{ data }]);
  const headers = { accept: 'text/event-stream, application/json' };
  expect((await ask(gateway, '{ __typename }', {}, { headers })).data).toEqual(data);
});

test.each(['hot', 'node'] as const)(
  'a subscription is streamed although the client prefers JSON (%s edge)',
  async (edge) => {
    const headers = {
      accept: 'application/json, text/event-stream',
      'content-type': 'application/json',
    };
    // The revision is in the future, so the stream ends.
    const body = '{"query": "subscription { watch(fromRevision: 900) { revision } }"}';
    const answer = await gateway.request('/graphql', { method: 'POST', headers, body }, edge);
    expect(answer.headers['content-type']).toContain('text/event-stream');
    expect(answer.text).toContain('the revision has not come yet');
  },
);

test('the client reconnects when its gateway stops', async () => {
  const stopping = await new GatewayHarness().start();
  const urls = [urlOf(stopping)];
  const client = createClient({ url: () => urls.pop() ?? urlOf(), retry: () => Promise.resolve() });
  const changes = client.iterate({ query: WATCH });
  await changes.next();
  await stopping.close();
  expect((await changes.next()).value).toEqual(changeOf());
  await changes.return?.();
});
