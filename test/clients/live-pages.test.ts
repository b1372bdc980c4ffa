/** `examples/feature-flags`, the tutorial and the programs of `docs/build/live-data.md`, in a browser and against a real node. */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { KvClient } from '@kvstore/client';
import { eventually, listenLocally } from '@kvstore/testing';
import { build } from 'esbuild';
import { Browser, browserPath } from '../../apps/gateway/test-support/browser.ts';
import { Detour } from '../../apps/gateway/test-support/detour.ts';
import { killLeftovers, Member, root } from '../support/member.ts';
import { codeOf } from '../support/quick-start.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const manual = (heading: string, language = 'ts'): string =>
  codeOf('docs/build/live-data.md', heading, language);
const VIEW = manual('A live view');
const WITHOUT_LOOP = VIEW.slice(0, VIEW.indexOf('for await'));
const PROGRAMS = {
  'graphql-ws': VIEW,
  'graphql-sse': VIEW.replace('graphql-ws', 'graphql-sse').replace('ws://', 'http://'),
  Apollo: WITHOUT_LOOP + manual('Apollo Client'),
  urql: WITHOUT_LOOP + manual('urql'),
  EventSource: manual('EventSource', 'js'),
};
/** A page whose title shows the map that was logged last. */
const LOGGING_PAGE = `<script>
  console.log = (map) => (document.title = Array.from(map, ([key, value]) => key + '=' + (value.text ?? value)));
</script><script type="module" src="main.js"></script>`;

const describeInBrowser = browserPath === undefined ? describe.skip : describe;

describeInBrowser('in a browser (chromium in PATH, or CHROME_BIN)', () => {
  const directory = temporaryDirectory();
  const files = new Map<string | undefined, string>();
  const server = createServer(({ url }, response) => {
    response.setHeader('content-type', url === '/' ? 'text/html' : 'text/javascript');
    response.end(files.get(url)?.replaceAll('127.0.0.1:8080', `127.0.0.1:${detour.port}`));
  });
  let origin: string;
  let browser: Browser;
  let detour: Detour;
  let kv: KvClient;

  beforeAll(async () => {
    browser = await Browser.start();
    origin = `http://127.0.0.1:${await listenLocally(server)}`;
    const node = await Member.start({
      dataDir: directory.path,
      env: { KVSTORE_CORS_ORIGINS: origin },
    });
    detour = await Detour.start(Number(new URL(node.rest).port));
    kv = new KvClient(node.rest);
  });
  beforeEach(async () => {
    detour.isOpen = true;
    for await (const key of kv.keys('flags/')) await kv.delete(key);
  });
  afterAll(async () => {
    await browser.close();
    server.close();
    detour.end();
    await killLeftovers();
    directory.remove();
  });

  async function open(html: string, program: string): Promise<void> {
    const { outputFiles } = await build({
      stdin: { contents: program, loader: 'ts', resolveDir: root },
      alias: {
        'kvstore/client': '@kvstore/client',
        'kvstore/client/graphql': join(root, 'clients/typescript/src/adapters/graphql.ts'),
      },
      bundle: true,
      write: false,
      format: 'esm',
    });
    files.set('/', html).set('/main.js', outputFiles[0]!.text);
    await browser.open(origin);
  }

  async function until(expression: string, expected: unknown): Promise<void> {
    let found: unknown;
    await eventually(
      () => `${expression} is ${String(expected)}, not ${String(found)}: ${browser.faults.join()}`,
      async () => (found = await browser.evaluate(expression)) === expected,
    );
  }

  test.each(Object.entries(PROGRAMS))(
    'the program for %s catches up after an outage',
    async (_name, program) => {
      await kv.put('flags/a', 'on');
      await open(LOGGING_PAGE, program);
      await until('document.title', 'flags/a=on');
      detour.close();
      await kv.delete('flags/a');
      await kv.put('flags/b', 'off');
      detour.isOpen = true;
      await until('document.title', 'flags/b=off');
    },
  );

  test('the feed of the tutorial shows the newest posts as text, also after an outage', async () => {
    const page = 'docs/start/tutorial.md';
    const feed = `document.querySelector('pre').textContent`;
    const status = `document.querySelector('output').value`;
    async function post(message: string): Promise<void> {
      await browser.click('document.forms[0].message');
      await browser.type(message);
      await browser.press('Enter');
      await until('document.forms[0].message.value', '');
    }
    await open(codeOf(page, 'Build the page', 'html'), '');
    await until(`${status}.includes('index')`, true);
    const commands = codeOf(page, 'Write a post', 'sh').replaceAll(':8080', `:${detour.port}`);
    const { stdout } = await promisify(execFile)('sh', ['-ec', commands]);
    expect(stdout).toMatch(/"state":"ready".*\nAda: Hello\n$/s);
    await until(feed, 'Ada: Hello');

    await browser.click('document.forms[0].author');
    await browser.type('Grace');
    await post('Hi');
    await post('<b>Hi</b>');
    await until(feed, 'Grace: <b>Hi</b>\nGrace: Hi\nAda: Hello');

    detour.close();
    await until(status, 'Reconnecting…');
    const texts = Array.from({ length: 21 }, (_, at) => `post ${at}`);
    for (const text of texts) await kv.put(`posts/${text}`, text);
    detour.isOpen = true;
    const newest = texts.toReversed();
    await until(feed, newest.slice(0, 20).join('\n'));
    await until(status, 'Live');
    await kv.delete('posts/post 20');
    await until(feed, newest.slice(1).join('\n'));
    await post('Back');
    await until(feed, ['Grace: Back', ...newest.slice(1, 20)].join('\n'));
  });

  test.each(['A feed', 'The feed over GraphQL'])('%s loads older posts', async (heading) => {
    const feed = `document.querySelector('pre').textContent`;
    await kv.deleteRange({ prefix: 'posts/' });
    await kv.addIndex('created', { prefix: 'posts/', fields: ['create_revision'] });
    const texts = Array.from({ length: 25 }, (_, at) => `post ${at}`);
    for (const text of texts) await kv.put(`posts/${text}`, text);
    const newest = texts.toReversed();
    await open(manual('A feed', 'html'), manual(heading));
    await until(feed, newest.slice(0, 20).join('\n'));
    await browser.click(`document.querySelector('button')`);
    await until(feed, newest.join('\n'));
    await until(`document.querySelector('button').hidden`, true);
    await kv.put('posts/new', 'new');
    await until(feed, ['new', ...newest].join('\n'));
  });

  test('the example shows, adds, switches and removes flags, and reports an outage', async () => {
    const element = (id: string): string => `document.getElementById('${id}')`;
    const rows = `Array.from(document.querySelectorAll('label'), (row) => row.innerText + '=' + row.control.checked).join()`;
    async function add(name: string): Promise<void> {
      await browser.click(element('name'));
      await browser.type(name);
      await browser.press('Enter');
    }
    await kv.put('flags/dark-mode', true);
    await kv.put('flags/<b>text</b>', 'not JSON');
    const html = readFileSync(join(root, 'examples/feature-flags/public/index.html'), 'utf8');
    await open(html, `import './examples/feature-flags/src/main.ts'`);
    await until(rows, '<b>text</b>=false,dark-mode=true');

    await add('search');
    await until(rows, '<b>text</b>=false,dark-mode=true,search=false');
    await browser.click(element('remove-<b>text</b>'));
    await until(rows, 'dark-mode=true,search=false');
    await browser.click(element('toggle-search'));
    await until(rows, 'dark-mode=true,search=true');
    await add('search');
    await until(`${element('error')}.innerText`, 'The flag search already exists.');
    expect((await kv.get('flags/search'))?.value).toBe(true);

    detour.close();
    await until(`${element('status')}.innerText`, 'Reconnecting…');
    await kv.put('flags/dark-mode', false);
    detour.isOpen = true;
    await until(rows, 'dark-mode=false,search=true');
    await until(`${element('status')}.innerText`, 'Live');
    const folder = process.env['SCREENSHOTS'];
    if (folder) writeFileSync(join(folder, 'feature-flags.png'), await browser.screenshot());
  });
});
