import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { listenLocally } from '@kvstore/testing';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { fetchBytes } from './fetch-bytes.ts';

const servers: Server[] = [];
const folder = temporaryDirectory();
afterAll(async () => {
  for (const server of servers) {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
  folder.remove();
});

async function listening(server: Server): Promise<number> {
  servers.push(server);
  return listenLocally(server);
}

const asked: string[] = [];
const answers: Readonly<Record<string, RequestListener>> = {
  '/keys': (_request, response) => void response.end('keys'),
  '/moved': (_request, response) => void response.writeHead(302, { location: '/keys' }).end(),
  '/broken': (_request, response) => void response.writeHead(500).end('keys'),
  '/large': (_request, response) => void response.end(Buffer.alloc(101)),
  '/silent': () => undefined,
  '/endless': (_request, response) => void response.write('k'),
  '/cut': (_request, response) =>
    void response.write('k', () => setImmediate(() => response.destroy())),
};
const listener: RequestListener = (request, response) => {
  asked.push(request.url ?? '');
  answers[request.url ?? '']?.(request, response);
};
const limits = { bytesMax: 100, timeoutMs: 60_000 };

test('each kind of invalid server response gives a descriptive error', async () => {
  const port = await listening(createServer(listener));
  const fetch = (path: string, timeoutMs = limits.timeoutMs) =>
    fetchBytes({ url: `http://localhost:${port}${path}`, tls: undefined, ...limits, timeoutMs });
  expect(String(await fetch('/keys'))).toBe('keys');
  asked.length = 0;
  await expect(fetch('/moved')).rejects.toThrow('a redirect (302), which is not followed');
  expect(asked).toEqual(['/moved']);
  await expect(fetch('/broken')).rejects.toThrow('the status 500');
  await expect(fetch('/large')).rejects.toThrow('more than 100 bytes');
  await expect(fetch('/silent', 50)).rejects.toThrow('not answered within 50 ms');
  await expect(fetch('/endless', 50)).rejects.toThrow('not answered within 50 ms');
  await expect(fetch('/cut')).rejects.toThrow('cannot be reached (ECONNRESET)');
});

withOpenssl('a server with a certificate is trusted by its authority only', async () => {
  const authority = new Authority(folder.path, 'ca');
  const { cert, key } = authority.issue('own', { name: 'localhost', names: 'DNS:localhost' });
  const port = await listening(createSecureServer({ cert, key }, listener));
  const url = `https://localhost:${port}/keys`;
  const tls = () => ({ ca: authority.ca });
  expect(String(await fetchBytes({ url, tls, ...limits }))).toBe('keys');
  await expect(fetchBytes({ url, tls: undefined, ...limits })).rejects.toThrow(
    'cannot be reached (',
  );
  await expect(
    fetchBytes({ url: url.replace('localhost', '127.0.0.1'), tls, ...limits }),
  ).rejects.toThrow('ERR_TLS_CERT_ALTNAME_INVALID');
});
