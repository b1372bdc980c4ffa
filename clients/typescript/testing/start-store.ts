/**
 * `kvstore/testing`: a real node as a child process, for tests and for programs that bring their own store.
 *
 * Invariants
 *   1. The node stops, and its temporary directory is removed, when this process ends in any way, SIGKILL included.
 *   2. The node is configured by the options alone: no `kvstore.yaml` or `KVSTORE_` variable of the
 *      caller applies.
 *   3. Nothing here uses a timer, so it works with fake timers.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { checkMembers, checkName } from '../src/model/checks.ts';
import { KvError } from '../src/model/errors.ts';
import { KvClient } from '../src/kv-client.ts';

export interface StoreOptions {
  /** Keeps the data in this directory. By default it is in a temporary one, which is removed when the store stops. */
  readonly dataDir?: string;
}

export interface Store extends AsyncDisposable {
  /** The base URL of REST, GraphQL and the console, such as `http://127.0.0.1:41234`. */
  readonly url: string;
  readonly client: KvClient;
  /** Closes the client and stops the node. Rejects if the node has crashed. */
  close(): Promise<void>;
}

/** The launcher runs the store on Node.js, also if the caller runs on Bun or Deno. */
const LAUNCHER = join(import.meta.dirname, '../../../scripts/kvstore.bin');

/**
 * Runs a command until standard input is closed, which the kernel does when the parent dies. Then it removes the directory
 * `$1`, if there is one.
 */
const SUPERVISE = `
trap '' PIPE
temporary=$1
shift
exec 3<&0
"$@" 3<&- &
node=$!
{ read -r _ <&3; kill $node; } &
reader=$!
wait $node
code=$?
kill $reader 2>/dev/null
[ -z "$temporary" ] || rm -rf "$temporary"
exit $code`;

const FLAGS = [
  '--config',
  '/dev/null',
  '--log-level',
  'warn',
  '--http-port',
  '0',
  '--grpc-port',
  '0',
  '--metrics-port',
  '0',
];
const NOT_ON_WINDOWS =
  'the store does not run on Windows: run this program in WSL 2, or connect a KvClient to a store of Docker Compose';
const NOT_INHERITED = /^(KVSTORE_|KV_|OTEL_|npm_lifecycle_|NODE_OPTIONS$)/;
/** The end of the node's output is kept for error messages. */
const OUTPUT_CHARS_MAX = 8_192;

/** Starts a node on free ports of 127.0.0.1. Resolves when it accepts writes, and rejects with its output if it cannot start. */
export async function startStore(options: StoreOptions = {}): Promise<Store> {
  checkMembers(options, 'options', { dataDir: checkName });
  if (process.platform === 'win32') throw new KvError('UNAVAILABLE', NOT_ON_WINDOWS);
  const { dataDir } = options;
  const temporary = dataDir === undefined ? mkdtempSync(join(tmpdir(), 'kvstore-')) : '';
  const command = ['/bin/sh', LAUNCHER, 'start', '--data-dir', resolve(dataDir ?? temporary)];
  const args = [...command, ...FLAGS, ...pageOrigin()];
  const child = spawn('/bin/sh', ['-c', SUPERVISE, 'kvstore', temporary, ...args], {
    env: environment(),
    // Why: Ctrl-C would otherwise kill the shell before it has cleaned up.
    detached: true,
  });

  let output = '';
  const failure = (what: string) => new KvError('UNAVAILABLE', `${what}:\n${output.trim()}`);
  const exited = new Promise<number | null>((done) => child.once('close', done));
  const url = await new Promise<string>((serves, fails) => {
    const collect = (text: string): void => {
      output = (output + text).slice(-OUTPUT_CHARS_MAX);
      const address = /^ +REST +(\S+)\n/m.exec(output)?.[1];
      if (address !== undefined) serves(address);
    };
    child.once('error', (error) => {
      if (temporary !== '') rmSync(temporary, { recursive: true, force: true });
      fails(error);
    });
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', collect);
    }
    exited.then(() => fails(failure('the store did not start')), fails);
  });
  output = '';
  keepProcessAlive(child, 'unref');

  // With a timeout of the client, sessions and caches outlast the stalls of a busy test machine.
  const client = new KvClient(url, { timeout: '10s' });
  const stop = async (): Promise<void> => {
    keepProcessAlive(child, 'ref');
    await client.close();
    child.stdin.destroy();
    const code = await exited;
    if (code !== 0) throw failure(`the store at ${url} exited with code ${code}`);
  };
  let stopped: Promise<void> | undefined;
  const close = () => (stopped ??= stop());
  return { url, client, close, [Symbol.asyncDispose]: close };
}

/** Under jsdom, a watch's WebSocket sends the origin of the simulated page. */
function pageOrigin(): readonly string[] {
  const { origin = '' } = (globalThis as { location?: { origin?: string } }).location ?? {};
  return origin.startsWith('http') ? ['--cors-origins', origin] : [];
}

function environment(): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !NOT_INHERITED.test(name));
  const PATH = [dirname(process.execPath), process.env['PATH'] ?? '/usr/bin:/bin'].join(delimiter);
  return { ...Object.fromEntries(inherited), PATH };
}

/** A store that is never closed does not keep its program running. */
function keepProcessAlive(child: ChildProcessWithoutNullStreams, method: 'ref' | 'unref'): void {
  child[method]();
  // Under Bun, a pipe is not a socket and may lack the method.
  for (const pipe of [child.stdin, child.stdout, child.stderr])
    (pipe as Partial<Socket>)[method]?.();
}
