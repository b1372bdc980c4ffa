/** Watches with a `limit` at a gateway. `live-queries.sampled.test.ts` compares them with their queries. */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import { failure } from '@kvstore/contract';
import { eventually } from '@kvstore/testing';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { type Message, type Protocol, type Request, WATCHERS } from './watchers.ts';

const PROTOCOLS = Object.keys(WATCHERS) as readonly Protocol[];
const LAST_TWO = { prefix: 'm/', limit: 2, reverse: true };

const gateway = gatewayForAllTests();
const disconnects: (() => void)[] = [];
let kv: KvClient;

beforeEach(async () => {
  gateway.client.clear();
  kv = gateway.connect();
  for (const key of ['m/1', 'm/1', 'm/2', 'm/3']) await kv.put(key, 'text');
});
afterEach(async () => {
  jest.restoreAllMocks();
  for (const disconnect of disconnects.splice(0)) disconnect();
  await kv.close();
  await eventually('no window is left', () => windowBytes() === 0);
});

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

test('equal watches that open at once share one load', async () => {
  await Promise.all(Array.from({ length: 600 }, (_, n) => kv.put(`n/${n}`, 'text')));
  const turns = jest.spyOn(gateway.gateway.service.watches.memory.windowLoads, 'turn');
  const read = gateway.client.query.bind(gateway.client);
  const query = jest.spyOn(gateway.client, 'query').mockImplementation(async (...request) => {
    if (request[0].kind === 'range')
      await eventually('all have asked', () => turns.mock.calls.length === 20);
    return read(...request);
  });
  const watches = Array.from({ length: 20 }, () => kv.watch('n/', { limit: 600 }));
  await Promise.all(watches.map(({ ready }) => ready));
  expect(query.mock.calls.filter(([{ kind }]) => kind === 'range')).toHaveLength(3);
  await kv.delete('n/0');
  for (const each of watches) expect((await each.next()).value).toMatchObject({ key: 'n/0' });
});

test('a view whose window finds no memory within the timeout fails', async () => {
  const { windows } = gateway.gateway.service.watches.memory;
  jest.spyOn(windows, 'hold').mockReturnValue(failure('OVERLOADED', 'The memory is used up.'));
  await using hurried = new KvClient(gateway.address, { timeout: '1ms' });
  const view = hurried.view('m/', { limit: 2 }).paged();
  disconnects.push(view.subscribe(() => undefined));
  await eventually('the view fails', () => view.getSnapshot().status === 'failed');
  expect(view.getSnapshot().error).toMatchObject({ code: 'OVERLOADED', retryable: true });
});

describe('a burst of removals', () => {
  const keysOf = (prefix: string) => Array.from({ length: 14 }, (_, n) => `${prefix}${10 + n}`);

  /** Counts the reads with which two watches in each protocol follow ten removals. */
  async function readsOf(prefix: string, isBurst: boolean): Promise<number> {
    const keys = keysOf(prefix);
    for (const key of keys) await kv.put(key, 'text');
    const watches = await Promise.all(
      [...PROTOCOLS, ...PROTOCOLS].map((each) => watch(each, { prefix, limit: 4 })),
    );
    const plain = await watch('websocket', { prefix });
    const read = gateway.client.query.bind(gateway.client);
    const written = Promise.withResolvers<void>();
    const query = jest.spyOn(gateway.client, 'query').mockImplementation(async (...request) => {
      if (isBurst && request[0].kind === 'range') await written.promise;
      return read(...request);
    });
    const expected: string[] = [];
    const received = watches.map((): string[] => []);
    const receive = async (count: number): Promise<void> => {
      for (const [n, { take }] of watches.entries()) received[n]!.push(...(await take(count)));
    };
    for (const [n, key] of keys.slice(0, 10).entries()) {
      const { revision } = await kv.atomic().delete(key).commit();
      expected.push(`${revision}: delete ${key}, put ${keys[n + 4]}`);
      if (!isBurst) await receive(1);
    }
    await plain.take(10);
    written.resolve();
    if (isBurst) await receive(10);
    for (const messages of received) expect(messages).toEqual(expected);
    expect(gateway.gateway.service.watches.memory.behindRefills.bytes).toBe(0);
    // Only the hub's poll is eventual.
    const reads = query.mock.calls.filter(([, { consistency }]) => consistency.kind !== 'eventual');
    query.mockRestore();
    return reads.length;
  }

  test('takes no more reads than the same removals one at a time', async () => {
    expect(await readsOf('single/', false)).toBe(10);
    expect(await readsOf('burst/', true)).toBe(10);
  });

  test('is read again where no memory is left to keep it', async () => {
    const { behindRefills } = gateway.gateway.service.watches.memory;
    const tryHold = behindRefills.tryHold.bind(behindRefills);
    jest
      .spyOn(behindRefills, 'tryHold')
      .mockImplementation((watched) => watched.revision % 3 !== 0 && tryHold(watched));
    expect(await readsOf('burst/', true)).toBeGreaterThan(10);
  });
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
