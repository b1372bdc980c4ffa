/** The proxy and the server are on loopback, and no name server is asked. */
import { promises as dns } from 'node:dns';
import { createServer } from 'node:https';
import { listenLocally } from '@kvstore/testing';
import { Authority, withOpenssl } from '../../../../../test/support/certificates.ts';
import { startForwardProxy } from '../../../../../test/support/peers/forward-proxy.ts';
import { directoryForAllTests } from '../../../../../test/support/test-directory.ts';
import { type HttpRequest, textAnswer } from '../exchange.ts';
import { HttpClient } from '../http-client.ts';
import { USER_AGENT } from '../user-agent.ts';
import { setProxy } from './proxy-settings.ts';

const folder = directoryForAllTests();
let proxy: Awaited<ReturnType<typeof startForwardProxy>>;

const logIn = (password: string): void =>
  setProxy({ url: proxy.url, login: { user: 'ann', password }, noProxy: [] });
const get = (url: string, limits: Partial<HttpRequest> = {}, client = new HttpClient()) =>
  client.send(new URL(url), { method: 'GET', ...limits }, textAnswer());

beforeEach(async () => {
  jest.spyOn(dns, 'lookup').mockRejectedValue(new Error('no such name'));
  proxy = await startForwardProxy('ann:secret');
  logIn('secret');
});
afterEach(() => {
  jest.restoreAllMocks();
  setProxy(undefined);
  proxy.close();
});

withOpenssl(
  'a tunnel is reused, checks the certificate, and hides the login from the server',
  async () => {
    const authority = new Authority(folder.path, 'ca');
    const identity = authority.issue('far', { name: 'far', names: 'DNS:far.test,IP:127.0.0.1' });
    const server = createServer(identity, ({ headers }, response) =>
      response.end(`${headers['user-agent']} ${headers['proxy-authorization']}`),
    );
    const port = await listenLocally(server);
    const client = new HttpClient({ tls: () => ({ ca: authority.ca }), keepAlive: true });
    const ask = (host: string) => get(`https://${host}:${port}`, {}, client);
    try {
      for (const host of ['far.test', 'far.test', '127.0.0.1']) {
        expect((await ask(host)).text).toMatch(/^kvstore\/\d\S+ undefined$/);
      }
      expect(proxy.requests).toMatchObject([
        { target: `far.test:${port}`, headers: { 'user-agent': USER_AGENT } },
      ]);
      await expect(ask('other.test')).rejects.toThrow('does not match');
    } finally {
      server.close().closeAllConnections();
    }
  },
);

test('a refusal and an outage name the proxy', async () => {
  logIn('wrong');
  await expect(get('https://far.test')).rejects.toThrow(
    `the proxy ${proxy.url} answers CONNECT far.test:443 with 407: check outbound_proxy_user`,
  );
  proxy.close();
  await expect(get('https://far.test')).rejects.toThrow(/the proxy .* \(ECONNREFUSED\)/);
});

test("the caller's limits hold while the proxy is silent, and the error names it", async () => {
  const message = `the proxy ${proxy.url} has not answered CONNECT far.test:1 in time`;
  for (const limit of [{ timeoutMs: 20 }, { silenceMs: 20 }]) {
    await expect(get('https://far.test:1', limit)).rejects.toThrow(message);
  }
  const signal = AbortSignal.timeout(20);
  await expect(get('https://far.test:1', { signal })).rejects.toThrow(message);
});
