/** GraphiQL in a real browser, under the policy of its page. */
import 'reflect-metadata';
import { createServer } from 'node:http';
import { KvClient } from '@kvstore/client';
import { TokenAuthenticator } from '@kvstore/service';
import { eventually, listenLocally } from '@kvstore/testing';
import { Browser, browserPath } from '../../test-support/browser.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const describeInBrowser = browserPath === undefined ? describe.skip : describe;

describeInBrowser('in a browser (chromium in PATH, or CHROME_BIN)', () => {
  let gateway: GatewayHarness;
  let browser: Browser;

  beforeAll(async () => {
    gateway = await new GatewayHarness().start();
    browser = await Browser.start();
    await browser.resize(1280, 800);
  });
  afterAll(async () => {
    await browser.close();
    await gateway.close();
  });

  const originOf = (store: GatewayHarness) => `http://${store.address}`;
  const element = (selector: string) => `document.querySelector(${JSON.stringify(selector)})`;
  const editor = (selector: string) => `${element(`${selector} .CodeMirror`)}?.CodeMirror`;
  const until = (condition: string) =>
    eventually(condition, async () => (await browser.evaluate(`Boolean(${condition})`)) === true);
  const hasSchema = () =>
    until(`document.body.dataset.ready && ${editor('.graphiql-query-editor')}`);
  const shows = (text: string) =>
    until(`${editor('.result-window')}?.getValue().includes(${JSON.stringify(text)})`);
  const run = () => browser.click(element('.graphiql-execute-button'));
  async function choose(operation: string): Promise<void> {
    await until(
      `${element('.graphiql-execute-button[aria-expanded=false]')} && !${element('[role=menu]')}`,
    );
    await run();
    const item = `[...document.querySelectorAll('[role=menuitem]')].find((each) => each.textContent === '${operation}')`;
    await until(item);
    // Click by script, not with the mouse, because the menu moves after it appears.
    await browser.evaluate(`${item}.click()`);
  }
  const says = (text: string) => until(`document.body.innerText.includes('${text}')`);
  async function logIn(user: string, secret: string): Promise<void> {
    await until(`!${element('#login')}.hidden`);
    await browser.evaluate(
      `${element('#user')}.value = '${user}'; ${element('#token')}.value = '${secret}'`,
    );
    await browser.click(element('#login button'));
  }

  test('the examples write, read and subscribe, with no fault and no request to another server', async () => {
    await browser.open(`${originOf(gateway)}/graphql`);
    await hasSchema();
    await choose('Write');
    await shows('"revision": 1');
    await choose('Read');
    await shows('"message": "hello"');
    await choose('Watch');
    await shows('"events": []');
    const markup = '<img src=x onerror=alert(1)>';
    await gateway.put('/api/v1/keys/live', markup);
    await shows(markup);
    expect(await browser.evaluate(`document.querySelectorAll('img').length`)).toBe(0);
    await browser.click(element('[aria-label="Show Documentation Explorer"]'));
    await until(`${element('.graphiql-doc-explorer')}?.textContent.includes('Subscription')`);
    await browser.click(element('[aria-label="Open settings dialog"]'));
    await until(element('.graphiql-dialog'));
    expect(browser.faults).toEqual([]);
    const isOwn = (url: string) => url.startsWith('data:') || url.startsWith(originOf(gateway));
    expect(browser.requested.filter((url) => !isOwn(url))).toEqual([]);
  });

  test('a link can prefill a document and variables, which do not run automatically', async () => {
    const query = 'mutation ($key: String!) { put(input: { key: $key, text: "" }) { key } }';
    const link = new URLSearchParams({ query, variables: '{"key": "linked"}' });
    await browser.open(`${originOf(gateway)}/graphql?${link.toString()}`);
    await hasSchema();
    await until(`${editor('.graphiql-editor-tool')}?.getValue().includes('linked')`);
    expect((await gateway.request('/api/v1/keys/linked')).status).toBe(404);
    await run();
    await shows('"key": "linked"');
  });

  test('the page asks for a token if the store requires one, subscribes with it, and does not store it', async () => {
    const token = 'first-token-0123456789';
    const locked = await new GatewayHarness().start({}, [], new TokenAuthenticator([token]));
    try {
      await browser.open(`${originOf(locked)}/graphql`);
      await logIn('', token);
      await says('Logged in as token');
      await hasSchema();
      await choose('Watch');
      await shows('"events": []');
      const stored = await browser.evaluate('JSON.stringify([localStorage, sessionStorage])');
      expect(stored).toContain('subscription Watch');
      expect(stored).not.toContain(token);
      await browser.click(element('#account button'));
      const isLoggedOut = `${element('#login')}?.hidden === false`;
      // The evaluation fails while the page reloads.
      await eventually(
        isLoggedOut,
        async () => (await browser.evaluate(isLoggedOut).catch(() => false)) === true,
      );
      await shows('UNAUTHENTICATED');
      await browser.evaluate(`${editor('.result-window')}.setValue('')`);
      await choose('Watch');
      await shows('UNAUTHENTICATED');
    } finally {
      await browser.open('about:blank');
      await locked.close();
    }
  });

  test('a page that was open before the first user asks for a password, and reports a lost connection', async () => {
    const password = 'wörd for ann';
    const store = new GatewayHarness();
    const authenticator = userAuthenticator(store, {
      password: async (_user, given) => given === password,
    });
    await store.start({}, [], authenticator);
    try {
      await browser.open(`${originOf(store)}/graphql`);
      await hasSchema();
      const kv = new KvClient(originOf(store));
      await kv.call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*'] });
      await kv.call('UserSet', { username: 'ann', roles: ['admin'], password });
      // Answer with status 200, like a gateway that has not yet learned of the user.
      await browser.evaluate(`{
        const real = fetch;
        fetch = async (...request) => {
          const extensions = await (await (fetch = real)(...request)).json();
          return Response.json({ errors: [{ message: extensions.detail, extensions }], data: null });
        };
      }`);
      await choose('Read');
      await shows('UNAUTHENTICATED');
      await logIn('ann', 'a wrong password');
      await says('password is wrong');
      await logIn('ann', password);
      await says('Logged in as ann');
      expect(await browser.evaluate(`${editor('.result-window')}.getValue()`)).toBe('');
      await choose('Read');
      await shows('"nodes": []');
      await choose('Watch');
      await shows('"events": []');
      await run();
      await choose('Read');
      await shows('"nodes": []');
      await choose('Watch');
      await shows('"events": []');
    } finally {
      await store.close();
    }
    await shows('The connection to the gateway was lost. Run the subscription again.');
  });

  test('the examples use the prefix and the namespace of the user', async () => {
    const store = new GatewayHarness();
    await store.start({}, [], userAuthenticator(store, { password: async () => true }));
    try {
      const password = 'a long password';
      const open = new KvClient(originOf(store));
      await open.call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*'] });
      await open.call('RoleSet', {
        role: 'member',
        permissions: ['kvstore:read:news/*', 'kvstore:*:users/bob/*'],
      });
      await open.call('UserSet', { username: 'ann', roles: ['admin'], password });
      const admin = new KvClient(originOf(store), { user: { username: 'ann', password } });
      await admin.call('UserSet', {
        username: 'bob',
        roles: ['member'],
        namespaces: ['board'],
        password,
      });
      await browser.open(`${originOf(store)}/graphql`);
      await until(editor('.graphiql-query-editor'));
      await logIn('bob', password);
      await hasSchema();
      await until(`sessionStorage['graphiql:query']?.includes('users/bob/')`);
      await choose('Write');
      await shows('"revision"');
      await choose('Read');
      await shows('"key": "users/bob/greeting"');
      await choose('Watch');
      await shows('"events": []');
    } finally {
      await browser.open('about:blank');
      await store.close();
    }
  });

  test('a page of another origin can send queries if that origin is allowed', async () => {
    const pages = createServer((_, response) => response.end('a page'));
    const origin = `http://127.0.0.1:${await listenLocally(pages)}`;
    const named = await new GatewayHarness().start({}, [origin]);
    try {
      await browser.open(origin);
      const use = ({ gateway: { httpPort } }: GatewayHarness): Promise<unknown> =>
        browser.evaluate(`(async () => {
            const answer = await fetch('http://127.0.0.1:${httpPort}/graphql', {
              method: 'POST',
              headers: {
                'content-type': 'application/json',
                accept: 'application/graphql-response+json, application/json;q=0.9',
              },
              body: JSON.stringify({ query: 'mutation { put(input: { key: "far", text: "" }) { version } }' }),
            });
            return [answer.status, await answer.json()];
          })().catch((error) => error.message)`);
      expect(await use(named)).toEqual([200, { data: { put: { version: 1 } } }]);
      expect(await use(gateway)).toBe('Failed to fetch');
      expect((await gateway.request('/api/v1/keys/far')).status).toBe(404);
    } finally {
      pages.close();
      pages.closeAllConnections();
      await named.close();
    }
  });
});
