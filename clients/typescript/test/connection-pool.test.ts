/** What the pool of sockets does beyond `fetch`. */
import { KvClient } from '../src/index.ts';
import { entryJson, RawServer, response } from './raw-server.ts';

const ANSWER = response(entryJson('v'), 'keep-alive: timeout=75\r\n');
const openConnections = (kv: KvClient, count: number) =>
  Promise.all(Array.from({ length: count }, (_, i) => kv.call('Get', { key: `k${i}` })));

test.each(['silent', 'reset'])(
  'idle connections that are all %s cost one attempt',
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
    await kv.get('k');
    expect(server.requests.at(-1)?.connection).toBe(deadBelow);
  },
);

test('long polls take no connection from other requests', async () => {
  using server = await RawServer.start(({ socket }) => socket.write(ANSWER));
  const kv = new KvClient(server.url);
  await kv.get('k');
  await kv.call('Changes', { wait_seconds: 1 });
  await kv.get('k');
  expect(server.requests.map(({ connection }) => connection)).toEqual([0, 1, 0]);
});
