/** The console's key browser in a real browser, over a store with 100,000 keys in folders. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { kvstore } from '../support/command-line.ts';
import { ConsolePage } from '../support/console-page.ts';
import { putMany } from '../support/workloads/many-keys.ts';
import { killLeftovers, Member } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const describeInBrowser = browserPath === undefined ? describe.skip : describe;
const FOLDERS = {
  'orders/2025/': 30_000,
  'orders/2026/': 45_000,
  'sessions/': 4_750,
  'users/': 20_000,
  'cache/': 250,
};
const CHECKOUT = {
  currency: 'EUR',
  freeShippingFrom: 50,
  payment: { providers: ['card', 'paypal'], retries: 3 },
  giftCards: true,
};
const PIXEL = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==',
  'base64',
);

describeInBrowser('in a browser (chromium in PATH, or CHROME_BIN)', () => {
  const directory = temporaryDirectory();
  let gateway: string;
  let kv: KvClient;
  let browser: Browser;
  let page: ConsolePage;

  const startNode = async (name: string, env = {}): Promise<string> => {
    const dataDir = join(directory.path, name);
    return (await Member.start({ dataDir, env })).rest;
  };
  const holds = (condition: string) =>
    eventually(condition, async () => (await browser.evaluate(condition)) === true);
  const stored = async (key: string) => (await kv.get(key))?.text();

  beforeAll(async () => {
    gateway = await startNode('many');
    kv = new KvClient(gateway, { timeout: '60s' });
    for (const [folder, keys] of Object.entries(FOLDERS)) await putMany(gateway, folder, keys);
    browser = await Browser.start();
    page = new ConsolePage(browser);
  });
  afterEach(() => {
    const isLocal = /^(data:|about:|http:\/\/127\.0\.0\.1:)/;
    expect(browser.requested.filter((url) => !isLocal.test(url))).toEqual([]);
    expect(browser.faults.filter((it) => /exceptionDetails|Security Policy/.test(it))).toEqual([]);
  });
  afterAll(async () => {
    await browser.close();
    await kv.close();
    await killLeftovers();
    directory.remove();
  });

  test('folders have counts, pages and links, and the editor loads with the first value', async () => {
    const isEditorLoaded = () => browser.requested.some((url) => url.endsWith('/editor.js'));
    await page.open(gateway);
    await page.shows(/cache\/ 250 keys folder orders\/ 75,000 keys .* users\/ 20,000 keys/);
    await page.look('folders');
    await page.click('orders/');
    await page.shows('2025/ 30,000 keys folder 2026/ 45,000 keys');
    await page.click('2026/');
    await page.shows(
      /Name Value Written Size Type TTL 0000000 value 0 \S+ \S+ 7 B .* 0000099 value 99 \S+ \S+ 8 B \S+ Next page/,
    );
    await page.click('Next page');
    await page.shows(/TTL 0000100 .* 0000199 value 199 \S+ \S+ 9 B \S+ Previous page/);
    await page.click('Previous page');
    await page.shows('TTL 0000000');
    await page.fill('Prefix', 'orders/2026/004499');
    await page.click('List');
    expect(isEditorLoaded()).toBe(false);
    await page.click('0044999');
    expect(await page.valueOf('Value')).toBe('value 44999');
    expect(isEditorLoaded()).toBe(true);

    await page.open(gateway, String(await browser.evaluate('location.hash')));
    expect(await page.valueOf('Value')).toBe('value 44999');
    await page.click('orders/');
    await page.shows('2026/ 45,000 keys');
    await browser.evaluate('history.back()');
    expect(await page.valueOf('Value')).toBe('value 44999');
  });

  test('the list has columns for JSON fields, and loads no large value', async () => {
    const people = ['Ada', 'Grace', 'Edsger', 'Barbara', 'Donald', '<i id=injected>'];
    for (const [n, name] of people.entries()) {
      const person = { name, email: `${name.toLowerCase()}@example.com`, logins: 7 * n };
      const more = {
        active: n !== 2,
        roles: ['editor'],
        ...(n === 1 && { bio: 'a '.repeat(500) }),
      };
      await kv.put(`people/${n}`, { ...person, ...more });
    }
    await kv.put('people/export', { rows: 'x'.repeat(2 ** 20) });
    await kv.put('people/notes', 'Ask before removing anyone.');
    await kv.put('people/photos/0', PIXEL);
    const before = browser.requested.length;
    await page.open(gateway, '#keys?prefix=people/');
    await page.shows('Name name email logins active roles Other fields Written Size Type TTL');
    await page.shows(
      / 1 Grace grace@example.com 7 true \["editor"\] bio: "a a .* 5 <i id=injected> /,
    );
    await page.shows(
      /export \(1 MB\) \S+ \S+ 1 MB json notes Ask before removing anyone. \S+ \S+ 27 B text/,
    );
    await page.look('columns');
    expect(browser.requested.slice(before).filter((url) => url.includes('export'))).toEqual([]);
    await page.click('1');
    await page.shows('Name Size Type TTL');
  });

  test('a feed in another namespace opens at once, and is listed newest first', async () => {
    const store = await startNode('feed');
    await using client = new KvClient(store);
    const feed = client.namespace('feed');
    const text = 'The night train to Vienna was on time, and the coffee was good.';
    const authors = ['Ada', 'Grace', 'Edsger'];
    // The newest post is neither the first nor the last by name.
    for (const n of [...Array(120).keys()].map((at) => (at * 7) % 120))
      await feed.put(`posts/${1000 + n}`, { author: authors[n % 3], text, likes: n });
    await client.namespace('drafts').put('one', 'text');

    await page.open(store);
    await page.shows(/feed .* posts\/ 120 keys/);
    await page.open(store, '#keys?prefix=posts/');
    await page.shows(/No keys here. Other namespaces have some: feed (?!drafts)/);
    await page.click('feed');
    const columns = 'Name author text likes Written Size Type TTL';
    await page.shows(new RegExp(`${columns} 1000 Ada ${text} 0 \\d{4}-\\d\\d-\\d\\d \\d\\d:`));
    await page.look('feed');
    await holds(
      `[...document.querySelectorAll('td')].every((it) => it.scrollWidth <= it.clientWidth)`,
    );

    await page.click('Newest first');
    await page.shows(/Sorted by last write.* TTL 1113 .* 1106 /);
    await page.click('Next page');
    await page.shows(/ 1007 .* 1000 .* Page 2/);
    await page.click('Previous page');
    await feed.addIndex('created', { prefix: 'posts/', fields: ['create_revision'] });
    await page.click('List');
    await page.shows(/Sorted by creation.*index created.* TTL 1113 .* 1106 /);
    await page.look('feed-newest');
    await page.click('Next page');
    await page.shows(/ 1007 .* 1000 .* Page 2/);
    await page.click('Select posts/1000');
    await page.click('Delete selected');
    await page.click('Yes, delete selected');
    await page.shows(/TTL 1113 .* Deleted 1 key.* Page 1/);

    await page.open(store, '#indexes?namespace=feed&name=created&reverse=on');
    await page.shows(`119 matching keys ${columns} posts/1113 `);
    await page.look('feed-index');
  });

  test('a user with a prefix is led only to a namespace in which it may list keys', async () => {
    const token = 'the-long-token-of-the-owner-of-this-store';
    const tokenFile = join(directory.path, 'token');
    writeFileSync(tokenFile, token, { mode: 0o600 });
    const store = await startNode('confined', { KVSTORE_AUTH_TOKEN_FILE: tokenFile });
    await using owner = new KvClient(store, { token });
    await owner.namespace('hidden').put('app:a', 'text');
    await owner.namespace('others').put('else:a', 'text');
    await owner.namespace('shop').put('app:b', 'text');
    const user = { username: 'ann', password: 'a word for ann', namespace_prefix: 'app:' };
    await owner.call('RoleSet', { role: 'reader', permissions: ['kvstore:read', 'kvstore:list'] });
    await owner.call('UserSet', {
      ...user,
      roles: ['reader'],
      namespaces: ['default', 'others', 'shop'],
    });
    await page.open(store);
    await page.logIn(user.username, user.password);
    await page.shows(/shop .* app:b text/);
    await page.click('Newest first');
    await page.shows(/Sorted by last write.* app:b text/);
  });

  test('JSON is indented, checked and compared by line, and an old version is restored', async () => {
    const key = 'config/checkout.json';
    const tags = { team: 'payments' };
    const first = await kv.put(key, CHECKOUT, { tags });
    await Promise.all([
      kv.put('config/flags/new-search', true),
      kv.put('config/flags/dark-mode', false),
      kv.put('config/regions/eu-central', { replicas: 3 }),
      kv.put('config/regions/us-east', { replicas: 5 }),
      kv.put('config/regions/ap-south', { replicas: 3 }),
      kv.put('config/banner', 'Free shipping until Sunday', { ttl: '3d' }),
      kv.put('config/maintenance', { from: '02:00', minutes: 15 }, { ttl: '6h' }),
      kv.put('config/rate-limits.json', { anonymous: 60, customer: 600, partner: 6_000 }),
      kv.put('config/routes.yaml', 'a:   [1,2] # kept\n', { contentType: 'application/yaml' }),
      kv.put('config/support-email', 'help@example.com'),
    ]);
    await page.open(gateway, `#keys?key=${key}`);
    const shown = JSON.stringify(CHECKOUT, undefined, 2);
    expect(await page.valueOf('Value')).toBe(shown);
    await page.shows(/regions\/ 3 keys folder banner 26 B text 3 d checkout.json \d+ B json/);
    await holds(`[...document.querySelector('.editor').shadowRoot.querySelectorAll('.cm-line span')]
      .some((it) => getComputedStyle(it).color !== getComputedStyle(it.parentElement).color)`);
    await page.look('json');

    await page.fill('Value', shown.replace('50,', '50'));
    await page.click('Save');
    await page.shows(/Not valid JSON: .* Save it anyway\?/);
    await page.look('invalid');
    await page.click('Cancel');
    expect(await kv.get(key)).toMatchObject({ version: 1 });

    await page.fill('Value', shown.replace('50', '40'));
    await page.shows(/"EUR", − "freeShippingFrom": 50, \+ "freeShippingFrom": 40, "payment"/);
    await page.look('changes');
    await page.click('Save');
    await page.shows('Saved as version 2');
    expect(await stored(key)).toBe(JSON.stringify({ ...CHECKOUT, freeShippingFrom: 40 }));

    await page.click(`Restore revision ${first.revision}`);
    await page.click('Yes, restore');
    await page.shows('Saved as version 3');
    expect(await kv.get(key)).toMatchObject({ value: CHECKOUT, tags });
  });

  test('Save and its conflict are in view beside a long value with many tags', async () => {
    const lines = 'line\n'.repeat(200);
    const tags = Object.fromEntries(Array.from('abcdef', (name) => [name, name]));
    const isInView = (selector: string) =>
      holds(`{
        const element = document.querySelector('[aria-label=Key] ${selector}');
        const { x, y, width, height } = element?.getBoundingClientRect() ?? new DOMRect();
        scrollY === 0 && !!element?.contains(document.elementFromPoint(x + width / 2, y + height - 1));
      }`);
    await kv.put('long', lines, { tags });
    await page.open(gateway, '#keys?key=long');
    await isInView('.primary');
    await page.look('long');
    await page.fill('Value', `mine\n${lines}`);
    await kv.put('long', `theirs\n${lines}`, { tags });
    await page.click('Save');
    await browser.evaluate('scrollTo(0, 0)');
    await isInView('[role=alert]');
    await isInView('.primary');
    await page.look('long-conflict');
    await page.click('Overwrite');
    await page.shows('Saved as version 3');
  });

  test('a value is checked against the schema of its key while it is typed', async () => {
    const schema = JSON.stringify({ properties: { retries: { maximum: 5 } } });
    await kv.call('SchemaSet', { prefix: 'checked/', schema });
    await page.open(gateway, '#keys');
    await page.openKey('checked/payment');
    await page.shows('Value · JSON · has a schema');
    await page.fill('Value', '{"retries": 9}');
    await page.shows('Does not match the schema of "checked/": /retries must be <= 5');
    await page.look('schema');
    await page.fill('Value', '{"retries": 3}');
    await holds(`!document.body.innerText.includes('Does not match')`);
    await page.click('Save');
    await page.shows('Saved as version 1');
    await kv.call('SchemaDelete', { prefix: 'checked/' });
  });

  test('an integer beyond 2^53 keeps its digits when JSON is formatted and saved', async () => {
    await kv.put('new/id', { id: 1_234_567_890_123_456_789n, n: 1 });
    await page.open(gateway, '#keys?key=new/id');
    expect(await page.valueOf('Value')).toContain('1234567890123456789');
    await page.fill('Value', '{"id":1234567890123456789,"n":2}');
    await page.click('Format');
    await page.click('Save');
    await page.shows('Saved as version 2');
    expect((await kv.get('new/id'))?.text()).toMatch(/"id": ?1234567890123456789,\s*"n": ?2/);
  });

  test('YAML is formatted with its comments, and checked', async () => {
    await page.open(gateway, '#keys');
    await page.openKey('new/limits.yaml');
    await page.fill('Value', 'a: 1\na: 2\n');
    await page.shows(/Not valid YAML: .*unique at line 2/);
    await page.fill('Value', 'id:    12345678901234567890 # kept\nlist:\n      - 1.0\n');
    await page.click('Format');
    await page.click('Save');
    await page.shows('Saved as version 1');
    await page.look('yaml');
    expect(await kv.get('new/limits.yaml')).toMatchObject({
      contentType: 'application/yaml',
      value: 'id: 12345678901234567890 # kept\nlist:\n  - 1.0\n',
    });
  });

  test('a draft survives navigation, still detects a conflict, and is dropped only after confirmation', async () => {
    await page.open(gateway, '#keys?key=users/0000001');
    await page.fill('Value', 'draft');
    await page.click('0000002');
    await page.click('Cluster');
    await kv.put('users/0000001', 'theirs');
    await page.click('users/0000001');
    expect(await page.valueOf('Value')).toBe('draft');
    await page.click('Save');
    await page.shows('− theirs + draft');
    await page.click('Discard');
    await page.click('Yes, discard');
    await page.shows('version 2, revision');
    expect(await page.valueOf('Value')).toBe('theirs');

    browser.dialogs.length = 0;
    await page.open(gateway, '#keys?key=users/0000001');
    expect(browser.dialogs).toEqual([]);
    await page.fill('Time to live', '1h');
    await page.shows('Not saved');
    await page.open(gateway);
    expect(browser.dialogs).toEqual(['beforeunload']);
  });

  test('a file is uploaded, shown as an image, and not overwritten by another upload', async () => {
    await page.open(gateway, '#keys?prefix=images/');
    await page.upload('Upload', 'dot.png', 'image/png', PIXEL);
    await page.click('dot.png');
    await holds('document.querySelector("img")?.naturalWidth === 1');
    await page.upload('Upload', 'dot.png', 'text/plain', Buffer.from('other'));
    await page.shows('Stopped at dot.png: the key exists');
    expect(Buffer.from((await kv.get('images/dot.png'))!.bytes())).toEqual(PIXEL);
    await page.upload('Replace with file', 'a.txt', 'text/plain', Buffer.from('other'));
    await page.click('Yes, replace');
    await page.shows('Saved as version 2');
    expect(await page.valueOf('Value')).toBe('other');
  });

  test.each([
    ['binary', PIXEL, {}],
    ['large', Buffer.alloc(400_000, 'x'), {}],
    ['compressed', gzipSync('text'), { contentEncoding: 'gzip' }],
    [
      'large-compressed',
      gzipSync(Buffer.alloc(400_000), { level: 0 }),
      { contentEncoding: 'gzip' },
    ],
  ])('a change of the tags leaves a %s value as it is', async (key, value, options) => {
    await kv.put(key, value, { ...options, tags: { old: 'tag' } });
    await page.open(gateway, `#keys?key=${key}`);
    await page.click('Add tag');
    await page.fill('Tag 2', 'team');
    await page.fill('Value of tag 2', 'a=b, é');
    await page.click('Remove tag 1');
    await page.click('Save');
    await page.shows('Saved as version 2');
    const entry = (await kv.get(key))!;
    expect(entry).toMatchObject(options);
    expect(entry.tags).toEqual({ team: 'a=b, é' });
    expect(value.equals(entry.bytes())).toBe(true);
  });

  test('HTML in keys, values and tags, and a script in an SVG, stay inert', async () => {
    const html = '<img id=injected src=x onerror="window.ran=1">';
    const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="120" height="80" onload="top.ran=1">
  <script>top.ran = 1; alert(1)</script>
  <image href="${gateway}/from-svg"/>
  <circle cx="60" cy="40" r="30" fill="teal"/>
</svg>`;
    const key = `${html}/${html}`;
    await kv.put(key, `${html}1`);
    await kv.put(key, html, { contentType: 'text/html', tags: { note: html } });
    await kv.put(`${html}/logo.svg`, svg, { contentType: 'image/svg+xml' });
    const expectInert = async (): Promise<void> => {
      expect(await browser.evaluate('!window.ran && !window.injected')).toBe(true);
      expect(browser.requested.filter((url) => /\/(x|from-svg)$/.test(url))).toEqual([]);
      expect(browser.dialogs).not.toContain('alert');
    };
    await page.open(gateway, '#keys');
    await page.click(`${html}/`);
    await page.shows(`TTL ${html} ${html} `);
    await expectInert();
    await page.click(html);
    expect(await page.valueOf('Value')).toBe(html);
    await page.shows(`+ ${html}`);
    await expectInert();
    await page.click('logo.svg');
    await holds('document.querySelector("img")?.naturalWidth === 120');
    await page.look('svg');
    await expectInert();
  });

  test('a folder is deleted after confirmation, and nothing outside it', async () => {
    await kv.put('sessions', 'stays');
    await page.open(gateway, '#keys?prefix=sessions/');
    await page.click('Delete folder');
    await page.shows('Delete everything in sessions/? It has 4,750 keys.');
    await page.look('delete-folder');
    await page.click('Yes, delete');
    await page.shows('Deleted 4,750 keys. No keys here.');
    expect([await kv.count('sessions'), await kv.count('users/')]).toEqual([1, 20_000]);
  });

  test('selected keys are exported, and deleted together unless one has changed', async () => {
    const options = { tags: { team: 'blue' }, ttl: '1h' } as const;
    for (const name of 'abcde') await kv.put(`picked/${name}`, name, options);
    await kv.put('picked/c', PIXEL);
    await kv.put('picked/folder/f', 'stays');
    await page.open(gateway, '#keys?key=picked/b');
    await page.click('Select picked/b');
    await browser.evaluate(`document.querySelector('[aria-label="Select picked/d"]')
      .dispatchEvent(new MouseEvent('click', { shiftKey: true }))`);
    await page.shows('3 selected');
    await browser.evaluate(`{
      URL.createObjectURL = (blob) => void (window.saved = blob);
      HTMLAnchorElement.prototype.click = () => {};
    }`);
    await page.click('Export');
    await page.shows('Exported 3 keys.');
    const file = join(directory.path, 'picked.jsonl');
    writeFileSync(file, String(await browser.evaluate('saved.text()')));

    await kv.put('picked/d', 'changed');
    await page.click('Delete selected');
    await page.shows('Delete 3 keys (picked/b, picked/c, picked/d)?');
    await page.click('Yes, delete selected');
    await page.shows(/ d 7 B .* Nothing was deleted/);
    expect(await kv.count('picked/')).toBe(6);
    await page.click('Delete selected');
    await page.click('Yes, delete selected');
    await page.shows(
      / a a \S+ \S+ 1 B text \d+ min e e \S+ \S+ 1 B .* Deleted 3 keys\.(?!.*History)/,
    );
    await page.click('Select all keys of this page');
    await page.shows('2 selected');
    await page.look('selection');

    expect(await kvstore(gateway, 'import', file)).toMatchObject({ code: 0 });
    const [text, binary] = await kv.getMany(['picked/b', 'picked/c']);
    expect(text).toMatchObject({ value: 'b', tags: options.tags, expiresAt: expect.any(Date) });
    expect(Buffer.from(binary!.bytes())).toEqual(PIXEL);
  });

  test('Delete has another colour than Reload', async () => {
    await page.open(gateway, '#keys?key=users/0000003');
    await page.shows('Reload');
    const colourOf = (name: string) =>
      browser.evaluate(`getComputedStyle([...document.querySelectorAll('button')]
      .find((each) => each.textContent === '${name}')).color`);
    expect(await colourOf('Delete')).not.toBe(await colourOf('Reload'));
    expect(await colourOf('Delete folder')).toBe(await colourOf('Delete'));
  });

  test('released links open their views, whose requests are not among the operations', async () => {
    const unused = await startNode('unused');
    for (const view of 'Keys Indexes Usage Series Watch Sinks Locks Members Backups Roles'.split(
      ' ',
    )) {
      await page.open(unused, `#${view.toLowerCase()}`);
      await holds(`document.querySelector('h1')?.innerText === '${view}'`);
    }
    await page.open(unused, '#cluster');
    await page.shows('Operations in the last minute None.');
  });

  test('locks are found among many keys, and released or revoked', async () => {
    const report = await kv.lock('locks/report', { value: 'worker-3', ttl: '10m' });
    const mailer = await kv.lock('locks/mailer', { value: 'worker-7', ttl: '10m' });
    await kv.put('orders/2025/0070000', 'late', { lease: mailer.lease.id });
    await page.open(gateway, '#locks');
    await page.shows(/up to .* locks\/mailer worker-7 .* locks\/report worker-3 .* 600 s/);
    await page.look('locks');
    await page.click('Release locks/report');
    await page.click('Yes, release');
    await eventually('the holder loses its lock', () => report.signal.aborted);
    await page.shows(/was released(?!.*worker-3)/);
    await page.click('Search further');
    await page.shows('None found');
    await page.fill('Prefix', 'orders/2025/00700');
    await page.click('Search');
    await page.shows('orders/2025/0070000 late');
    await page.click(`Revoke lease ${mailer.lease.id}`);
    await page.click('Yes, revoke');
    await page.shows('and deleted 2 keys');
  });

  test('a feature that is not set up says how to set it up, and shows no error', async () => {
    await page.open(gateway, '#cluster');
    for (const [view, text] of Object.entries({
      Backups: 'KVSTORE_BACKUP_FOLDER=',
      Overview: 'Healthy 1 of 1',
      Members: 'This store has one node',
      Roles: 'No users are set up',
    })) {
      await page.click(view);
      await page.shows(text);
      await page.look(`single-${view.toLowerCase()}`);
      expect(
        await browser.evaluate('document.querySelector("[role=alert]")?.innerText'),
      ).toBeUndefined();
    }
  });

  test('a folder is restored from a backup, after a question that counts the changes', async () => {
    const folder = join(directory.path, 'backups');
    mkdirSync(folder);
    const other = await startNode('backed-up', { KVSTORE_BACKUP_FOLDER: folder });
    await using client = new KvClient(other, { timeout: '60s' });
    const { revision } = await client.put('app/a', 'old');
    let id = '';
    await eventually('a backup has the key', async () => {
      const { backups: [newest] = [], running } = (await client.call('BackupList', {})).backups!;
      if (running) return false;
      id = newest?.id ?? '';
      if ((newest?.revision ?? 0) >= revision) return true;
      await client.call('Backup', {}).catch(() => undefined);
      return false;
    });
    await Promise.all([client.put('app/a', 'new'), client.put('beside', 'new')]);
    await page.open(other, '#backups');
    await page.choose('Restore to', id);
    await page.fill('Prefix', 'app/');
    await holds(`document.querySelector('[name=namespace]').placeholder === 'default'`);
    await page.click('Restore');
    await page.shows('This writes 1 key and deletes 0 keys.');
    await client.put('app/late', 'unseen');
    await page.click('Yes, restore');
    await page.shows(/Nothing was changed.* This writes 1 key and deletes 1 key\./);
    expect([(await client.get('app/a'))?.value, await client.count('app/')]).toEqual(['new', 2]);
    await page.click('Yes, restore');
    await page.shows('done. Restored 1 key as of');
    await page.shows('every client that can connect');
    await page.look('restore');
    const entries = await client.getMany(['app/a', 'beside']);
    expect(entries.map((entry) => entry?.value)).toEqual(['old', 'new']);

    await client.put('app/a', 'newer');
    await page.open(other, '#keys?key=app/a');
    await page.shows('From revision');
    await page.look('history');
    await browser.resize(375, 667);
    await holds(`{
      const { scrollWidth, clientWidth } = document.querySelector('[aria-label=History] .scrolls');
      innerWidth === 375 && scrollWidth === clientWidth;
    }`);

    const user = { username: 'a-long-name-'.repeat(10), password: 'a word for it', roles: ['all'] };
    await page.open(other, '#backups');
    await page.shows('every client that can connect');
    await client.call('RoleSet', { role: 'all', permissions: ['cluster:*', 'backup:*'] });
    await client.call('UserSet', user);
    await page.shows('The store now needs a user or a token.');
    await page.logIn(user.username, user.password);
    await page.shows(/done\. Restored 1 key as of(?!.*every client)/);
    await page.click('Roles');
    await page.shows('Change password');
    await page.look('long-user-name');
    await holds(`[...document.querySelectorAll('button')]
      .every((button) => button.getBoundingClientRect().right <= innerWidth)`);
  });
});
