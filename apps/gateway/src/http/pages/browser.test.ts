import 'reflect-metadata';
import { Browser, browserPath } from '../../../test-support/browser.ts';
import { GatewayHarness } from '../../../test-support/gateway-harness.ts';

const describeInBrowser = browserPath === undefined ? describe.skip : describe;

describeInBrowser('in a browser (chromium in PATH, or CHROME_BIN)', () => {
  let gateway: GatewayHarness;
  let browser: Browser;
  let origin: string;

  beforeAll(async () => {
    gateway = await new GatewayHarness().start();
    origin = `http://${gateway.address}`;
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
});
