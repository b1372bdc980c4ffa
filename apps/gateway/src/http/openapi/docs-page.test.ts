import 'reflect-metadata';
import { gunzipSync } from 'node:zlib';
import { Browser, browserPath } from '../../../test-support/browser.ts';
import { gatewayForAllTests, problemOf } from '../../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();

test('the page runs only scripts that its answer names, and loads its files from the gateway', async () => {
  const [page, again] = [await gateway.request('/docs'), await gateway.request('/docs')];
  const nonce = /script-src 'nonce-([^']+)'/.exec(
    page.headers['content-security-policy'] ?? '',
  )?.[1];
  expect(nonce).toMatch(/^.{24}$/);
  expect(again.text).not.toContain(nonce);
  expect(page.text).not.toMatch(/https?:\/\//);
  const files = Array.from(page.text.matchAll(/"(docs\/[^"]+)"/g), ([, file]) => file);
  expect(files).toHaveLength(2);
  for (const file of files) {
    const plain = await gateway.request(`/${file}`);
    const packed = await gateway.request(`/${file}`, { headers: { 'accept-encoding': 'gzip' } });
    expect([plain.status, packed.headers['content-encoding']]).toEqual([200, 'gzip']);
    expect(gunzipSync(packed.body).equals(plain.body)).toBe(true);
  }
});

test.each(['package.json', '..%2Fpackage.json', 'toString', ''])(
  'no other file of the package is served: %p',
  async (name) => {
    expect(problemOf(await gateway.request(`/docs/${name}`)).code).toBe('ROUTE_NOT_FOUND');
  },
);

(browserPath === undefined ? test.skip : test)(
  'a browser (chromium in PATH, or CHROME_BIN) writes, reads and watches a key from it',
  async () => {
    const browser = await Browser.start();
    try {
      const origin = `http://${gateway.address}`;
      await browser.open(`${origin}/docs`);
      const put = await browser.evaluate(execute('Keys-Put'));
      expect(put).toMatch(/^201[^]*"version": 1/);
      const stored = await gateway.request('/api/v1/keys/greeting');
      expect([stored.text, stored.headers['content-type']]).toEqual(['hello', 'text/plain']);
      expect(await browser.evaluate(execute('Keys-Get'))).toMatch(/^200[^]*hello/);
      expect(browser.faults).toEqual([]);
      // Ending the watch cancels its request, which counts as a fault.
      const watch = await browser.evaluate(execute('Changes-Watch', 'prefix', 'gr'));
      expect(watch).toMatch(/^200[^]*This page ends a watch/);
      const foreign = browser.requested.filter(
        (url) => !/^(data|blob):/.test(url) && !url.startsWith(origin),
      );
      expect(foreign).toEqual([]);
    } finally {
      await browser.close();
    }
  },
);

/** Opens an operation, presses its button, and returns status and body of the answer. */
function execute(operation: string, parameter = 'key', example = 'greeting'): string {
  return `(async () => {
    const found = (selector) => new Promise((resolve) => {
      const look = () => {
        const element = document.querySelector('body[data-ready] #operations-${operation} ' + selector);
        if (element) resolve(element);
        else setTimeout(look, 20);
      };
      look();
    });
    (await found('.opblock-summary-control')).click();
    // The page does not send a request before its example is filled in.
    await found('[data-param-name=${parameter}] input[value=${example}]');
    (await found('.execute')).click();
    return (await found('.live-responses-table tbody')).innerText;
  })()`;
}
