/** The client in Deno, Bun, workerd and the edge runtime of Next.js, against a real node. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { runInNewContext } from 'node:vm';
import { KvClient } from '@kvstore/client';
import { eventually, freePort, needs } from '@kvstore/testing';
import { build, type BuildOptions } from 'esbuild';
import { Member } from '../../support/member.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

const SEEN = {
  watched: 1,
  ordered: 3,
  copied: 3,
  listed: ['a', 'b'],
  isLargeWhole: true,
  exact: '1152921504606846977',
  locked: 'ran',
  refused: 'CONDITION_FAILED',
  unsent: 'UNAVAILABLE',
};
/** workerd does not tell a refused connection from a lost one, and a bundle for browsers does not ask. */
const SEEN_WITHOUT_CAUSES = { ...SEEN, unsent: 'COMMIT_UNKNOWN' };

const directory = temporaryDirectory();
let node: Member;
let kv: KvClient;
let closedUrl: string;

beforeAll(async () => {
  node = await Member.start({ dataDir: join(directory.path, 'node') });
  kv = new KvClient(node.rest);
  closedUrl = `http://127.0.0.1:${await freePort()}`;
});
afterAll(async () => {
  await node.stop();
  directory.remove();
});

function binaryOf(variable: string): string {
  const path = process.env[variable] ?? '';
  needs(path !== '', variable);
  return path;
}

/** The program works in a namespace of its own. */
async function bundle(namespace: string, options: BuildOptions): Promise<string> {
  const constants = { STORE_URL: node.rest, CLOSED_URL: closedUrl, NAMESPACE: namespace };
  const define = Object.fromEntries(
    Object.entries(constants).map(([name, text]) => [name, JSON.stringify(text)]),
  );
  const { outputFiles } = await build({ bundle: true, define, ...options, write: false });
  return outputFiles[0]?.text ?? '';
}

const PRINT_CHECKS = {
  resolveDir: import.meta.dirname,
  contents: `
    import { KvClient } from '@kvstore/client';
    import { runChecks } from './checks.ts';
    runChecks(new KvClient(STORE_URL, { namespace: NAMESPACE }), CLOSED_URL)
      .then((seen) => console.log(JSON.stringify(seen)), console.error);`,
};

test.each([
  ['deno', 'KV_DENO', ['--allow-net=127.0.0.1']],
  ['bun', 'KV_BUN', []],
])('the checks pass on %s', async (name, variable, flags) => {
  const binary = binaryOf(variable);
  const file = join(directory.path, `${name}.mjs`);
  writeFileSync(file, await bundle(name, { stdin: PRINT_CHECKS, platform: 'node', format: 'esm' }));
  const env = { HOME: directory.path, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' };
  const { stdout, stderr } = await promisify(execFile)(binary, ['run', ...flags, file], { env });
  expect(stderr).toBe('');
  expect(JSON.parse(stdout)).toEqual(SEEN);
});

test('the checks pass with the globals that the edge runtime of Next.js has', async () => {
  const code = await bundle('edge', { stdin: PRINT_CHECKS, platform: 'browser' });
  function unsupported(): never {
    throw new Error('a Node.js API is used which is not supported in the Edge Runtime');
  }
  const printed = await new Promise<string>((log, error) => {
    runInNewContext(code, {
      EdgeRuntime: 'edge-runtime',
      process: { getBuiltinModule: unsupported },
      setImmediate: unsupported,
      MessageChannel: unsupported,
      console: { log, error },
      ...Object.fromEntries(WEB_APIS.map((name) => [name, globalThis[name]])),
    });
  });
  expect(JSON.parse(printed)).toEqual(SEEN_WITHOUT_CAUSES);
});

const WEB_APIS = [
  'AbortController',
  'AbortSignal',
  'atob',
  'Blob',
  'btoa',
  'clearTimeout',
  'crypto',
  'fetch',
  'performance',
  'ReadableStream',
  'setTimeout',
  'TextDecoder',
  'TextEncoder',
  'URL',
  'URLSearchParams',
  'WebSocket',
] as const;

// The later date has the modules of Node.js.
describe.each(['2025-09-01', '2027-01-01'])('in workerd with the compatibility date %s', (date) => {
  let workerd: ChildProcess | undefined;
  let port: number;
  let output = '';
  const request = async (path: string): Promise<unknown> => {
    const response = await fetch(`http://127.0.0.1:${port}/${path}`);
    if (!response.ok) throw new Error(`${path} has failed: ${output}`);
    return response.json();
  };
  const requestMany = (path: string) =>
    Promise.all(Array.from({ length: 20 }, (_, i) => request(`${path}?${i}`)));

  beforeAll(async () => {
    const binary = binaryOf('KV_WORKERD');
    const entryPoints = [join(import.meta.dirname, 'worker.ts')];
    const code = await bundle(date, { entryPoints, platform: 'browser', format: 'esm' });
    writeFileSync(join(directory.path, 'worker.js'), code);
    await kv.namespace(date).put('shared', 'value');
    port = await freePort();
    writeFileSync(
      join(directory.path, 'worker.capnp'),
      `using Workerd = import "/workerd/workerd.capnp";
      const config :Workerd.Config = (
        services = [
          (name = "main", worker = (
            modules = [(name = "worker.js", esModule = embed "worker.js")],
            compatibilityDate = "${date}")),
          (name = "internet", network = (allow = ["127.0.0.1/32"]))],
        sockets = [(name = "http", address = "127.0.0.1:${port}", http = (), service = "main")]);`,
    );
    workerd = spawn(binary, ['serve', 'worker.capnp'], { cwd: directory.path, env: {} });
    workerd.stderr?.on('data', (chunk: Buffer) => (output += chunk.toString()));
    await eventually(
      () => `workerd serves: ${output}`,
      async () => (await request('').catch(() => undefined)) === null,
    );
  });
  afterAll(async () => {
    if (workerd?.kill('SIGKILL') === true) await once(workerd, 'exit');
  });

  test('the checks pass', async () => {
    expect(await request('checks')).toEqual(SEEN_WITHOUT_CAUSES);
  });

  test.each([
    ['get', 'value'],
    ['watch', 'value'],
    ['enqueue', 'added'],
    ['order', 'last'],
  ])('concurrent requests share the client: %s', async (path, result) => {
    expect(new Set(await requestMany(path))).toEqual(new Set([result]));
  });

  test('concurrent requests increment one key', async () => {
    expect(new Set(await requestMany('increment')).size).toBe(20);
  });

  test('a request that has ended during a write does not block the key', async () => {
    await request('abandon');
    expect(await request('overwrite')).toBe('written');
  });
});
