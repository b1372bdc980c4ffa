import 'reflect-metadata';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Browser, browserPath } from '../../../test-support/browser.ts';
import { GatewayHarness } from '../../../test-support/gateway-harness.ts';

const describeInBrowser = browserPath === undefined ? describe.skip : describe;

describeInBrowser('in a browser (chromium in PATH, or CHROME_BIN)', () => {
  let gateway: GatewayHarness;
  let browser: Browser;
  let origin: string;

  beforeAll(async () => {
    gateway = await new GatewayHarness().start();
    origin = `http://127.0.0.1:${gateway.gateway.httpPort}`;
    browser = await Browser.start();
  });

  afterAll(async () => {
    await browser.close();
    await gateway.close();
  });

  test.each([
    ['as curl sends it', 'application/x-www-form-urlencoded'],
    ['as a page', 'text/html'],
    ['as a picture', 'image/svg+xml'],
  ])('a value that was stored %s is shown, and no script in it runs', async (_, type) => {
    const script = `document.documentElement.setAttribute('ran', 'yes')`;
    const value = `<svg xmlns="http://www.w3.org/2000/svg"><text>shown</text><script>${script}</script></svg>`;
    await gateway.put('/api/v1/keys/x', value, { 'content-type': type });
    await browser.open(`${origin}/api/v1/keys/x`);
    expect(await browser.evaluate('document.documentElement.textContent')).toContain('shown');
    expect(await browser.evaluate(`document.documentElement.getAttribute('ran')`)).toBeNull();
    expect(await browser.evaluate('origin')).toBe('null');
  });

  test('a page of another origin writes and reads if that origin is allowed, and cannot otherwise', async () => {
    const pages = createServer((_, response) => response.end('a page')).listen(0, '127.0.0.1');
    await once(pages, 'listening');
    const page = `http://127.0.0.1:${(pages.address() as AddressInfo).port}`;
    const open = await new GatewayHarness().start({}, [page]);
    try {
      await browser.open(page);
      const use = (port: number): Promise<unknown> =>
        browser.evaluate(`(async () => {
          const url = 'http://127.0.0.1:${port}/api/v1/keys/a?tag=team=blue';
          const put = await fetch(url, { method: 'PUT', body: 'hi', headers: { 'if-none-match': '*' } });
          const got = await fetch(url.replace(/[?].*/, ''));
          return [put.status, put.headers.get('etag'), await got.text(), got.headers.get('kv-tag-team')];
        })().catch((error) => error.message)`);
      expect(await use(open.gateway.httpPort)).toEqual([201, '"1"', 'hi', 'blue']);
      expect(await use(gateway.gateway.httpPort)).toBe('Failed to fetch');
      expect((await gateway.request('/api/v1/keys/a')).status).toBe(404);
    } finally {
      pages.close();
      pages.closeAllConnections();
      await open.close();
    }
  });
});
