/** The history of a folder, its deleted keys and its revert, in a real browser. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually, longTest } from '@kvstore/testing';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { ConsolePage } from '../support/console-page.ts';
import { killLeftovers, Member } from '../support/member.ts';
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
    await page.logIn(username, PASSWORD);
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
    gateway = (await Member.start({ dataDir: join(directory.path, 'data'), env })).rest;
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
    await killLeftovers();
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
    expect(await browser.evaluate('location.hash')).toContain(`revision=${good.revision + 1}`);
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

  test('the editor follows a deleted folder, whose key is found and restored as it was', async () => {
    await kv.put('notes/a', { text: 'first' }, { ttl: '1h', tags: { team: 'blue' } });
    const { expiresAt } = (await kv.get('notes/a'))!;
    await kv.put('notes/b', 'second');
    await kv.put('notes/0', 'deleted earlier');
    await kv.delete('notes/0');
    await openAs('ada', '#keys?key=notes/a');
    expect(await page.valueOf('Value')).toContain('first');
    await page.click('Delete folder');
    await page.click('Yes, delete');
    await page.shows(/Deleted 2 keys\..* This key was deleted at/);

    await page.click('Deleted keys');
    await page.shows(/notes\/a deleted \S+ \S+ ada Delete the folder notes\/ notes\/b .* notes\/0/);
    await page.look('deleted-keys');
    await page.click('notes/a');
    await page.shows('This key was deleted at');
    await page.fill('Message', 'Still needed');
    await browser.press('Enter');
    await page.shows(/version\? .*"first".* application\/json \+ expires .* \+ tag team=blue/);
    await page.look('restore-key');
    await page.click('Yes, restore');
    await page.shows(/Time notes\/b deleted/);
    await page.shows(/version 1 \S+ \S+ · ada Still needed/);
    expect(await page.valueOf('Message')).toBe('');
    await page.look('key-authors');
    const restored = (await kv.get('notes/a'))!;
    expect(restored).toMatchObject({ value: { text: 'first' }, tags: { team: 'blue' } });
    expect(Math.abs(restored.expiresAt!.getTime() - expiresAt!.getTime())).toBeLessThan(60_000);
  });

  longTest()('an expired key comes back only with a new time to live', async () => {
    await kv.put('brief/key', 'old', { ttl: '1s' });
    const hasExpired = async () => (await kv.call('History', { key: 'brief/key' })).entries?.[1];
    await eventually('the key is removed', async () => (await hasExpired()) !== undefined);
    await openAs('ada', '#keys?key=brief/key');
    await page.shows('This key expired at');
    await page.click('Save');
    await page.shows('Create the key brief/key with an empty value?');
    await page.click('Cancel');
    await page.click('Restore');
    await page.shows('Its time to live has run out');
    await page.fill('Time to live', '1h');
    await page.shows('+ time to live 1h');
    await page.click('Yes, restore');
    await page.shows('Saved as version 1');
    expect(await kv.get('brief/key')).toMatchObject({ value: 'old', expiresAt: expect.any(Date) });
  });

  longTest()(
    'a revert keeps a key whose expiry was extended, and warns of an empty state',
    async () => {
      const { revision } = await kv.put('live/session', 'old', { ttl: '1m' });
      await kv.put('live/session', 'new', { ttl: '1h' });
      const { expiresAt } = (await kv.get('live/session'))!;
      await openAs('ada', `#keys?prefix=live/&show=history&revision=${revision}`);
      await page.click('Revert to this revision');
      await page.shows('live/session change − new + old Message');
      await page.click('Yes, revert');
      await page.shows('Reverted live/');
      expect(await kv.get('live/session')).toMatchObject({ value: 'old', expiresAt });

      // The list is read again, and a click meanwhile would miss its row.
      await page.shows(`Revision ${revision + 2}`);
      await choose(revision);
      await page.shows(`Revision ${revision}`);
      await page.click('Revert to before it');
      await page.shows('so this deletes all that is there now');
      await page.look('revert-warning');
      await page.click('Yes, revert');
      expect(await browser.evaluate('!!document.querySelector("[name=risk]:invalid")')).toBe(true);
      await page.check('Revert anyway');
      await page.click('Yes, revert');
      await page.shows(`to revision ${revision - 1}, as revision`);
      expect(await kv.count('live/')).toBe(0);
    },
  );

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
      const { revision: first } = await kv.put('bulk/count', 'none');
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
      await openAs('ada', `#keys?prefix=bulk/&show=history&revision=${first}`);
      await page.shows('bulk/count created Open + none');
    },
  );

  longTest()('a revert that is refused after Escape says so', async () => {
    for (const value of ['old', 'new']) await kv.put('escape/key', value);
    await openAs('ada', '#keys?prefix=escape/&show=history');
    await page.click('Revert to before it');
    await page.shows('This writes 1 key');
    await kv.put('escape/late', 'unseen');
    await browser.evaluate(`{
      const send = fetch;
      const held = new Promise((resolve) => (window.release = resolve));
      window.fetch = (...request) => held.then(() => send(...request));
    }`);
    await page.click('Yes, revert');
    await page.shows('Reverting');
    await browser.press('Escape');
    await browser.press('Escape');
    await browser.evaluate('release()');
    await page.shows(/Nothing was changed.* writes 1 key and deletes 1 key/);
  });

  longTest()('a save whose key cannot be read afterwards counts as saved', async () => {
    await kv.put('unread', 'old');
    await openAs('ada', '#keys?key=unread');
    await page.fill('Value', 'new');
    await page.shows('Not saved');
    await browser.evaluate(`{
      window.send = fetch;
      window.fetch = (url, options) =>
        options.method === 'PUT' ? send(url, options) : Promise.resolve(new Response('', { status: 400 }));
    }`);
    await page.click('Save');
    await page.shows(/Saved as version 2.* could not be read afterwards/);
    expect(await page.text()).not.toContain('Not saved');
    await browser.evaluate('void (window.fetch = send)');
    await page.click('Retry');
    expect(await page.valueOf('Value')).toBe('new');
  });

  longTest().each(['settings', '..'])(
    'a file keeps the type of %s, and its versions differ in type and tags',
    async (key) => {
      await kv.put(key, '{"a":1}', { contentType: 'text/plain' });
      await kv.put(key, { a: 1 }, { tags: { team: 'blue' } });
      await openAs('ada', `#keys?key=${key}`);
      await page.shows('− content type text/plain + content type application/json + tag team=blue');
      await page.upload('Replace with file', 'settings.txt', 'text/plain', Buffer.from('{"a":2}'));
      await page.click('Yes, replace');
      await page.shows('Saved as version 3');
      expect(await kv.get(key)).toMatchObject({ value: { a: 2 }, tags: { team: 'blue' } });
    },
  );

  longTest()('a conflict shows all its changes, and asks before it drops typed text', async () => {
    const textWith = (word: string) => `${word}\n${'line\n'.repeat(20)}`.repeat(3);
    const { revision } = await kv.put('three', textWith('first'));
    await kv.put('three', textWith('second'));
    await openAs('ada', '#keys?key=three');
    await page.shows('From revision');
    await kv.put('three', textWith('theirs'));
    await page.click(`Restore revision ${revision}`);
    await page.click('Yes, restore');
    await page.shows('Changed in 3 places');
    await page.look('conflict-places');
    const hiddenPixels = `(({ scrollHeight, clientHeight }) => scrollHeight - clientHeight)(
      document.querySelector('.pinned .difference'))`;
    expect(await browser.evaluate(hiddenPixels)).toBe(0);
    await page.fill('Value', 'typed meanwhile');
    await page.click('Overwrite');
    await page.shows('Your unsaved changes will be lost.');
    await page.click('Cancel');
    expect(await page.valueOf('Value')).toBe('typed meanwhile');
    await page.click('Save');
    await page.click('Overwrite');
    await page.shows('Saved as version 4');
    expect((await kv.get('three'))?.value).toBe('typed meanwhile');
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
