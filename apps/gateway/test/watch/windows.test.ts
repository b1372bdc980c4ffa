/** Watches with a `limit` at a gateway. `live-queries.sampled.test.ts` compares them with their queries. */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { failure } from '@kvstore/contract';
import { eventually } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { type Message, type Protocol, type Request, WATCHERS } from './watchers.ts';

const PROTOCOLS = Object.keys(WATCHERS) as readonly Protocol[];
const LAST_TWO = { prefix: 'm/', limit: 2, reverse: true };

const gateway = new GatewayHarness();
const disconnects: (() => void)[] = [];
let kv: KvClient;

beforeAll(() => gateway.start());
beforeEach(async () => {
  gateway.client.clear();
  kv = new KvClient(`127.0.0.1:${gateway.gateway.httpPort}`, { timeout: '60s' });
  for (const key of ['m/1', 'm/1', 'm/2', 'm/3']) await kv.put(key, 'text');
});
afterEach(async () => {
  jest.restoreAllMocks();
  for (const disconnect of disconnects.splice(0)) disconnect();
  await kv.close();
  await eventually('no window is left', () => windowBytes() === 0);
});
afterAll(() => gateway.close());

function windowBytes(): unknown {
  const families = gateway.metrics.families();
  const family = families.find(({ name }) => name === 'kvstore_gateway_watch_window_bytes');
  const series = family?.series[0];
  return series && 'value' in series ? series.value : undefined;
}

/** Resolves when the watch has opened or was refused. */
async function watch(protocol: Protocol, request: Request) {
  const messages: Message[] = [];
  const opened = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<string>();
  const message = (received: Message): void => {
    if (received.events?.length) messages.push(received);
    opened.resolve();
  };
  disconnects.push(WATCHERS[protocol](gateway, request, { message, end: ended.resolve }));
  await Promise.race([opened.promise, ended.promise]);
  const take = async (count: number): Promise<readonly string[]> => {
    await eventually(`${count} messages`, () => messages.length >= count);
    return messages.splice(0).map(textOf);
  };
  return { take, end: ended.promise };
}

function textOf({ revision, events = [] }: Message): string {
  const texts = events.map(
    ({ type, key, left, previous }) =>
      `${left ? 'left' : type.toLowerCase()} ${key}${previous ? ' (previous)' : ''}`,
  );
  return `${revision}: ${texts.join(', ')}`;
}

test('the next key enters in the revision in which one leaves, and keys outside cause no message', async () => {
  const request = { ...LAST_TWO, previous: true };
  const live = await Promise.all(PROTOCOLS.map((each) => watch(each, request)));
  await kv.put('m/0', 'outside');
  await kv.delete('m/3');
  await kv.put('m/4', 'text');
  await kv.delete('m/0');
  await kv.atomic().delete('m/4').delete('m/2').commit();
  const resumed = await watch('sse', { ...request, from: 4 });
  for (const { take } of [...live, resumed]) {
    expect(await take(3)).toEqual([
      '6: delete m/3 (previous), put m/1',
      '7: left m/1 (previous), put m/4',
      '9: delete m/4 (previous), delete m/2 (previous), put m/1',
    ]);
  }
});

test('equal watches share their window and its refill', async () => {
  const watches = [await watch('websocket', LAST_TWO)];
  const bytesOfOne = windowBytes();
  watches.push(...(await Promise.all(PROTOCOLS.map((each) => watch(each, LAST_TWO)))));
  expect(windowBytes()).toBe(bytesOfOne);
  const query = jest.spyOn(gateway.client, 'query');
  await kv.delete('m/3');
  for (const { take } of watches) expect(await take(1)).toEqual(['5: delete m/3, put m/1']);
  expect(query.mock.calls.filter(([{ kind }]) => kind === 'range')).toMatchObject([
    [{ limit: 1 }, expect.anything(), expect.anything()],
  ]);
  expect(windowBytes()).toBe(bytesOfOne);
  // These watches read the revision from history, each for itself.
  for (const protocol of PROTOCOLS) await (await watch(protocol, { ...LAST_TWO, from: 4 })).take(1);
  expect(windowBytes()).toBe(bytesOfOne);
});

test('a watch without memory for its window is refused before its snapshot', async () => {
  const { windows } = gateway.gateway.service.watches.memory;
  jest.spyOn(windows, 'hold').mockReturnValue(failure('RATE_LIMITED', 'The share is used up.'));
  const watching = kv.watch('m/', { limit: 2, current: true });
  await expect(watching.next()).rejects.toMatchObject({ code: 'RATE_LIMITED' });
});

test('a refill that fails is repeated, and later revisions wait for it', async () => {
  const { take } = await watch('websocket', LAST_TWO);
  const query = gateway.client.query.bind(gateway.client);
  let hasFailed = false;
  jest.spyOn(gateway.client, 'query').mockImplementation((asked, options, timeoutMs) => {
    if (asked.kind !== 'range' || hasFailed) return query(asked, options, timeoutMs);
    hasFailed = true;
    return Promise.resolve(failure('UNAVAILABLE', 'No storage answers.'));
  });
  await kv.delete('m/3');
  await kv.put('m/1', 'changed');
  expect(await take(2)).toEqual(['5: delete m/3, put m/1', '6: put m/1']);
});

test('a view keeps the order and the limit over several pages and large values', async () => {
  const large = 'x'.repeat(400_000);
  await kv.put('n/000', large);
  const keys = Array.from({ length: 300 }, (_, n) => `n/${String(n + 1).padStart(3, '0')}`);
  await Promise.all(keys.map((key) => kv.put(key, 'text')));
  await gateway.client.compact();
  const view = kv.view<string>('n/', { limit: 300, reverse: true });
  disconnects.push(view.subscribe(() => undefined));
  const shown = () => view.getSnapshot().entries;
  await eventually('the view is ready', () => shown().length > 0);
  expect(shown().map(({ key }) => key)).toEqual(keys.toReversed());
  await kv.delete('n/150');
  await eventually('the large value has entered', () => shown().at(-1)?.key === 'n/000');
  expect(shown()).toHaveLength(300);
  expect(shown().at(-1)?.value).toBe(large);
});
