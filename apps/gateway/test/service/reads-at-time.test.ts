/** A time serves wherever a read takes a revision. */
import 'reflect-metadata';
import { KvClient, type OperationName } from '@kvstore/client';
import { resuming } from '@kvstore/client/graphql';
import { eventually } from '@kvstore/testing';
import { createClient } from 'graphql-ws';
import { Detour } from '../../test-support/detour.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { ask } from '../../test-support/graphql-client.ts';

const gateway = gatewayForAllTests();
let kv: KvClient;
/** The time of the first write. */
let startMs: number;
/** A time after the first versions, and its revision. */
let time: string;
let revision: number;

const textOf = (ms: number) => new Date(ms).toISOString();
const READS: [OperationName, object][] = [
  ['Get', { key: 'k/a' }],
  ['BatchGet', { keys: ['k/a', 'k/b', 'k/c'] }],
  ['List', { prefix: 'k/', limit: 1 }],
  ['List', { prefix: 'k/', count_only: true }],
  ['IndexQuery', { name: 'from', eq: ['x'] }],
  ['Traverse', { index: 'from', start: ['x'], follow: '/to' }],
  ['Usage', { prefix: 'k/' }],
  ['Aggregate', { prefix: 'k/', field: '/n' }],
  ['SeriesGet', { name: 'series' }],
];

beforeEach(async () => {
  gateway.client.clear();
  kv = gateway.connect();
  startMs = gateway.client.nowMs;
  await kv.put('first', '');
  await kv.addIndex('from', { prefix: 'k/', fields: ['/from'] });
  await kv.series('series').append([{ time: 1, value: 1 }]);
  await kv.put('k/a', { from: 'x', to: 'y', n: 1 });
  ({ revision } = await kv.put('k/b', { from: 'x', to: 'z', n: 2 }));
  time = textOf(gateway.client.nowMs + 999);
  gateway.client.nowMs += 1_000;
  await kv.put('k/a', { from: 'w', to: 'y', n: 30 });
  await kv.delete('k/b');
  await kv.series('series').append([{ time: 2, value: 2 }]);
  gateway.client.nowMs += 1_000;
});
afterEach(() => kv.close());

test.each(READS)('%s at a time equals the read at its revision', async (name, request) => {
  const read = (more: object) => kv.call(name, { ...request, ...more });
  expect(await read({ time })).toEqual(await read({ revision }));
  expect(await read({ time })).not.toEqual(await read({}));
  await expect(read({ time, revision })).rejects.toThrow('cannot be combined with revision');
});

test('the methods of the client take a Date', async () => {
  const at = { time: new Date(time) };
  expect((await kv.getMany(['k/a', 'k/b'], at)).map((each) => each?.revision)).toEqual([
    revision - 1,
    revision,
  ]);
  expect([await kv.count('k/', at), (await kv.usage('k/', at)).keys]).toEqual([2, 2]);
  expect((await kv.aggregate('k/', { field: '/n', ...at })).sum).toBe(3);
  expect(await Array.fromAsync(kv.series('series').read(at))).toHaveLength(1);
  for (const wrong of ['', new Date(Number.NaN), 5 as never])
    await expect(kv.get('k/a', { time: wrong })).rejects.toThrow('time must be a valid Date');
});

test('GraphQL marks entries at a time as past, and its cursors and counts keep that time', async () => {
  const query = `query ($time: String, $after: String) {
    key(key: "k/a", time: $time) { id }
    keys(prefix: "k/", time: $time, first: 1, after: $after) { totalCount edges { cursor node { id } } }
  }`;
  const first = await ask(gateway, query, { time });
  const { keys } = first.data as { keys: { edges: [{ cursor: string }] } };
  const second = await ask(gateway, query, { time, after: keys.edges[0].cursor });
  expect(second.data).toMatchObject({
    key: { id: `default@${revision - 1}/k/a` },
    keys: { totalCount: 2, edges: [{ node: { id: `default@${revision}/k/b` } }] },
  });
});

test('a time before the history names the oldest time, and the restore', async () => {
  const refusal = (oldestMs: number) => ({
    code: 'REVISION_COMPACTED',
    message: expect.stringContaining(`kvstore backup restore --time ${textOf(oldestMs - 1)}`),
    details: { oldest_time: textOf(oldestMs) },
  });
  const count = (ms: number) => kv.count('', { time: textOf(ms) });
  await expect(count(startMs - 1)).rejects.toMatchObject(refusal(startMs));
  expect(await count(startMs)).toBeGreaterThan(0);
  await gateway.client.compact();
  await expect(count(startMs + 999)).rejects.toMatchObject(refusal(startMs + 1_000));
  await expect(kv.call('Changes', { time })).rejects.toMatchObject(refusal(startMs + 1_000));
  expect(await count(startMs + 1_000)).toBe(await kv.count());
});

test.each([
  ['keys/k/a?time=2026-01-02T03:04', 'has no time zone'],
  ['keys/k/a?time=', 'time is empty'],
  ['keys?time=', 'time is empty'],
  ['keys?time=yesterday', 'is not a timestamp'],
  ['watch/?time=TIME&from_revision=0', 'cannot be combined with from_revision'],
  ['watch/?time=TIME&current=true', 'cannot be combined with current'],
  ['changes?time=TIME&after=1', 'cannot be combined with after'],
])('%s is refused', async (target, cause) => {
  const answer = await gateway.request(`/api/v1/${target.replace('TIME', time)}`);
  expect([answer.status, String(answer.body)]).toEqual([400, expect.stringContaining(cause)]);
});

test.each(['key(key: "k/a", time: "") { version }', 'keys(time: "") { totalCount }'])(
  'GraphQL refuses %s',
  async (field) => {
    const body = JSON.stringify({ query: `{ ${field} }` });
    const url = `http://${gateway.address}/graphql`;
    const headers = { 'content-type': 'application/json' };
    const answer = await fetch(url, { method: 'POST', headers, body });
    expect(await answer.text()).toContain('time is empty');
  },
);

test('the feed begins after a time, which may be before the first write', async () => {
  const feed = (request: object) => kv.call('Changes', request);
  expect(await feed({ time })).toEqual(await feed({ after: String(revision) }));
  expect(await feed({ time: textOf(0) })).toEqual(await feed({ after: '0' }));
});

test('Last-Event-ID takes precedence over the time of a watch', async () => {
  const url = `http://${gateway.address}/api/v1/watch/k/?time=${time}`;
  const { body } = await fetch(url, { headers: { 'last-event-id': String(revision + 1) } });
  let text = '';
  for await (const part of body!.pipeThrough(new TextDecoderStream())) {
    text += part;
    if (text.includes('k/b')) break;
  }
  expect([text.includes('k/a'), text.includes('k/b')]).toEqual([false, true]);
});

test('a watch and a subscription begin after a time, and resume by revision', async () => {
  const detour = await Detour.start(gateway.gateway.httpPort);
  await using watcher = new KvClient(`127.0.0.1:${detour.port}`, { timeout: '60s' });
  const socket = resuming(createClient, { url: `ws://127.0.0.1:${detour.port}/graphql` });
  const query = `subscription ($time: String, $from: BigInt) {
    watch(prefix: "k/", time: $time, fromRevision: $from) { revision events { key } }
  }`;
  const subscribed: string[] = [];
  const unsubscribe = socket.subscribe(
    { query, variables: { time } },
    {
      next: ({ data }) => {
        const { events } = (data as { watch: { events: { key: string }[] } }).watch;
        subscribed.push(...events.map(({ key }) => key));
      },
      error: (error) => subscribed.push(JSON.stringify(error)),
      complete: () => undefined,
    },
  );
  const watch = watcher.watch('k/', { time });
  const nextKey = async () => (await watch.next()).value?.key;
  try {
    expect([await nextKey(), await nextKey()]).toEqual(['k/a', 'k/b']);
    await eventually('the subscription has both changes', () => subscribed.length === 2);
    detour.close();
    detour.isOpen = true;
    await kv.put('k/c', {});
    expect(await nextKey()).toBe('k/c');
    await eventually('the subscription has resumed', () => subscribed.length === 3);
    expect(subscribed).toEqual(['k/a', 'k/b', 'k/c']);
  } finally {
    unsubscribe();
    await socket.dispose();
    detour.end();
  }
});
