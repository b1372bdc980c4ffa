/** Whatever a program does to redirect `fetch` also redirects the client. Each case is a process of its own. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { entryJson, RawServer, response } from '../../clients/typescript/test/raw-server.ts';
import { Authority } from '../../libs/platform/tls/src/authority/index.ts';
import { root } from '../support/node-process.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const run = promisify(execFile);
const directory = temporaryDirectory();
const client = join(directory.path, 'client.mjs');
const ENTRY = { contents: `export * from '@kvstore/client'`, resolveDir: root };

/** Answers with its name, and with the transport that has reached it. It also accepts a tunnel. */
const serve = (name: string, tls?: Parameters<typeof RawServer.start>[1]) =>
  RawServer.start(({ line, headers, socket }) => {
    const wire = 'sec-fetch-mode' in headers ? 'fetch' : 'sockets';
    const entry = response(entryJson(`${name} by ${wire}`), 'keep-alive: timeout=600\r\n');
    socket.write(line.startsWith('CONNECT') ? 'HTTP/1.1 200 OK\r\n\r\n' : entry);
  }, tls);

beforeAll(() =>
  build({ stdin: ENTRY, bundle: true, format: 'esm', platform: 'node', outfile: client }),
);
afterAll(directory.remove);

const RUNTIMES = [
  ['this Node.js', process.execPath],
  ['Node.js 20 (KV_NODE_20)', process.env['KV_NODE_20'] ?? ''],
  ['the newest Node.js (KV_NEWEST_NODE)', process.env['KV_NEWEST_NODE'] ?? ''],
] as const;

for (const [title, node] of RUNTIMES) {
  (node === '' ? describe.skip : describe)(`on ${title}`, () => {
    /** The program never closes its client, so each case also shows that an idle one lets it exit. */
    const output = async (url: string, code: string, env = {}, command = [node]) => {
      const program = `
        const { KvClient } = await import(${JSON.stringify(client)});
        const url = ${JSON.stringify(url)};
        const show = async (kv = new KvClient(url)) => console.log((await kv.get('k')).value);
        const setAgent = (make) => {
          new Headers();
          const keys = [1, 2].map((version) => Symbol.for('undici.globalDispatcher.' + version));
          const used = keys.find((key) => globalThis[key].constructor.name === 'Agent');
          globalThis[used] = make(globalThis[used]);
        };
        ${code}`;
      const [file, ...args] = [...command, '--input-type=module', '-e', program];
      return (await run(file, args, { env, cwd: root })).stdout.trim().split('\n');
    };

    test('sockets are used, also after the program has used fetch', async () => {
      using store = await serve('store');
      const code = 'await show(); await (await fetch(url)).text(); await show();';
      expect(await output(store.url, code)).toEqual(['store by sockets', 'store by sockets']);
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
    ])('%s keeps its route', async (_name, code) => {
      using store = await serve('store');
      using other = await serve('other');
      const program = `const OTHER = ${JSON.stringify(other.url)}; ${code}`;
      expect(await output(store.url, program)).toEqual(['other by fetch']);
    });

    test.each(['create', 'headers'])(
      'a subscriber of undici:request:%s sees the requests',
      async (channel) => {
        using store = await serve('store');
        const code = `
        const { subscribe } = await import('node:diagnostics_channel');
        subscribe('undici:request:${channel}', () => console.log('seen'));
        await show();`;
        expect(await output(store.url, code)).toEqual(['seen', 'store by fetch']);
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
      if (node === process.execPath) expect(proxy.requests).not.toEqual([]);
    });

    test('NODE_EXTRA_CA_CERTS is trusted, and the certificate of a global agent is presented', async () => {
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
        setAgent((agent) => new agent.constructor({ connect: ${JSON.stringify(pair)} }));
        await show(new KvClient('https://127.0.0.1:${mutual.port}'));`;
      const env = { NODE_EXTRA_CA_CERTS: authority.caFile };
      expect(await output(`https://127.0.0.1:${open.port}`, code, env)).toEqual([
        'open by sockets',
        'mutual by fetch',
      ]);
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
  });
}

test("a page's bundle has no sockets", async () => {
  const bundle = async (conditions: string[]) => {
    const options = { stdin: ENTRY, bundle: true, write: false, conditions } as const;
    return (await build({ ...options, platform: 'browser' })).outputFiles[0]?.text;
  };
  for (const text of [await bundle([]), await bundle(['kvstore-source'])]) {
    expect(text).toContain('function fetchWire');
    expect(text).not.toContain('ResponseParser');
  }
});
