/** The history of a folder, its deleted keys and its revert, in a real browser. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { longTest } from '@kvstore/testing';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { ConsolePage } from '../support/console-page.ts';
import { killLeftovers, NodeProcess } from '../support/node-process.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const describeInBrowser = browserPath === undefined ? describe.skip : describe;
const TOKEN = 'the-long-token-of-the-owner-of-this-store';
const PASSWORD = 'the password of every user';
const MARKUP = '<img src=x onerror="document.title=1">';

describeInBrowser('in a browser (chromium in PATH, or CHROME_BIN)', () => {
  const directory = temporaryDirectory();
  let gateway: string;
  let kv: KvClient;
  let browser: Browser;
  let page: ConsolePage;

  const openAs = async (username: string, fragment: string): Promise<void> => {
    await page.open(gateway, fragment);
    await page.click('Log in');
    await page.fill('User (leave empty for a token)', username);
    await page.fill('Password or token', PASSWORD);
    await browser.press('Enter');
    await page.shows(`${username} Log out`);
  };
  const choose = (revision: number) =>
    browser.click(`[...document.querySelectorAll('.revisions .number')]
      .find((it) => it.textContent === '${revision}')`);

  beforeAll(async () => {
    const tokenFile = join(directory.path, 'token');
    writeFileSync(tokenFile, TOKEN, { mode: 0o600 });
    const env = {
      KVSTORE_AUTH_TOKEN_FILE: tokenFile,
      KVSTORE_GUEST_ROLES: 'public',
      KVSTORE_GUEST_NAMESPACES: 'default',
    };
    gateway = (await NodeProcess.start({ dataDir: join(directory.path, 'data'), env })).rest;
    await using owner = new KvClient(gateway, { token: TOKEN });
    const roles = {
      writer: ['kvstore:*', 'cluster:access'],
      public: ['kvstore:read:public/*', 'kvstore:list:public/*'],
    };
    for (const [role, permissions] of Object.entries(roles))
      await owner.call('RoleSet', { role, permissions });
    for (const [username, role] of Object.entries({ ada: 'writer', bob: 'writer', eve: 'public' }))
      await owner.call('UserSet', { username, password: PASSWORD, roles: [role] });
    kv = new KvClient(gateway, { user: { username: 'bob', password: PASSWORD }, timeout: '60s' });
    browser = await Browser.start();
    page = new ConsolePage(browser);
  });
  afterEach(() => {
    expect(browser.faults.filter((it) => /exceptionDetails|Security Policy/.test(it))).toEqual([]);
  });
  afterAll(async () => {
    await browser.close();
    await kv.close();
    killLeftovers();
    directory.remove();
  });

  test('a folder shows who changed what, and is reverted only as it was shown', async () => {
    await kv.put('config/banner', 'Free shipping from 50 EUR');
    const checkout = { currency: 'EUR', providers: ['card', 'paypal'], retries: 3 };
    const good = await kv.put('config/checkout.json', checkout, { message: 'Add PayPal' });
    await kv
      .atomic()
      .set('config/checkout.json', { ...checkout, retries: 0 })
      .delete('config/banner')
      .set('config/flags/new-cart', 'on')
      .commit({ message: 'Roll out the new cart' });
    await using lease = await kv.lease('1h');
    await kv.put('config/worker', 'alive', { lease: lease.id });

    await openAs('ada', '#keys?prefix=config/');
    await page.click('Folder history');
    await page.shows(/worker created \d+ bob .* Roll out the new cart \d+ bob · 3 keys/);
    await choose(good.revision + 1);
    await page.shows(/3 keys · by bob Roll out the new cart/);
    await page.shows('− "retries": 3 + "retries": 0');
    await page.shows(/config\/banner deleted Open − Free shipping/);
    await page.look('folder-history');

    await page.click('Revert to before it');
    await page.shows(
      'writes 2 keys and deletes 1 key, in one revision. It leaves 1 key with a lease',
    );
    await page.shows('− "retries": 0 + "retries": 3');
    await page.fill('Message', 'The new cart loses orders');
    await page.look('folder-revert');
    const late = await kv.put('config/late', 'unseen');
    await page.click('Yes, revert');
    await page.shows(/Nothing was changed.* writes 2 keys and deletes 2 keys.* − unseen/);
    expect((await kv.listPage('config/')).revision).toBe(late.revision);

    await page.click('Yes, revert');
    await page.shows(`to revision ${good.revision}, as revision ${late.revision + 1}.`);
    await page.shows('4 keys · by ada The new cart loses orders');
    expect((await kv.listPage('config/')).items).toMatchObject([
      { key: 'config/banner', value: 'Free shipping from 50 EUR' },
      { key: 'config/checkout.json', value: checkout },
      { key: 'config/worker', lease: lease.id },
    ]);
  });

  test('the editor follows a deleted folder, whose key is found and restored with a message', async () => {
    const first = await kv.put('notes/a', 'first');
    await kv.put('notes/b', 'second');
    await openAs('ada', '#keys?key=notes/a');
    expect(await page.valueOf('Value')).toBe('first');
    await page.click('Delete folder');
    await page.click('Yes, delete');
    await page.shows(/Deleted 2 keys\..* This key was deleted at/);

    await page.click('Deleted keys');
    await page.shows(/notes\/a deleted \S+ \S+ ada – notes\/b deleted/);
    await page.look('deleted-keys');
    await page.click('notes/a');
    await page.fill('Message', 'Still needed');
    await page.click(`Restore revision ${first.revision}`);
    await page.shows(/as a new version\? Cancel/);
    await page.click('Yes, restore');
    await page.shows(/Time notes\/b deleted/);
    await page.shows(/version 1 \S+ \S+ · ada Still needed/);
    expect(await page.valueOf('Message')).toBe('');
    await page.look('key-authors');
  });

  test('a reader cannot revert, a guest sees no author, and markup stays text', async () => {
    await kv.put(`public/${MARKUP}`, MARKUP, { message: MARKUP });
    await openAs('eve', '#keys?prefix=public/&show=history');
    await page.shows(`by bob ${MARKUP} public/${MARKUP} created Open + ${MARKUP}`);
    expect(await page.has('Revert to this revision')).toBe(false);
    await page.click(`Open public/${MARKUP}`);
    await page.shows(`bob ${MARKUP}`);
    expect(await browser.evaluate('document.images.length')).toBe(0);

    await page.open(gateway, '#keys?prefix=public/&show=history');
    await page.shows(`+ ${MARKUP}`);
    expect(await page.text()).not.toContain('bob');
  });

  longTest()(
    'large revisions, long histories and values that are not text stay readable',
    async () => {
      for (let count = 0; count < 60; count++) await kv.put('bulk/count', `${count}`);
      const atomic = kv.atomic();
      for (let index = 0; index < 3_000; index++) atomic.set(`bulk/item-${index}`, index);
      const bulk = await atomic.commit({ message: 'A long message. '.repeat(64) });
      await kv.put('bulk/blob', new Uint8Array([0xff, 0xfe, 0]));
      await kv.put('bulk/blob', 'x'.repeat(1024 * 1024));
      await openAs('ada', '#keys?prefix=bulk/&show=history');
      await page.shows(/− \(3 B, of revision \d+\) \+ \(1 MB, of revision \d+\)/);
      await page.click('Older revisions');
      await page.shows('count created');
      await choose(bulk.revision);
      await page.shows('More keys 50 of 3,000');
      await page.look('large-revision');
      await page.fill('Filter keys', 'item-2999');
      await page.shows('bulk/item-2999 created Open + 2999');
      await page.click('Revert to before it');
      await page.shows('This deletes 3,001 keys');
      await page.look('large-revert');
      await page.click('Yes, revert');
      await page.shows('3,001 keys · by ada');
      expect(await kv.count('bulk/')).toBe(1);
      await page.click('Deleted keys');
      await page.shows('1–25 of 3001');
    },
  );

  longTest()('below the feature level, history is shown and a revert is refused', async () => {
    const env = { KVSTORE_FEATURE_LEVEL_LIMIT: '31' };
    const { rest } = await NodeProcess.start({ dataDir: join(directory.path, 'held'), env });
    await using held = new KvClient(rest);
    for (const value of ['old', 'new']) await held.put('held/key', value);
    await page.open(rest, '#keys?prefix=held/&show=history');
    await page.shows('− old + new');
    await page.click('Revert to before it');
    await page.click('Yes, revert');
    await page.shows('feature level');
    await page.look('revert-refused');
    expect((await held.get('held/key'))?.value).toBe('new');
    await page.click('Cancel');
    await page.click('Open held/key');
    await page.fill('Value', 'without a message');
    await page.click('Save');
    await page.shows('Saved as version 3');
  });

  longTest()('the form of a role shows how to name a prefix', async () => {
    await openAs('ada', '#roles');
    await page.shows('A prefix ends with a star: kvstore:*:orders/*');
    await page.fill('Role', 'orders');
    await page.fill('All permissions', 'kvstore:*:orders/');
    await page.click('Save role');
    await page.shows('covers only one key. For all keys of that folder, write kvstore:*:orders/*');
    await page.look('role-prefix');
  });
});
