/** Whatever a program does to redirect `fetch` also redirects the client. Each case is a process of its own. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '@kvstore/testing';
import { build } from 'esbuild';
import { entryJson, RawServer, response } from '../../clients/typescript/test/raw-server.ts';
import { Authority } from '../../libs/platform/tls/src/authority/index.ts';
import { root } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

/** Far below the time for which the servers keep an idle connection. */
const EXIT_MS_MAX = 30_000;
const run = promisify(execFile);
const directory = temporaryDirectory();
const client = join(directory.path, 'client.mjs');
const ENTRY = { contents: `export * from '@kvstore/client'`, resolveDir: root };

/** Answers with its name, and with the transport that has reached it. It also accepts a tunnel. */
const serve = (name: string, tls?: Parameters<typeof RawServer.start>[1]) =>
  RawServer.start(({ line, headers, socket }) => {
    const wire = 'sec-fetch-mode' in headers ? 'fetch' : 'dispatcher';
    const entry = response(entryJson(`${name} by ${wire}`), 'keep-alive: timeout=600\r\n');
    socket.write(line.startsWith('CONNECT') ? 'HTTP/1.1 200 OK\r\n\r\n' : entry);
  }, tls);

beforeAll(() =>
  build({ stdin: ENTRY, bundle: true, format: 'esm', platform: 'node', outfile: client }),
);
afterAll(directory.remove);

const node = process.execPath;

/** The program never closes its client, so each case also shows that an idle one lets it exit. */
const output = async (url: string, code: string, env = {}, command = [node]) => {
  const program = `
        const { KvClient } = await import(${JSON.stringify(client)});
        const url = ${JSON.stringify(url)};
        const show = async (kv = new KvClient(url)) => console.log((await kv.get('k')).value);
        const setAgent = (make) => {
          new Headers();
          const [first, second] = [1, 2].map((version) => Symbol.for('undici.globalDispatcher.' + version));
          // As undici's setGlobalDispatcher does. The first key has an adapter.
          const Adapter = globalThis[first].constructor;
          const agent = (globalThis[second] = make(globalThis[second]));
          globalThis[first] = new Adapter(agent);
        };
        ${code}`;
  const [file, ...args] = [...command, '--input-type=module', '-e', program];
  return (await run(file, args, { env, cwd: root, timeout: EXIT_MS_MAX })).stdout
    .trim()
    .split('\n');
};

test('the dispatcher is used, also after the program has used fetch', async () => {
  using store = await serve('store');
  const code = 'await show(); await (await fetch(url)).text(); await show();';
  expect(await output(store.url, code)).toEqual(['store by dispatcher', 'store by dispatcher']);
});

test.each([
  [
    'the option fetch',
    'await show(new KvClient(url, { fetch: (_, init) => fetch(OTHER, init) }));',
  ],
  [
    'a replaced global fetch',
    'const real = fetch; globalThis.fetch = (_, init) => real(OTHER, init); await show();',
  ],
  [
    'a wrapper with the name and length of fetch',
    'const real = fetch; globalThis.fetch = function fetch(_, init = {}) { return real(OTHER, init); }; await show();',
  ],
  [
    'a proxy around the global fetch',
    'globalThis.fetch = new Proxy(fetch, { apply: (real, _, [, init]) => real(OTHER, init) }); await show();',
  ],
  [
    'a dispatcher that is set after the first call',
    `const kv = new KvClient(url);
        await kv.get('k');
        setAgent((agent) => ({ dispatch: (options, handler) => agent.dispatch({ ...options, origin: OTHER }, handler) }));
        await show(kv);`,
  ],
  [
    'an interceptor on the default agent',
    `setAgent((agent) => agent.compose((next) => (options, handler) => next({ ...options, origin: OTHER }, handler)));
        await show();`,
  ],
])('%s keeps its route', async (name, code) => {
  using store = await serve('store');
  using other = await serve('other');
  const program = `const OTHER = ${JSON.stringify(other.url)}; ${code}`;
  expect(await output(store.url, program)).toEqual([
    name.includes('fetch') ? 'other by fetch' : 'other by dispatcher',
  ]);
});

test.each(['create', 'headers'])(
  'a subscriber of undici:request:%s sees the requests',
  async (channel) => {
    using store = await serve('store');
    const code = `
        const { subscribe } = await import('node:diagnostics_channel');
        subscribe('undici:request:${channel}', () => console.log('seen'));
        await show();`;
    expect(await output(store.url, code)).toEqual(['seen', 'store by dispatcher']);
  },
);

test('a program ends by itself if its host has two addresses, and after a timeout', async () => {
  using store = await serve('store');
  using silent = await RawServer.start(() => undefined);
  const code = `
        const addresses = [{ address: '::1', family: 6 }, { address: '127.0.0.1', family: 4 }];
        (await import('node:dns')).default.lookup = (_host, _options, done) => setImmediate(done, null, addresses);
        await show(new KvClient('localhost:${store.port}'));
        await new KvClient('localhost:${silent.port}').get('k', { timeout: '50ms' }).catch((error) => console.log(error.code));`;
  expect(await output(store.url, code)).toEqual(['store by dispatcher', 'DEADLINE_EXCEEDED']);
});

test('while a test has faked setImmediate, calls are answered and leave no connection idle', async () => {
  using store = await serve('store');
  const code = `
        const kv = new KvClient(url, { retry: false });
        await show(kv);
        await new Promise((resolve) => setTimeout(resolve, 10));
        globalThis.setImmediate = () => undefined;
        await show(kv);
        await new Promise((resolve) => setTimeout(resolve, 10));
        await show(kv);`;
  expect(await output(store.url, code)).toHaveLength(3);
  expect(store.requests.map(({ connection }) => connection)).toEqual([0, 0, 1]);
});

test.each(['repeats its answer', 'closes the connection'])(
  'a call is answered if the server %s while the program computes',
  async (fault) => {
    const [received, struck] = ['received', 'struck'].map((name) => join(directory.path, name)) as [
      string,
      string,
    ];
    for (const file of [received, struck]) rmSync(file, { force: true });
    const answerFor = (line: string) =>
      response(entryJson(line.slice(-3)), 'keep-alive: timeout=600\r\n');
    using store = await RawServer.start(({ line, socket }) => socket.write(answerFor(line)));
    const code = `
          const { existsSync, writeFileSync } = await import('node:fs');
          const kv = new KvClient(url, { retry: false });
          await kv.get('ann');
          writeFileSync(${JSON.stringify(received)}, '');
          const end = Date.now() + 20;
          while (!existsSync(${JSON.stringify(struck)}) || Date.now() < end);
          console.log((await kv.get('bob')).value);`;
    const lines = output(store.url, code);
    await eventually('the first answer', () => existsSync(received));
    const strike = () => writeFileSync(struck, '');
    if (fault === 'closes the connection') store.sockets[0]?.end(strike);
    else store.sockets[0]?.write(answerFor('ann'), strike);
    expect(await lines).toEqual(['bob']);
  },
);

test('the proxy variables have the effect that they have on fetch', async () => {
  using store = await serve('store');
  using proxy = await serve('proxy');
  const code = 'await show(); console.log((await (await fetch(url)).json()).value);';
  for (const optIn of [{}, { NODE_USE_ENV_PROXY: '1' }]) {
    const lines = await output(store.url, code, { HTTP_PROXY: proxy.url, ...optIn });
    const [ours, ofFetch] = lines.map((line) => line.split(' ')[0]);
    expect(ours).toBe(ofFetch);
  }
  expect(proxy.requests).not.toEqual([]);
});

test('NODE_EXTRA_CA_CERTS is trusted, a missing client certificate is a definite error, and the certificate of a global agent is presented', async () => {
  const authority = Authority.open(join(directory.path, 'authority'), 'test');
  const files = authority.ensureCertificate('both', { name: 'both', hosts: ['127.0.0.1'] });
  const pair = {
    cert: readFileSync(files.certFile, 'utf8'),
    key: readFileSync(files.keyFile, 'utf8'),
  };
  using open = await serve('open', pair);
  using mutual = await serve('mutual', { ...pair, ca: authority.cert, requestCert: true });
  const code = `
        await show();
        await new KvClient('https://127.0.0.1:${mutual.port}').put('k', 1).catch((error) => console.log(error.code));
        setAgent((agent) => new agent.constructor({ connect: ${JSON.stringify(pair)} }));
        await show(new KvClient('https://127.0.0.1:${mutual.port}'));`;
  const env = { NODE_EXTRA_CA_CERTS: authority.caFile };
  expect(await output(`https://127.0.0.1:${open.port}`, code, env)).toEqual([
    'open by dispatcher',
    'UNAUTHENTICATED',
    'mutual by dispatcher',
  ]);
});

test('nock may start after the client', async () => {
  using store = await serve('store');
  const code = `
        const kv = new KvClient(url);
        const { default: nock } = await import(${JSON.stringify(import.meta.resolve('nock'))});
        nock(url).get(/keys/).reply(200, ${JSON.stringify(entryJson('mock'))});
        await show(kv);`;
  expect(await output(store.url, code)).toEqual(['mock']);
});

test.each(['{}', '{ fetch }'])(
  'without a free descriptor, a write of a client with %s fails for certain',
  async (options) => {
    using store = await serve('store');
    const code = `
          const { openSync } = await import('node:fs');
          const kv = new KvClient(url, { ...${options}, retry: false });
          await kv.get('k');
          try { for (;;) openSync('/dev/null'); } catch {}
          const puts = Array.from({ length: 5 }, (_, i) => kv.put('k' + i, 1, { ifExists: false }));
          const errors = (await Promise.allSettled(puts)).flatMap(({ reason }) => reason ?? []);
          console.log([...new Set(errors.map((error) => error.code + ' ' + /EMFILE/.test(error)))].join());`;
    const limited = ['/bin/sh', '-c', 'ulimit -n 200 && exec "$@"', 'sh', node];
    expect(await output(store.url, code, {}, limited)).toEqual(['UNAVAILABLE true']);
  },
);

test("a page's bundle has no code for the dispatcher, or for the errors of Node.js", async () => {
  const bundle = async (conditions: string[]) => {
    const options = { stdin: ENTRY, bundle: true, write: false, conditions } as const;
    return (await build({ ...options, platform: 'browser' })).outputFiles[0]?.text;
  };
  for (const text of [await bundle([]), await bundle(['kvstore-source'])]) {
    expect(text).toContain('function fetchWire');
    expect(text).not.toContain('globalDispatcher');
    expect(text).not.toContain('ECONNREFUSED');
  }
});
