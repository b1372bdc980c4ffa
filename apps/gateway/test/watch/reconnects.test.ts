/** The client's watches, views and leases survive a failure of the token function or of the socket. */
import 'reflect-metadata';
import { KvClient, type KvClientOptions, type View, type ViewSnapshot } from '@kvstore/client';
import { resuming, sharedView } from '@kvstore/client/graphql';
import { eventually } from '@kvstore/testing';
import { createClient as createSseClient } from 'graphql-sse';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { Detour } from '../../test-support/detour.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();
let detour: Detour;
let fault: (() => Promise<string>) | undefined;
let faultyCalls: number;

const reject = () => Promise.reject(new Error('the identity provider is down'));
const hang = () => new Promise<string>(() => undefined);
const address = () => `127.0.0.1:${detour.port}`;
const connect = (options: KvClientOptions) =>
  new KvClient(address(), { timeout: '60s', ...options });

async function token(): Promise<string> {
  if (fault === undefined) return 'token';
  faultyCalls++;
  return fault();
}

/** Breaks the connections, and writes a key while the token function fails. */
async function interrupt(failure: () => Promise<string>, calls: number): Promise<void> {
  fault = failure;
  detour.close();
  detour.isOpen = true;
  await gateway.put('/api/v1/keys/a');
  await eventually('the token function was called', () => faultyCalls >= calls);
  fault = undefined;
}

beforeEach(async () => {
  gateway.client.clear();
  fault = undefined;
  faultyCalls = 0;
  detour = await Detour.start(gateway.gateway.httpPort);
  jest.spyOn(console, 'warn').mockReturnValue();
});
afterEach(() => {
  jest.restoreAllMocks();
  detour.end();
});

test.each([
  ['rejects', reject],
  ['never settles', hang],
])('a view and a lease continue if the token function %s at a reconnect', async (_, failure) => {
  await using kv = connect({ token, timeout: '300ms' });
  const lease = await kv.lease('1h', { keepAlive: 'connection', timeout: '60s' });
  const view = kv.view('a');
  view.subscribe(() => undefined);
  await eventually('the view has loaded', () => view.getSnapshot().status === 'ready');
  await interrupt(failure, 7);
  await eventually('the view has caught up', () => view.getSnapshot().entries.length === 1);
  expect(lease.signal.aborted).toBe(false);
});

test('a watch lists again if the token function rejects for its listing', async () => {
  let calls = 0;
  await using kv = connect({ token: () => (++calls === 2 ? reject() : 'token') });
  await kv.watch('a', { current: true }).ready;
  expect(calls).toBe(3);
});

test('a call and a new watch time out if the token function never settles', async () => {
  await using kv = connect({ token: hang, timeout: '30ms' });
  for (const result of await Promise.allSettled([kv.put('a', 1), kv.count(), kv.watch().ready]))
    expect(result).toMatchObject({ reason: { code: 'DEADLINE_EXCEEDED' } });
});

const login = async () => ({ authorization: `Bearer ${await token()}` });

test.each([
  [
    'graphql-ws',
    () => resuming(createClient, { url: `ws://${address()}/graphql`, connectionParams: login }),
  ],
  [
    'graphql-sse',
    () => resuming(createSseClient, { url: `http://${address()}/graphql`, headers: login }),
  ],
])('a view over %s continues if the token function rejects at a reconnect', async (_, open) => {
  const client = open();
  const query = `subscription ($from: BigInt) { watch(current: true, fromRevision: $from) {
    revision snapshot { first last } events { type key } } }`;
  const view = sharedView(client, { query });
  view.subscribe(() => undefined);
  await eventually('the view has loaded', () => view.getSnapshot().status === 'ready');
  await interrupt(reject, 1);
  await eventually('the view has caught up', () => view.getSnapshot().entries.length === 1);
  await client.dispose();
});

describe('a view says whether it is connected, and keeps its entries in an outage', () => {
  async function expectOutageShown(view: View<unknown>): Promise<void> {
    await gateway.put('/api/v1/keys/a');
    const seen: ViewSnapshot<unknown>[] = [];
    view.subscribe((snapshot) => seen.push(snapshot));
    await eventually('the view has loaded', () => view.getSnapshot().isConnected);
    detour.close();
    await eventually('it has tried again', () => detour.refused >= 2);
    expect(view.getSnapshot().isConnected).toBe(false);
    detour.isOpen = true;
    await eventually('the view is back', () => view.getSnapshot().isConnected);
    expect(seen.map(({ status, isConnected }) => [status, isConnected])).toEqual([
      ['loading', false],
      ['ready', true],
      ['ready', false],
      ['ready', true],
    ]);
    expect(seen[3]?.entries).toBe(seen[1]?.entries);
  }

  test.each(['a', { key: 'a' }])('of %j', async (keys) => {
    await using kv = connect({});
    await expectOutageShown(kv.view(keys));
  });

  test('over GraphQL', async () => {
    const client = resuming(createClient, { url: `ws://${address()}/graphql` });
    const query = `subscription ($from: BigInt) { watch(current: true, fromRevision: $from) {
      revision snapshot { first last } events { type key } } }`;
    await expectOutageShown(sharedView(client, { query }));
    await client.dispose();
  });
});

test('a watch with the WebSocket of ws waits for the store', async () => {
  await using kv = connect({ WebSocket });
  const watch = kv.watch('a');
  await watch.ready;
  detour.close();
  await gateway.put('/api/v1/keys/a');
  await eventually('it has tried again', () => detour.refused >= 2);
  detour.isOpen = true;
  expect((await watch.next()).value?.key).toBe('a');
});
