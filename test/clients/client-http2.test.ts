/** A `fetch` that speaks HTTP/2. `dropped-connections.verify.test.ts` has real proxies, watches and the times. */
import { createSecureServer } from 'node:http2';
import { runInThisContext } from 'node:vm';
import { KvClient } from '@kvstore/client';
import { eventually, listenLocally, TcpProxy } from '@kvstore/testing';
import { Authority } from '@kvstore/tls/authority';
import { entryJson } from '../../clients/typescript/test/raw-server.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

/** The class of Node's own dispatcher, which Jest's sandbox hides. */
const Agent = runInThisContext(
  `new Headers(), globalThis[Symbol.for('undici.globalDispatcher.2')].constructor`,
) as new (options: object) => { destroy(): Promise<void> };

const directory = temporaryDirectory();
const authority = Authority.open(directory.path, 'test');
const dispatcher = new Agent({ connect: { ca: authority.cert } });
let sessions = 0;
const server = createSecureServer(
  authority.issue({ name: 'proxy', hosts: ['127.0.0.1'] }),
  ({ url }, response) => url.includes('/slow') || response.end(entryJson('v')),
).on('session', () => sessions++);
let port: number | undefined;
let nat: TcpProxy;
let kv: KvClient;

beforeEach(async () => {
  port ??= await listenLocally(server);
  nat = await TcpProxy.start(port);
  kv = new KvClient(`https://127.0.0.1:${nat.port}`, {
    fetch: (url, request) => fetch(url, { ...request, dispatcher } as RequestInit),
    retry: false,
  });
  sessions = 0;
  await kv.get('k');
});
afterEach(() => nat.close());
afterAll(async () => {
  await dispatcher.destroy();
  server.close();
  directory.remove();
});

test.each([
  ['time out', () => ({ timeout: '500ms' }) as const],
  ['are aborted', () => ({ signal: AbortSignal.timeout(100) })],
])('calls that %s on a dropped connection get a new one', async (_, optionsOf) => {
  nat.forgetConnections();
  // undici itself gives up the connection after two minutes.
  await eventually('a call is answered', () => kv.get('k', optionsOf()).then(Boolean, () => false));
  expect(sessions).toBeGreaterThan(1);
});

test('a connection that answers a PING is kept after a timeout', async () => {
  await expect(kv.get('slow', { timeout: '2s' })).rejects.toThrow('timeout');
  await kv.get('k');
  expect(sessions).toBe(1);
});
