/** `examples/board` as its README sets it up, and the hooks of `docs/build/pages.md`, in a browser and against a real node. */
import { execFile } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { KvClient } from '@kvstore/client';
import { eventually, listenLocally, longTest } from '@kvstore/testing';
import { build } from 'esbuild';
import { SignJWT } from 'jose';
import { parse, stringify } from 'yaml';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { Detour } from '../../apps/gateway/test-support/detour.ts';
import { ConsolePage } from '../support/console-page.ts';
import { killLeftovers, Member, root } from '../support/member.ts';
import { codeOf } from '../support/quick-start.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const MANUAL = 'docs/build/pages.md';
const EXAMPLE = join(root, 'examples/board');
const ADMIN_TOKEN = 'the-token-0123456789';
const { publicKey, privateKey } = generateKeyPairSync('ed25519');

function tokenOf(sub: string, org = 'example'): Promise<string> {
  const token = new SignJWT({ sub, org_id: org, iss: 'issuer', aud: 'kvstore' }).setExpirationTime(
    '1h',
  );
  return token.setProtectedHeader({ alg: 'EdDSA' }).sign(privateKey);
}

interface FeedState {
  /** The numbers of the newest and the oldest item. */
  readonly first: number;
  readonly last: number;
  readonly isGapless: boolean;
  readonly isBusy: boolean;
  /** Whether "Load older" has been clicked. */
  readonly isAnchored: boolean;
  /**
   * How far the item that was last at the latest click has moved on the screen, in pixels. 0 while
   * the head of the feed is on the screen, where a new item rightly moves the others down.
   */
  readonly shift: number;
}

/** Records a `FeedState` in `states` at each change of the feed. `loadOlder` scrolls down, and clicks. */
const RECORD_FEED = `{
  const feed = [...document.querySelectorAll('section')].find((each) => each.textContent.startsWith('Recent'));
  const top = (item) => item.getBoundingClientRect().top;
  let anchor;
  const record = () => {
    const numbers = [...feed.querySelectorAll('li')].map((item) => Number(/did (\\d+)!/.exec(item.textContent)[1]));
    states.push({
      first: numbers[0],
      last: numbers.at(-1),
      isGapless: numbers.length >= 10 && numbers.every((number, n) => number === numbers[0] - n),
      isBusy: feed.querySelector('button').ariaBusy === 'true',
      isAnchored: anchor !== undefined,
      shift: anchor?.hidesHead ? top(anchor.item) - anchor.top : 0,
    });
  };
  window.states = [];
  window.loadOlder = () => {
    const button = feed.querySelector('button');
    button.scrollIntoView({ block: 'center' });
    const item = feed.querySelector('li:last-child');
    anchor = { item, top: top(item), hidesHead: top(feed.querySelector('li')) < 0 };
    button.click();
  };
  new MutationObserver(record).observe(feed, { subtree: true, childList: true, attributes: true });
  record();
}`;

const describeInBrowser = browserPath === undefined ? describe.skip : describe;

describeInBrowser('in a browser (chromium in PATH, or CHROME_BIN)', () => {
  const directory = temporaryDirectory();
  const file = (name: string): string => join(directory.path, name);
  const files = new Map([['/', readFileSync(join(EXAMPLE, 'public/index.html'), 'utf8')]]);
  const server = createServer(({ url = '' }, response) => {
    response.setHeader('content-type', url === '/' ? 'text/html' : 'text/javascript');
    response.end(files.get(url)?.replaceAll('127.0.0.1:8080', `127.0.0.1:${detour.port}`));
  });
  let origin: string;
  let browser: Browser;
  let page: ConsolePage;
  let detour: Detour;
  /** A second person, whom the store knows only by a token. */
  let cleo: KvClient;
  let admin: KvClient;

  /** The example's settings, and the manual's mapping of tokens with a local key. */
  function writeSettings(): void {
    const example = parse(readFileSync(join(EXAMPLE, 'kvstore.yaml'), 'utf8')) as object;
    const { jwt, roles } = parse(codeOf(MANUAL, 'Login and rights', 'yaml')) as Record<
      string,
      object
    >;
    expect(example).toMatchObject({ roles });
    writeFileSync(file('admin.token'), ADMIN_TOKEN, { mode: 0o600 });
    writeFileSync(
      file('keys.json'),
      JSON.stringify({ keys: [publicKey.export({ format: 'jwk' })] }),
    );
    const local = {
      cors_origins: origin,
      gateway_threads: 2,
      jwt: { ...jwt, issuer: 'issuer', keys: file('keys.json') },
    };
    writeFileSync(file('kvstore.yaml'), stringify({ ...example, ...local }));
    for (const name of ['card.schema.json', 'activity.schema.json'])
      copyFileSync(join(EXAMPLE, name), file(name));
  }

  beforeAll(async () => {
    browser = await Browser.start();
    page = new ConsolePage(browser);
    origin = `http://127.0.0.1:${await listenLocally(server)}`;
    writeSettings();
    const node = await Member.start({ dataDir: directory.path });
    detour = await Detour.start(Number(new URL(node.rest).port));
    const commands = codeOf('examples/board/README.md', 'Set it up', 'sh').replaceAll(
      'npx --no-install kvstore',
      `"${join(root, 'scripts/kvstore.bin')}"`,
    );
    const env = { ...process.env, KVSTORE_ENDPOINTS: node.rest };
    await promisify(execFile)('sh', ['-ec', commands], { cwd: directory.path, env });
    cleo = new KvClient(node.rest, {
      namespace: 'board',
      token: await tokenOf('cleo'),
      timeout: '60s',
    });
    admin = cleo.withToken(ADMIN_TOKEN);
  });
  afterEach(async () => {
    expect(browser.faults.filter((fault) => fault.includes('exceptionDetails'))).toEqual([]);
    await cleo.deleteRange('cards/');
  });
  afterAll(async () => {
    await browser.close();
    server.close();
    await killLeftovers();
    detour.end();
    directory.remove();
  });

  async function open(program: string): Promise<void> {
    const { outputFiles } = await build({
      stdin: { contents: program, loader: 'tsx', resolveDir: root },
      tsconfig: join(root, 'examples/tsconfig.json'),
      jsx: 'automatic',
      bundle: true,
      write: false,
      format: 'esm',
    });
    files.set('/main.js', outputFiles[0]!.text);
    await page.open(origin);
  }

  async function logIn(user: string, secret: string): Promise<void> {
    await page.fill('User, unless you have a token', user);
    await page.fill('Password or token', secret);
    await page.click('Log in');
  }

  const isOffline = (sub: string) =>
    eventually(`${sub} is offline`, async () => (await cleo.count(`presence/${sub}/`)) === 0);

  test('people keep private cards, share and take cards, and see who is online', async () => {
    await open(`import './examples/board/src/main.tsx'`);
    await logIn('ann', readFileSync(file('ann.password'), 'utf8').trim());
    await cleo.put('presence/cleo/1', true);
    await page.shows('Online: cleo, ann');
    for (const title of ['<b>Secret</b>', 'Plan']) {
      await page.fill('New card', title);
      await page.click('Add');
      await eventually('the card is stored', async () => (await page.valueOf('New card')) === '');
    }
    await page.click('Share Plan');
    await page.click('Take Plan');
    await page.shows(
      /Private \(1\) <b>Secret<\/b> .* Shared \(1\) Plan ann .* My cards \(1\) Plan/,
    );
    await page.look('board');
    const denied = { code: 'PERMISSION_DENIED' };
    await expect(cleo.count('users/password~ann/')).rejects.toMatchObject(denied);
    await expect(cleo.put('presence/password~bob/1', true)).rejects.toMatchObject(denied);
    const stranger = cleo.withToken(await tokenOf('eve', 'other'));
    await expect(stranger.deleteRange('cards/')).rejects.toThrow('org_id');
    await expect(cleo.put('cards/1', { title: 1 })).rejects.toThrow('title');

    detour.close();
    await page.shows('Reconnecting…');
    for await (const key of cleo.keys('cards/')) await cleo.patch(key, { assignee: 'cleo' });
    detour.isOpen = true;
    await page.shows(/Shared \(1\) Plan cleo .* My cards \(0\)/);

    await page.click('Log out ann');
    await isOffline('password~ann');
    await logIn('', await tokenOf('cleo'));
    await page.shows(/Private \(0\) .* My cards \(1\) Plan/);
    await page.click('Drop Plan');
    await page.shows('My cards (0)');

    for (const contentType of ['application/json', 'text/plain'])
      await cleo.put(`cards/${contentType}`, Buffer.from(`\ufeff{"title":"${contentType}"}`), {
        contentType,
      });
    await page.shows(/Shared \(3\) .* application\/json .* text\/plain/);
    await admin.call('SchemaDelete', { prefix: 'cards/' });
    await cleo.put('cards/bad', { title: { is: 'no text' } });
    const schema = readFileSync(file('card.schema.json'), 'utf8');
    await admin.call('SchemaSet', { prefix: 'cards/', schema });
    await page.click('Delete Unreadable card');
    await page.shows('Shared (3)');
  });

  test('recent activity shows the newest ten items in the order of the store', async () => {
    const showsItems = (newest: number, oldest: number) => {
      const numbers = Array.from({ length: newest - oldest + 1 }, (_, n) => newest - n);
      const items = numbers.map((n) => `cleo did ${n}! [^!]*\\d:\\d\\d[^!]*`);
      return page.shows(new RegExp(`Recent activity ${items.join('')}$`));
    };
    await open(`import './examples/board/src/main.tsx'`);
    await logIn('ann', readFileSync(file('ann.password'), 'utf8').trim());
    await cleo.put('cards/1', { title: 'Plan' });
    await page.click('Take Plan');
    await page.shows('Recent activity ann took Plan');
    // Neither the order of the keys nor its reverse is the order of creation.
    const keyOf = (n: number): string => `activity/cleo/${(n * 5) % 13}`;
    for (let n = 1; n <= 11; n++) await cleo.put(keyOf(n), { text: `did ${n}!` });
    await showsItems(11, 2);
    await page.look('board-activity');
    const denied = { code: 'PERMISSION_DENIED' };
    await expect(cleo.put(keyOf(11), { text: 'edited' })).rejects.toMatchObject(denied);
    await expect(cleo.delete(keyOf(11))).rejects.toMatchObject(denied);
    await expect(cleo.put('activity/password~ann/1', { text: '' })).rejects.toMatchObject(denied);

    await admin.delete(keyOf(11));
    await showsItems(10, 1);
    detour.close();
    await page.shows('Reconnecting…');
    for (const n of [11, 12]) await cleo.put(keyOf(n), { text: `did ${n}!` });
    detour.isOpen = true;
    await showsItems(12, 3);
  });

  longTest()(
    '"Load older" beside a writer leaves no gap and moves nothing, and an outage ends in one state',
    async () => {
      let newest = 0;
      /** The items of one call are created in one revision, in which they tie. */
      const post = async (count: number): Promise<void> => {
        const atomic = admin.atomic();
        for (let n = 0; n < count; n++)
          atomic.put(`activity/cleo/${100_000 + ++newest}`, { text: `did ${newest}!` });
        await atomic.commit();
      };
      const lastState = async () => (await browser.evaluate('states.at(-1)')) as FeedState;
      const until = (what: string, holds: (state: FeedState) => boolean) =>
        eventually(what, async () => holds(await lastState()), 60_000);
      await admin.deleteRange('activity/');
      while (newest < 400) await post(7);
      await open(`import './examples/board/src/main.tsx'`);
      await logIn('ann', readFileSync(file('ann.password'), 'utf8').trim());
      await page.shows('Load older');
      await browser.evaluate(RECORD_FEED);

      let isWriting = true;
      const writing = (async () => {
        while (isWriting) {
          await post(1);
          await until('the post is shown', ({ first }) => first === newest);
        }
      })();
      try {
        for (let clicks = 0; clicks < 25; clicks++) {
          const { last } = await lastState();
          await browser.evaluate('loadOlder()');
          await until('ten older items are shown', (now) => now.last <= last - 9 && !now.isBusy);
        }
      } finally {
        isWriting = false;
        await writing;
      }
      const states = (await browser.evaluate('states.splice(0, states.length - 1)')) as FeedState[];
      const grown = states.slice(states.findIndex(({ isAnchored }) => isAnchored));
      expect(states.filter(({ isGapless }) => !isGapless)).toEqual([]);
      expect(grown.filter(({ last }, n) => last > (grown[n - 1]?.last ?? last))).toEqual([]);
      expect(grown.filter(({ shift }) => Math.abs(shift) > 1)).toEqual([]);

      const before = await lastState();
      expect(before.last).toBeLessThanOrEqual(states[0]!.last - 225);
      detour.close();
      await page.shows('Reconnecting…');
      for (let n = 0; n < 2_000; n++) await post(1);
      detour.isOpen = true;
      await until('the page is current', ({ first }) => first === newest);
      expect(await browser.evaluate('states.slice(1)')).toMatchObject([
        { first: before.first + 2_000, last: before.last, isGapless: true },
      ]);
    },
  );

  test.each(['cards/', 'users/', 'presence/', 'activity/'])(
    '%s refuses malformed JSON',
    async (prefix) => {
      const put = cleo.put(`${prefix}cleo/x`, Buffer.from('{x'), {
        contentType: 'application/json',
      });
      await expect(put).rejects.toMatchObject({ code: 'SCHEMA_VIOLATION' });
      expect(codeOf(MANUAL, 'Valid values and their types', 'sh')).toContain(
        `schema set ${prefix} `,
      );
    },
  );

  longTest()('presence ends with the connection, and returns after a long outage', async () => {
    await open(`import './examples/board/src/main.tsx'`);
    await logIn('', await tokenOf('dora'));
    await page.shows(/Online: .*dora Log out/);
    detour.close();
    await isOffline('dora');
    detour.isOpen = true;
    await eventually('dora is back', async () => (await cleo.count('presence/dora/')) === 1);
    await browser.open('about:blank');
    await isOffline('dora');
  });

  test.each([
    ['Live views in React', '(await logIn(token)).kv', 'value'],
    ['With GraphQL', 'connect(token)', 'json'],
  ])(
    '%s: a component that mounts later shows the same cards, in order',
    async (heading, client, member) => {
      await cleo.put('cards/b', { title: 'B', assignee: 'cleo' });
      await open(`${codeOf(MANUAL, 'Login and rights', 'ts')}
      ${codeOf(MANUAL, heading, 'ts')}
      import { createRoot } from 'react-dom/client';
      const token = async () => '${await tokenOf('cleo')}';
      const client = ${client};
      function Cards({ children }) {
        const { status, entries } = useMyCards(client, 'cleo');
        return <>[{entries.map((card) => card.${member}.title)}]{status === 'ready' && children}</>;
      }
      createRoot(document.getElementById('root')).render(<Cards><Cards /></Cards>);`);
      await page.shows('[B][B]');
      await cleo.put('cards/a', { title: 'A', assignee: 'cleo' });
      await page.shows('[AB][AB]');
    },
  );
});
