/** The console of a standby. */
import { KvClient } from '@kvstore/client';
import { TcpProxy } from '@kvstore/testing';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { ConsolePage } from '../support/console-page.ts';
import { killLeftovers } from '../support/member.ts';
import { startRegions } from '../support/clusters/regions.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

(browserPath === undefined ? describe.skip : describe)(
  'in a browser (chromium in PATH, or CHROME_BIN)',
  () => {
    const directory = temporaryDirectory();
    let browser: Browser | undefined;

    afterAll(async () => {
      await browser?.close();
      await killLeftovers();
      await TcpProxy.closeAll();
      directory.remove();
    });

    test('the console shows role, lag and changes, why the standby does not copy, and what a forced promotion may have lost', async () => {
      const [primary, standby] = await startRegions(directory.path);
      await standby.mirror('follow');
      browser = await Browser.start();
      const page = new ConsolePage(browser);
      await page.open(standby.url, '#cluster');
      await page.shows(/Role standby Mirror following Lag in revisions 0 Age \d+ s/);
      await page.goTo('Data', 'Watch');
      await page.fill('Prefix', 'live/');
      await browser.press('Enter');
      await page.shows('Watching after revision');
      await new KvClient(primary.url).put('live/a', 'copied');
      await page.shows('put live/a copied');
      await page.open(standby.url, '#keys');
      await page.shows(/Not the primary[^]*live\//);
      await page.click('Folder history');
      await page.shows('live/a created Open + copied');
      await page.open(primary.url, '#sinks');
      await page.shows('pull all holds history');
      await page.open(standby.url, '#cluster');
      await primary.kill();
      await page.shows(/Role standby: \S+ cannot be reached/);
      await standby.mirror('promote', { force: true });
      await page.shows('from revision 2 on may be lost');
    }, 120_000);
  },
);
