import 'reflect-metadata';
import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { eventually } from '@kvstore/testing';
import { type Client, createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { Detour } from '../../../test-support/detour.ts';
import { gatewayForAllTests, GatewayHarness } from '../../../test-support/gateway-harness.ts';
import { ask } from '../../../test-support/graphql-client.ts';
import { openWatches } from '../../../test-support/watch-client.ts';
import { SUBSCRIPTIONS_MAX } from './graphql-socket.ts';

const gateway = gatewayForAllTests();
const ends: (() => unknown)[] = [];

beforeEach(() => gateway.client.clear());
afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

function connect(port = gateway.gateway.httpPort): Client {
  const client = createClient({
    url: `ws://127.0.0.1:${port}/graphql`,
    webSocketImpl: WebSocket,
    retryAttempts: Infinity,
    // Also retries if no connection can be made.
    shouldRetry: () => true,
    retryWait: () => new Promise((resolve) => setTimeout(resolve, 20)),
  });
  // `dispose` rejects while the client finds no server.
  ends.push(() => Promise.resolve(client.dispose()).catch(() => undefined));
  return client;
}

interface Change {
  readonly revision: number;
  readonly events: readonly Readonly<Record<string, unknown>>[];
}

/** A subscription that continues after an interruption, as in the manual. */
class Watched {
  readonly changes: Change[] = [];
  errors: readonly { readonly message: string; readonly extensions?: object }[] | undefined;
  readonly stop: () => void;

  constructor(client: Client, args: string, fields = 'type key text') {
    const query = `subscription ($from: BigInt) {
      watch(${args}, fromRevision: $from) { revision events { ${fields} } }
    }`;
    const variables: Record<string, unknown> = {};
    this.stop = client.subscribe<{ readonly watch: Change }>(
      { query, variables },
      {
        next: ({ data, errors }) => {
          if (errors !== undefined) this.errors = errors;
          if (!data?.watch) return;
          variables['from'] = data.watch.revision;
          this.changes.push(data.watch);
        },
        error: (errors) => (this.errors = errors as Watched['errors']),
        complete: () => undefined,
      },
    );
  }

  get events(): Change['events'] {
    return this.changes.flatMap(({ events }) => events);
  }

  isOpen(): Promise<void> {
    return eventually('it is open', () => this.changes.length > 0);
  }

  async failed(): Promise<unknown> {
    await eventually('an error', () => this.errors !== undefined);
    return this.errors?.[0];
  }
}

const put = (key: string, value: string): Promise<unknown> =>
  gateway.put(`/api/v1/keys/${key}`, value, { 'content-type': 'text/plain' });

test('each revision is an event with all selected fields', async () => {
  await put('a', 'old');
  const fields = `type namespace key value text contentType version createRevision modRevision expiresAt
    tags { name value } previous { text version }`;
  const watched = new Watched(connect(), 'prefix: "", previous: true', fields);
  await watched.isOpen();
  await put('a?ttl=60s&tag=team=blue', 'new');
  await gateway.request('/api/v1/keys/a', { method: 'DELETE' });
  await eventually('both have come', () => watched.events.length === 2);
  const common = { namespace: 'default', key: 'a' };
  const none = { value: null, text: null, contentType: null, version: null, createRevision: null };
  expect(watched.changes).toEqual([
    { revision: 1, events: [] },
    {
      revision: 2,
      events: [
        {
          ...common,
          type: 'PUT',
          value: 'bmV3',
          text: 'new',
          contentType: 'text/plain',
          version: 2,
          createRevision: 1,
          modRevision: 2,
          expiresAt: '2026-01-02T03:05:05.678Z',
          tags: [{ name: 'team', value: 'blue' }],
          previous: { text: 'old', version: 1 },
        },
      ],
    },
    {
      revision: 3,
      events: [
        {
          ...common,
          ...none,
          type: 'DELETE',
          modRevision: 3,
          expiresAt: null,
          tags: [],
          previous: { text: 'new', version: 2 },
        },
      ],
    },
  ]);
});

test('five subscriptions of one socket miss nothing while the server is down', async () => {
  const detour = await Detour.start(gateway.gateway.httpPort);
  ends.push(() => detour.end());
  const client = connect(detour.port);
  const keys = ['a', 'b', 'c', 'd', 'e'];
  const watched = keys.map((key) => new Watched(client, `key: "${key}"`));
  await Promise.all(watched.map((each) => each.isOpen()));
  detour.close();
  await eventually('the client has tried again', () => detour.refused > 0);
  for (const key of keys) await put(key, `${key}!`);
  detour.isOpen = true;
  await eventually('all have come', () => watched.every(({ events }) => events.length > 0));
  await put('a', 'more');
  await eventually('it goes on', () => watched[0]?.events.length === 2);
  const texts = watched.map(({ events }) => events.map(({ text }) => text));
  expect(texts).toEqual([['a!', 'more'], ['b!'], ['c!'], ['d!'], ['e!']]);
});

test('clients see a stopping gateway as an interruption, not an error', async () => {
  const stopping = await new GatewayHarness().start();
  const client = connect(stopping.gateway.httpPort);
  const codes: number[] = [];
  client.on('closed', (event) => codes.push((event as { readonly code: number }).code));
  const watched = new Watched(client, 'prefix: "a"');
  await watched.isOpen();
  await stopping.close();
  await eventually('it has closed', () => codes.length > 0);
  expect([codes[0], watched.errors]).toEqual([1001, undefined]);
});

test.each([
  ['a key with a prefix', 'watch(key: "a", prefix: "b") { revision }', 'one of the three'],
  ['a revision that is to come', 'watch(fromRevision: 900) { revision }', 'another history'],
  ['a namespace', 'watch(namespace: "No") { revision }', 'namespace'],
  ['an argument', 'watch(prefx: "a") { revision }', 'prefx'],
  ['two watches', 'a: watch { revision } b: watch { revision }', 'one top level'],
  ['a field other than watch', '__typename', 'which is watch'],
  ['a skipped watch', 'watch @skip(if: true) { revision }', 'nothing to watch'],
  ['@defer', 'watch { ... @defer { revision } }', 'Unknown directive "@defer"'],
  ['many aliases', `watch { ${'a: revision '.repeat(101)} }`, 'aliases'],
  ['depth', `watch { ${'events { '.repeat(17)} key ${'} '.repeat(17)} }`, 'levels'],
])('%s is refused with its code', async (_, selection, message) => {
  const failed = new Promise((resolve) => {
    const query = `subscription { ${selection} }`;
    const sink = { next: resolve, error: resolve, complete: () => undefined };
    connect().subscribe({ query }, sink);
  });
  expect(await failed).toMatchObject([
    {
      message: expect.stringContaining(message) as string,
      extensions: { code: 'INVALID_ARGUMENT', status: 400 },
    },
  ]);
});

test('a compacted revision is an error that names the oldest revision', async () => {
  for (const value of ['1', '2', '3']) await put('k', value);
  await gateway.client.compact();
  const query = 'subscription { watch(key: "k", fromRevision: 1) { revision } }';
  const failed = new Promise((resolve) => {
    const sink = { next: resolve, error: resolve, complete: () => undefined };
    connect().subscribe({ query }, sink);
  });
  expect(await failed).toMatchObject([{ extensions: { code: 'REVISION_COMPACTED', oldest: 3 } }]);
});

test('a query over the socket and a subscription by plain POST are both refused', async () => {
  const failed = new Promise((resolve) => {
    const sink = { next: resolve, error: resolve, complete: () => undefined };
    connect().subscribe({ query: '{ status { version } }' }, sink);
  });
  expect(await failed).toMatchObject([{ message: expect.stringContaining('POST') as string }]);
  const asked = await ask(gateway, 'subscription { watch { revision } }');
  expect(asked.errors).toMatchObject([{ message: expect.stringContaining('WebSocket') as string }]);
  expect(asked.code).toBe('INVALID_ARGUMENT');
});

test('subscriptions beyond the limit of a connection are refused', async () => {
  const client = connect();
  const all = Array.from(
    { length: SUBSCRIPTIONS_MAX },
    (_, at) => new Watched(client, `key: "k${at}"`),
  );
  await eventually('all are open', () => all.every(({ changes }) => changes.length === 1));
  const more = new Watched(client, 'key: "more"');
  expect(await more.failed()).toMatchObject({ extensions: { code: 'INVALID_ARGUMENT' } });
  all[0]?.stop();
  await put('k1', 'v');
  await eventually('the others go on', () => all[1]?.events.length === 1);
  const next = new Watched(client, 'key: "more"');
  await next.isOpen();
});

test('a client that does not read costs no memory, and has missed nothing when it reads again', async () => {
  const sockets: WebSocket[] = [];
  class Kept extends WebSocket {
    constructor(url: string, protocols: readonly string[]) {
      super(url, protocols);
      sockets.push(this);
    }
  }
  const slowClient = createClient({
    url: `ws://${gateway.address}/graphql`,
    webSocketImpl: Kept,
  });
  ends.push(() => slowClient.dispose());
  const slow = Array.from({ length: 40 }, () => new Watched(slowClient, 'prefix: ""', 'text'));
  await Promise.all(slow.map((each) => each.isOpen()));
  const quick = new Watched(connect(), 'prefix: ""', 'text');
  await quick.isOpen();
  sockets[0]?.pause();
  let unread = 0;
  const { write } = Duplex.prototype;
  const spy = jest.spyOn(Duplex.prototype, 'write');
  spy.mockImplementation(function (this: Duplex, ...given: unknown[]) {
    const isTaken = Reflect.apply(write, this, given) as boolean;
    unread = Math.max(unread, this.writableLength);
    return isTaken;
  } as never);
  const value = 'x'.repeat(100_000);
  for (let i = 0; i < 10; i++) await put('key', value);
  await eventually('the other one has all', () => quick.events.length === 10);
  spy.mockRestore();
  // The buffer and one message, for all subscriptions together.
  expect(unread).toBeLessThan(256 * 1024 + 101_000);
  sockets[0]?.resume();
  await eventually('the slow one has all', () => slow.every(({ events }) => events.length === 10));
});

test('the watches of a disconnected client are closed', async () => {
  await eventually('those of other tests are', () => openWatches(gateway, 'graphql') === 0);
  const client = connect();
  const all = ['a', 'b', 'c'].map((key) => new Watched(client, `key: "${key}"`));
  await Promise.all(all.map((each) => each.isOpen()));
  all[0]?.stop();
  await eventually('two are left', () => openWatches(gateway, 'graphql') === 2);
  client.terminate();
  await client.dispose();
  await eventually('none is left', () => openWatches(gateway, 'graphql') === 0);
});

test('a wrong or missing subprotocol is refused with the matching code', async () => {
  for (const protocols of [['graphql-ws'], []]) {
    const socket = new WebSocket(`ws://${gateway.address}/graphql`, protocols);
    expect((await once(socket, 'close'))[0]).toBe(4406);
  }
});

const INIT = '{"type": "connection_init"}';
const SUBSCRIBE =
  '{"type": "subscribe", "id": "1", "payload": {"query": "subscription { watch { revision } }"}}';

test.each([
  [4400, ['not JSON']],
  [4400, [INIT, '{"type": "connection_ack"}']],
  [4401, [SUBSCRIBE]],
  [4408, []],
  [4409, [INIT, SUBSCRIBE, SUBSCRIBE]],
  [4429, [INIT, '{"type": "ping"}', INIT]],
])('a violation of the protocol closes the socket with %i: %j', async (code, messages) => {
  const socket = new WebSocket(`ws://${gateway.address}/graphql`, ['graphql-transport-ws']);
  const left = [...messages];
  const sendNext = (): void => {
    const message = left.shift();
    if (message !== undefined) socket.send(message);
  };
  socket.on('open', sendNext).on('message', sendNext);
  expect((await once(socket, 'close'))[0]).toBe(code);
});
