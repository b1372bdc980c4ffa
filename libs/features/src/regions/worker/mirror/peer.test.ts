import { createServer, type RequestListener, type Server } from 'node:http';
import { listenLocally } from '@kvstore/testing';
import { Peer } from './peer.ts';

const servers: Server[] = [];

afterEach(() => {
  for (const server of servers.splice(0)) server.close().closeAllConnections();
});

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  servers.push(server);
  return `http://127.0.0.1:${await listenLocally(server)}`;
}

test('after a failure the client tries the next address, with its credentials read again', async () => {
  const silent = await serve(() => undefined);
  const echo = await serve(({ url, headers }, answer) =>
    answer.end(JSON.stringify({ url, ...headers })),
  );
  let reads = 0;
  const peer = new Peer([silent, echo], () => ({ authorization: `Bearer ${(reads += 1)}` }));
  expect(await peer.call('GET', '/a', {}, 20)).toMatchObject({ code: 'UNAVAILABLE' });
  expect(await peer.call('GET', '/a', { prefix: 'a b+&', empty: '' }, 60_000)).toMatchObject({
    url: '/api/v1/a?prefix=a%20b%2B%26',
    authorization: 'Bearer 2',
  });
});

test.each([
  ['a version without mirrors', 404, '{"code":"NOT_FOUND","detail":"no route"}', /upgrade it/],
  ['another program', 200, '<html>', /does not appear to be a KVStore/],
  ['a redirect', 302, '', /answers with 302/],
])('%s is reported', async (_, status, body, says) => {
  const url = await serve((_request, answer) => answer.writeHead(status).end(body));
  const peer = new Peer([url], () => ({ authorization: undefined }));
  expect(await peer.call('GET', '/a', {}, 60_000)).toMatchObject({
    detail: expect.stringMatching(says),
  });
});
