/** The client in a page of another origin. */
import { createServer } from 'node:http';
import { listenLocally } from '@kvstore/testing';
import { build } from 'esbuild';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { GatewayHarness } from '../../apps/gateway/test-support/gateway-harness.ts';
import { root } from '../support/member.ts';

const describeInBrowser = browserPath === undefined ? describe.skip : describe;

describeInBrowser('in a browser (chromium in PATH, or CHROME_BIN)', () => {
  const gateway = new GatewayHarness();
  const page = createServer((_request, response) => {
    response.setHeader('content-type', 'text/html');
    response.end('<title>A page of another origin</title>');
  });
  let browser: Browser;
  let origin: string;

  beforeAll(async () => {
    browser = await Browser.start();
    origin = `http://127.0.0.1:${await listenLocally(page)}`;
    await gateway.start({}, [origin]);
  });
  afterAll(async () => {
    await browser.close();
    page.close();
    await gateway.close();
  });

  test('the client writes, reads, watches and locks', async () => {
    const rest = `http://${gateway.address}`;
    const { outputFiles } = await build({
      stdin: { contents: `export * from '@kvstore/client'`, resolveDir: root },
      bundle: true,
      write: false,
      format: 'iife',
      globalName: 'kvstore',
      platform: 'browser',
    });
    await browser.open(origin);
    await browser.evaluate(outputFiles[0]?.text ?? '');
    const told = await browser.evaluate(`(async () => {
      const kv = new kvstore.KvClient(['${rest}', '${rest.replace('127.0.0.1', 'localhost')}']);
      const changes = kv.watch('page/');
      await changes.ready;
      await Promise.all([kv.put('page/a', { x: 'é' }), kv.put('page/b', new Uint8Array([0, 255]))]);
      const [a, b] = await kv.getMany(['page/a', 'page/b']);
      const events = [(await changes.next()).value, (await changes.next()).value];
      const refused = await kv.put('page/a', 1, { ifRevision: 0 }).catch((error) => error.code);
      const locked = await kv.withLock('page/lock', ({ revision }) => revision > 0);
      return [a.value, [...b.value], events.map(({ key }) => key), refused, locked];
    })()`);
    expect(told).toEqual([{ x: 'é' }, [0, 255], ['page/a', 'page/b'], 'CONDITION_FAILED', true]);
    const large = await browser.evaluate(`(async () => {
      const kv = new kvstore.KvClient('${rest}', { timeout: '60s' });
      const bytes = new Uint8Array(2 * 1024 * 1024).map((_byte, i) => i % 251);
      const isSame = (found) => found.length === bytes.length && found.every((byte, i) => byte === i % 251);
      await kv.putStream('file', new File([bytes], 'name', { type: 'image/x-odd' }));
      const entry = await kv.get('file');
      const streamed = await new Response(await kv.getStream('file')).arrayBuffer();
      return [entry.contentType, isSame(entry.value), isSame(new Uint8Array(streamed))];
    })()`);
    expect(large).toEqual(['image/x-odd', true, true]);
  });
});
