/**
 * Behind real proxies with TLS, programs recover from connections that were dropped without a reset,
 * as fast with HTTP/2 as with HTTP/1.1. The suite prints the times.
 */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { freePort, needs, TcpProxy } from '@kvstore/testing';
import { Authority } from '@kvstore/tls/authority';
import { hasNginx, Nginx } from '../../apps/gateway/test-support/nginx.ts';
import { CLI_MAIN } from '../support/command-line.ts';
import { Member, root } from '../support/member.ts';
import { Haproxy, hasHaproxy } from '../support/peers/haproxy.ts';
import { Program } from '../support/program.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

/** Covers the jitter of a watch's pause. A second attempt on the dead connection would take longer. */
const MARGIN_MS = 2_500;

const script = (code: string) => (url: string, key: string) => [
  '--input-type=module',
  '--eval',
  `import { setTimeout as sleep } from 'node:timers/promises';
  import { KvClient } from '@kvstore/client';
  const [url, key] = ${JSON.stringify([url, key])};
  const poll = async (read) => {
    // The first call loads undici, so on a busy machine the store seems slow, and attempts are not cut short.
    for (let i = 0; i < 20; i++) await read();
    for (;; await sleep(100)) console.log(await read());
  };
  ${code}`,
];

/** Each program prints the values of its key as it learns them, and exits if a call fails. */
const PROGRAMS = {
  'a get': script(`
    const kv = new KvClient(url);
    await poll(async () => (await kv.get(key)).value);`),
  'a get through a wrapped global fetch': script(`
    const real = fetch;
    globalThis.fetch = (...request) => real(...request);
    const kv = new KvClient(url);
    await poll(async () => (await kv.get(key)).value);`),
  'a write through a fetch with its own dispatcher': script(`
    new Headers();
    const Agent = globalThis[Symbol.for('undici.globalDispatcher.2')].constructor;
    const dispatcher = new Agent();
    const kv = new KvClient(url, { fetch: (to, init) => fetch(to, { ...init, dispatcher }) });
    await poll(async () => (await kv.put('written/' + key, 1), await kv.get(key)).value);`),
  'a watch': script(`
    for await (const { value } of new KvClient(url).watch(key, { current: true })) console.log(value);`),
  'kv.config': script(`
    const config = await new KvClient(url).config(key.replace(/value$/, ''));
    await poll(() => JSON.stringify(config.value));`),
  'kvstore watch': (url: string, key: string) => [
    CLI_MAIN,
    'watch',
    key,
    '--current',
    `--endpoints=${url}`,
  ],
};

const directory = directoryForAllTests();
const authority = Authority.open(join(directory.path, 'authority'), 'test');
const { certFile, keyFile } = authority.ensureCertificate('proxy', {
  name: 'proxy',
  hosts: ['127.0.0.1'],
});
let node: Member;

beforeAll(async () => {
  // HAProxy looks for the key beside the certificate.
  copyFileSync(keyFile, `${certFile}.key`);
  node = await Member.start({ dataDir: join(directory.path, 'node') });
});

describe.each([
  {
    name: 'nginx',
    isInstalled: hasNginx,
    Program: Nginx,
    listeners: (http1: number, http2: number) =>
      `listen 127.0.0.1:${http1} ssl; listen 127.0.0.1:${http2} ssl http2;
      ssl_certificate ${certFile}; ssl_certificate_key ${keyFile};`,
  },
  {
    name: 'haproxy',
    isInstalled: hasHaproxy,
    Program: Haproxy,
    listeners: (http1: number, http2: number) =>
      `bind 127.0.0.1:${http1} ssl crt ${certFile} alpn http/1.1
      bind 127.0.0.1:${http2} ssl crt ${certFile} alpn h2,http/1.1`,
  },
])('behind $name', ({ name, isInstalled, Program, listeners }) => {
  let proxy: Nginx | Haproxy | undefined;
  let ports: [http1: number, http2: number];

  beforeAll(async () => {
    needs(isInstalled, name);
    ports = [await freePort(), await freePort()];
    proxy = new Program();
    await proxy.start({ httpPort: Number(new URL(node.rest).port) }, listeners(...ports));
  });
  afterAll(() => proxy?.stop());

  test.each(Object.entries(PROGRAMS))(
    '%s recovers as fast with HTTP/2',
    async (title, argumentsOf) => {
      const times = ports.map((port) => recoveryMs(port, argumentsOf));
      const [http1, http2] = (await Promise.all(times)) as [number, number];
      process.stderr.write(`${name}, ${title}: HTTP/1.1 ${http1} ms, HTTP/2 ${http2} ms\n`);
      expect(http2).toBeLessThan(http1 + MARGIN_MS);
    },
    120_000,
  );
});

/** Drops the connections of a program, and measures the time until it prints a newer value. */
async function recoveryMs(
  port: number,
  argumentsOf: (url: string, key: string) => string[],
): Promise<number> {
  const nat = await TcpProxy.start(port);
  const key = `${port}/value`;
  await using kv = new KvClient(node.rest);
  await kv.put(key, 'before');
  const program = new Program(
    [process.execPath, ...argumentsOf(`https://127.0.0.1:${nat.port}`, key)],
    {
      cwd: root,
      env: { NODE_EXTRA_CA_CERTS: authority.caFile },
    },
  );
  try {
    await program.untilPrinted('before', 60_000);
    nat.forgetConnections();
    const droppedAt = performance.now();
    await kv.put(key, 'changed');
    await program.untilPrinted('changed', 60_000);
    return Math.round(performance.now() - droppedAt);
  } finally {
    await program.kill();
    await nat.close();
  }
}
