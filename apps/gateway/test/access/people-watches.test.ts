/** People and a guest watch at the same time, with the same selection. Each gets only its own part of a revision. */
import 'reflect-metadata';
import { Metadata } from '@grpc/grpc-js';
import { eventually } from '@kvstore/testing';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { GrpcTestClient } from '../../test-support/grpc-client.ts';
import { type Login, loginOf, PeopleHarness } from '../../test-support/people-harness.ts';
import { openWatches } from '../../test-support/watch-client.ts';

type Selector = Readonly<Record<string, string | boolean | readonly string[]>>;
/** Opens a watch, reports everything that arrives, and returns a function that closes it. */
type Open = (login: Login, selector: Selector, report: (message: unknown) => void) => () => unknown;

const store = new PeopleHarness();
beforeAll(async () => {
  await store.start();
  await store.admin.addIndex('team', { prefix: '', fields: ['/team'] });
});
afterAll(() => store.close());

function openStream(url: string, init: RequestInit, report: (text: string) => void): () => void {
  const stop = new AbortController();
  const read = async (): Promise<void> => {
    const { body } = await fetch(url, { ...init, signal: stop.signal });
    for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) report(text);
  };
  read().catch((error: unknown) => report(String(error)));
  return () => stop.abort();
}

function subscriptionOf(selector: Selector): { query: string } {
  const given = Object.entries(selector).map(
    ([name, value]) => `${name}: ${JSON.stringify(value)}`,
  );
  return { query: `subscription { watch(${given.join()}) { events { key text } } }` };
}

const overSse: Open = (headers, { prefix, ...others }, report) => {
  const query = Object.entries(others)
    .map(([name, value]) => `${name}=${String(value)}`)
    .join('&');
  return openStream(
    `http://${store.address}/api/v1/watch/${String(prefix)}?${query}`,
    { headers },
    report,
  );
};

const overWebSocket: Open = (headers, selector, report) => {
  const socket = new WebSocket(`ws://${store.address}/api/v1/watch`, [], { headers });
  socket.on('open', () => socket.send(JSON.stringify({ op: 'subscribe', id: 'a', ...selector })));
  socket.on('message', (message: Buffer) => report(message.toString()));
  return () => socket.close();
};

const overGrpc: Open = (login, selector, report) => {
  const client = new GrpcTestClient(store.gateway.gateway.grpcPort);
  const stream = client.stream('Watch', selector, Metadata.fromHttp2Headers(login));
  stream.on('data', report).on('error', ({ message }) => report(message));
  return () => {
    stream.cancel();
    client.close();
  };
};

const overGraphqlSocket: Open = (connectionParams, selector, report) => {
  const url = `ws://${store.address}/graphql`;
  const client = createClient({ url, connectionParams, webSocketImpl: WebSocket });
  return client.subscribe(subscriptionOf(selector), { next: report, error: report, complete() {} });
};

const overGraphqlStream: Open = (login, selector, report) => {
  const headers = { ...login, accept: 'text/event-stream', 'content-type': 'application/json' };
  const body = JSON.stringify(subscriptionOf(selector));
  return openStream(`http://${store.address}/graphql`, { method: 'POST', headers, body }, report);
};

describe.each<[string, Selector]>([
  ['a prefix', {}],
  ['a shared index, with its current keys', { index: 'team', eq: ['v'], current: true }],
])('a watch of %s', (_, selector) => {
  test.each([
    ['SSE', 'sse', overSse],
    ['WebSocket', 'websocket', overWebSocket],
    ['gRPC', 'grpc', overGrpc],
    ['graphql-ws', 'graphql', overGraphqlSocket],
    ['graphql-sse', 'graphql', overGraphqlStream],
  ])('over %s', async (_, protocol, open) => {
    const watch = (login: Login, prefix: string) => {
      let received = '';
      const close = open(login, { ...selector, prefix }, (message) => {
        received += typeof message === 'string' ? message : JSON.stringify(message);
      });
      const keys = () => received.match(/[\w/*]+\/card/g) ?? [];
      return {
        key: `${prefix}card`,
        close,
        keys,
        isDenied: () => received.includes('PERMISSION_DENIED'),
      };
    };
    const ann = await loginOf('ann');
    const star = await loginOf('*');
    const allowed = [
      watch(ann, 'users/ann/'),
      watch(await loginOf('anna'), 'users/anna/'),
      watch(star, 'users/*/'),
      watch({}, 'public/'),
    ];
    const denied = [
      watch(await loginOf('ann/x'), 'users/ann/x/'),
      ...[ann, star, {}].flatMap((login) =>
        ['users/anna/', 'users/ann', ''].map((prefix) => watch(login, prefix)),
      ),
    ];
    const success = allowed.map(({ key }) => ({
      type: 'put' as const,
      key,
      value: '{"team":"v"}',
    }));
    try {
      await eventually('each watch has a change or a refusal', async () => {
        await store.admin.call('Transaction', { success });
        return (
          allowed.every(({ keys }) => keys().length > 1) &&
          denied.every(({ isDenied }) => isDenied())
        );
      });
      for (const { key, keys } of allowed) expect(new Set(keys())).toEqual(new Set([key]));
      expect(denied.flatMap(({ keys }) => keys())).toEqual([]);
      expect(openWatches(store.gateway, protocol)).toBe(allowed.length);
    } finally {
      for (const { close } of [...allowed, ...denied]) close();
    }
    await eventually('the watches are closed', () => openWatches(store.gateway, protocol) === 0);
  });
});

test('credentials in connectionParams are used or refused, and never fall back to guest access', async () => {
  const { authorization } = await loginOf('ann');
  const url = `ws://${store.address}/graphql`;
  for (const [connectionParams, expected] of [
    [{ headers: { Authorization: authorization } }, 'jwt:ann lacks'],
    [{ AUTHORIZATION: authorization }, 'jwt:ann lacks'],
    [{ headers: { authorization: 'Bearer wrong' } }, 'the credentials were refused'],
    [{ authToken: authorization }, 'as payload of connection_init'],
    [{ authorization: [authorization] }, 'as payload of connection_init'],
    [{ authorization: null, headers: { language: 'en' } }, '(guest) lacks'],
  ] as const) {
    const client = createClient({
      url,
      connectionParams,
      webSocketImpl: WebSocket,
      retryAttempts: 0,
    });
    const refusal = await client
      .iterate(subscriptionOf({ prefix: '' }))
      .next()
      .catch((error: { reason?: string }) => error.reason ?? error);
    expect(JSON.stringify(refusal)).toContain(expected);
  }
});

test('a watch that is closed by a change to its user reports that change', async () => {
  const headers = await loginOf('bob');
  for (const [login, cause] of [
    [{ auth_method: 'jwt' }, 'has created a user with this name'],
    [
      { password: 'correct horse battery', auth_method: 'password' },
      'auth_method of the user has changed',
    ],
  ] as const) {
    const watch = await fetch(`http://${store.address}/api/v1/watch/users/bob/`, { headers });
    await store.admin.call('UserSet', { username: 'bob', roles: ['member'], ...login });
    expect(await watch.text()).toContain(cause);
  }
});
