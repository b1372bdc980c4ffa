/** Connections that a NAT or a load balancer has forgotten, with one endpoint. */
import { type Fetch, KvClient } from '../src/index.ts';
import { entryJson, RawServer, response } from './raw-server.ts';

const ANSWER = response(entryJson('v'), 'keep-alive: timeout=75\r\n');
const openConnections = (kv: KvClient, count: number) =>
  Promise.all(Array.from({ length: count }, (_, i) => kv.call('Get', { key: `k${i}` })));

test.each(['silent', 'reset'])(
  'idle connections that are all %s cost a call one attempt',
  async (fault) => {
    let deadBelow = 0;
    using server = await RawServer.start(({ connection, socket }) => {
      if (connection >= deadBelow) socket.write(ANSWER);
      else if (fault === 'reset') socket.resetAndDestroy();
    });
    const kv = new KvClient(server.url, { retry: false });
    await openConnections(kv, 20);
    deadBelow = server.sockets.length;
    await expect(kv.get('k', fault === 'silent' ? { timeout: '50ms' } : {})).rejects.toThrow();
    expect((await kv.get('k'))?.value).toBe('v');
  },
);

test('the connections of the health checks cost no attempt after the next drop', async () => {
  let deadBelow = 0;
  using server = await RawServer.start(({ connection, socket }) => {
    if (connection >= deadBelow) socket.write(ANSWER);
  });
  const kv = new KvClient(server.url, { retry: false });
  for (let drop = 0; drop < 4; drop++) {
    for (let call = 0; call < 5; call++) expect((await kv.get('k'))?.value).toBe('v');
    deadBelow = server.sockets.length;
    await kv.get('k', { timeout: '50ms' }).catch(() => undefined);
  }
});

test('a gateway that answers other requests gets no health checks after a timeout', async () => {
  using server = await RawServer.start(({ line, socket }) => {
    if (!line.endsWith('/slow')) socket.write(ANSWER);
  });
  const kv = new KvClient(server.url, { retry: false });
  const slow = kv.call('Get', { key: 'slow' }, { timeout: '1s' }).catch(() => undefined);
  await openConnections(kv, 5);
  await slow;
  await kv.get('k');
  expect(server.requests.filter(({ line }) => line.endsWith('/livez'))).toEqual([]);
});

describe('the time of an attempt', () => {
  /** Returns the share of the timeout that each attempt of the second call had, in tenths. */
  async function sharesOf(call: (kv: KvClient) => Promise<unknown>): Promise<number[]> {
    const timeoutsMs: number[] = [];
    const fetch: Fetch = async (url) => {
      if (timeoutsMs.push(Number(/timeout=(\d+)/.exec(url)?.[1])) === 2) throw new Error('lost');
      return new Response(entryJson('v'));
    };
    const kv = new KvClient('store.test', { fetch, timeout: '60s' });
    await kv.get('k');
    await call(kv);
    // The store is given 90 % of an attempt's time.
    return timeoutsMs.slice(1).map((ms) => Math.round(ms / 5_400));
  }

  test('is a third for the first one of a quick call, and all that is left for the next', async () => {
    expect(await sharesOf((kv) => kv.get('k'))).toEqual([3, 10]);
    expect(await sharesOf((kv) => kv.put('k', 1))).toEqual([3, 10]);
  });

  test('is the whole timeout for work that may take long', async () => {
    expect(await sharesOf((kv) => kv.call('DeleteRange', { prefix: 'a' }))).toEqual([10, 10]);
    expect(await sharesOf((kv) => kv.call('List', { count_only: true }))).toEqual([10, 10]);
  });
});
