import { KvClient } from '@kvstore/client';
import { entryJson, RawServer, response } from '../../../../clients/typescript/test/raw-server.ts';
import { httpFetch } from './http-fetch.ts';

test('after a request that got no answer, the next one does not take an idle connection', async () => {
  let deadBelow = 0;
  using server = await RawServer.start(({ connection, socket }) => {
    if (connection >= deadBelow) socket.write(response(entryJson('v')));
  });
  const kv = new KvClient(server.url, { fetch: httpFetch({}), retry: false });
  await Promise.all(['a', 'b', 'c'].map((key) => kv.call('Get', { key })));
  deadBelow = server.sockets.length;
  await expect(kv.get('k', { timeout: '50ms' })).rejects.toThrow();
  expect((await kv.get('k'))?.value).toBe('v');
});
