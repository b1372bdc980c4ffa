import 'reflect-metadata';
import { Duplex } from 'node:stream';
import { failure } from '@kvstore/contract';
import { eventually } from '@kvstore/testing';
import { gatewayForAllTests, GatewayHarness } from '../../../test-support/gateway-harness.ts';
import { openWatches, type Told, WatchClient } from '../../../test-support/watch-client.ts';
import { SUBSCRIPTIONS_MAX } from './watch-socket.ts';

const gateway = gatewayForAllTests();
const clients: WatchClient[] = [];

beforeEach(() => gateway.client.clear());
afterEach(() => {
  for (const client of clients.splice(0)) client.socket.terminate();
});

async function connect(): Promise<WatchClient> {
  const client = await WatchClient.open(gateway.gateway.httpPort);
  clients.push(client);
  return client;
}

const put = (key: string, value: string): Promise<unknown> =>
  gateway.put(`/api/v1/keys/${key}`, value);

const revisionsOf = (told: readonly Told[], id: unknown): readonly unknown[] =>
  told.filter((each) => each.op === 'change' && each['id'] === id).map((each) => each['revision']);

test('watches share a connection, each under its id, with the bodies of server-sent events', async () => {
  await put('a/1', 'old');
  const client = await connect();
  expect(await client.ask({ op: 'subscribe', id: 'all', prefix: 'a/', from_revision: 0 })).toEqual({
    op: 'subscribed',
    id: 'all',
    revision: 0,
    store: '00000000000c1',
  });
  await client.next(2);
  expect(await client.ask({ op: 'subscribe', id: 2, key: 'a/1', previous: true })).toEqual({
    op: 'subscribed',
    id: 2,
    revision: 1,
    store: '00000000000c1',
  });
  await put('a/1', 'größe');
  await client.next(2, 3);
  const event = { type: 'put', namespace: 'default', key: 'a/1', value: 'größe', version: 2 };
  const changes = client.told.slice(3);
  expect(changes.find(({ id }) => id === 'all')).toMatchObject({
    op: 'change',
    revision: 2,
    events: [event],
  });
  expect(changes.find(({ id }) => id === 2)).toMatchObject({
    op: 'change',
    revision: 2,
    events: [{ ...event, previous: { value: 'old' } }],
  });
  expect(await client.ask({ op: 'unsubscribe', id: 'all' })).toEqual({
    op: 'unsubscribed',
    id: 'all',
  });
  await put('a/1', 'again');
  expect((await client.next(1, 6))[0]).toMatchObject({ op: 'change', id: 2, revision: 3 });
});

test('an idle watch reports its progress', async () => {
  const client = await connect();
  client.send({ op: 'subscribe', id: 1, start: 'a', end: 'b', progress_ms: 100 });
  expect((await client.next(2))[1]).toEqual({ op: 'progress', id: 1, revision: 0 });
});

test('an invalid request gets an error, and the connection stays open', async () => {
  const client = await connect();
  await client.ask({ op: 'subscribe', id: 'a', prefix: '' });
  for (const [message, detail, id] of [
    ['{', 'The message is not JSON'],
    ['[1]', 'must be a JSON object'],
    ['{"op":"subscribe","op":"subscribe"}', 'twice'],
    [{ op: 'subscribe', prefix: 'a' }, 'The id'],
    [{ op: 'subscribe', id: 'x'.repeat(129) }, 'The id'],
    ['{"op":"subscribe","id":1e400}', 'The id'],
    [{ op: 'listen', id: 1 }, 'The op'],
    [{ op: 'subscribe', id: 'a' }, 'another subscription'],
    [{ op: 'unsubscribe', id: 'a', prefix: 'a' }, 'prefix'],
    [{ op: 'subscribe', id: 1, prefx: 'a' }, 'prefix', 1],
    [{ op: 'subscribe', id: 1, key: 'a', prefix: 'a' }, 'one of the three', 1],
    [{ op: 'subscribe', id: 1, progress_ms: 1 }, 'progress_ms', 1],
    [{ op: 'subscribe', id: 1, namespace: 'No' }, 'namespace', 1],
    [{ op: 'subscribe', id: 1, from_revision: 900 }, 'another history', 1],
  ] as const) {
    const answer = await client.ask(message);
    expect([message, answer]).toMatchObject([
      message,
      { op: 'error', code: 'INVALID_ARGUMENT', detail: expect.stringContaining(detail) as string },
    ]);
    expect(answer['id']).toBe(id);
  }
  gateway.client.failing = failure('NO_LEADER', 'No leader.');
  expect(await client.ask({ op: 'subscribe', id: 1 })).toMatchObject({ id: 1, code: 'NO_LEADER' });
  gateway.client.failing = undefined;
  expect(await client.ask({ op: 'unsubscribe', id: 'never' })).toMatchObject({
    op: 'unsubscribed',
  });
  await put('k', 'v');
  await eventually('the first one goes on', () => revisionsOf(client.told, 'a').length === 1);
});

test('a watch whose history was compacted ends with the oldest revision, from which the next watch resumes', async () => {
  for (const value of ['1', '2', '3']) await put('k', value);
  await gateway.client.compact();
  const client = await connect();
  const gone = await client.ask({ op: 'subscribe', id: 1, key: 'k', from_revision: 1 });
  expect(gone).toMatchObject({ op: 'compacted', id: 1, code: 'REVISION_COMPACTED', oldest: 3 });
  const next = { op: 'subscribe', id: 1, key: 'k', from_revision: gone['oldest'] };
  expect(await client.ask(next)).toMatchObject({ op: 'subscribed', revision: 3 });
});

test('subscriptions beyond the limit of a connection are refused until one ends', async () => {
  const client = await connect();
  for (let id = 0; id < SUBSCRIPTIONS_MAX; id++)
    client.send({ op: 'subscribe', id, key: `k${id}` });
  await client.next(SUBSCRIPTIONS_MAX);
  const more = { op: 'subscribe', id: 'more' };
  expect(await client.ask(more)).toMatchObject({
    op: 'error',
    id: 'more',
    code: 'INVALID_ARGUMENT',
    limit: SUBSCRIPTIONS_MAX,
  });
  await put('k999', 'v');
  await client.next(1, SUBSCRIPTIONS_MAX + 1);
  expect(client.told.at(-1)).toMatchObject({ op: 'change', id: 999 });
  await client.ask({ op: 'unsubscribe', id: 0 });
  expect(await client.ask(more)).toMatchObject({ op: 'subscribed' });
});

test('a client that does not read costs no memory, and has missed nothing when it reads again', async () => {
  const [slow, quick] = [await connect(), await connect()];
  // Each subscription has its own range, so their messages are not shared.
  const ids = ['', 'k', 'ke', 'key'];
  for (const id of ids) await slow.ask({ op: 'subscribe', id: `p${id}`, prefix: id });
  await quick.ask({ op: 'subscribe', id: 1, key: 'key' });
  slow.socket.pause();
  const value = 'x'.repeat(100_000);
  let unread = 0;
  const { write } = Duplex.prototype;
  const spy = jest.spyOn(Duplex.prototype, 'write');
  spy.mockImplementation(function (this: Duplex, ...given: unknown[]) {
    const isTaken = Reflect.apply(write, this, given) as boolean;
    unread = Math.max(unread, this.writableLength);
    return isTaken;
  } as never);
  for (let i = 0; i < 60; i++) await put('key', value);
  await eventually('the other one has all', () => quick.told.length === 61);
  spy.mockRestore();
  // At most one message more than the limit, however many watches there are.
  expect(unread).toBeGreaterThan(200_000);
  expect(unread).toBeLessThan(400_000);
  slow.socket.resume();
  await eventually('the slow one has all, too', () => slow.told.length === ids.length * 61);
  const all = revisionsOf(quick.told, 1);
  for (const id of ids) expect(revisionsOf(slow.told, `p${id}`)).toEqual(all);
});

test('the watches of a disconnected client are closed', async () => {
  const client = await connect();
  for (const id of [1, 2, 3]) await client.ask({ op: 'subscribe', id });
  await client.ask({ op: 'unsubscribe', id: 1 });
  await eventually('two are left', () => openWatches(gateway, 'websocket') === 2);
  client.socket.terminate();
  await eventually('none is left', () => openWatches(gateway, 'websocket') === 0);
});

test('a message that is too long ends its connection only', async () => {
  const [long, other] = [await connect(), await connect()];
  long.send({ op: 'subscribe', id: 'x'.repeat(300_000) });
  expect((await long.end()).code).toBe(1009);
  expect(await other.ask({ op: 'subscribe', id: 1 })).toMatchObject({ op: 'subscribed' });
});

test('a stopping gateway notifies every watch and closes the connection', async () => {
  const stopping = await new GatewayHarness().start();
  const client = await WatchClient.open(stopping.gateway.httpPort);
  await client.ask({ op: 'subscribe', id: 1, prefix: 'a' });
  await stopping.close();
  expect(await client.end()).toEqual({ code: 1001, reason: 'the gateway is stopping' });
  expect(client.told.at(-1)).toMatchObject({
    op: 'error',
    id: 1,
    code: 'UNAVAILABLE',
    revision: 0,
  });
});
