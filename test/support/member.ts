/**
 * A real node as a real process: started from the built files, killed with real signals. Ports are
 * ephemeral and read from what the process prints.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { threadVariables } from './gateway-threads.ts';
import { OFFLINE_AWS } from './offline-aws.ts';

export const root = join(import.meta.dirname, '..', '..');
const MAIN = join(root, 'dist/standalone/main.js');
/** A log line that is caused only by a busy machine. */
const STALLED = /^.*"msg":"this process was stalled.*\n/gm;
const SLOW_START_MS = 55_000;

const running = new Set<ChildProcess>();

/** Kills the nodes that a failed test left running: call it in `afterEach`. */
export function killLeftovers(): void {
  for (const child of running) child.kill('SIGKILL');
}

export interface MemberOptions {
  /** The node's working directory. It is created if it is missing. */
  readonly dataDir: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly args?: readonly string[];
  /** A command to run instead of the built files. */
  readonly program?: readonly [string, ...string[]];
}

export class Member {
  readonly #child: ChildProcess;
  readonly #output: { text: string };
  readonly rest: string;
  readonly grpc: string;
  readonly metrics: string;

  private constructor(child: ChildProcess, output: { text: string }) {
    this.#child = child;
    this.#output = output;
    this.rest = address(output.text, /REST\s+(https?:\/\/\S+)/);
    this.grpc = address(output.text, /gRPC\s+(\S+)/);
    this.metrics = address(output.text, /metrics\s+(http:\/\/\S+)/);
  }

  /** Resolves when the node has printed its addresses; rejects with its output when it exits. */
  static async start(options: MemberOptions): Promise<Member> {
    const { child, output } = launch(options);
    const exited = once(child, 'exit').then(([code]) => {
      throw new Error(`the node exited with ${String(code)}: ${output.text}`);
    });
    const serving = new Promise<void>((resolve) => {
      child.stdout?.on('data', () => {
        if (output.text.includes('curl')) resolve();
      });
    });
    const notice = setTimeout(() => reportSlowStart(child, output.text), SLOW_START_MS).unref();
    await Promise.race([serving, exited]).finally(() => clearTimeout(notice));
    exited.catch(() => undefined);
    return new Member(child, output);
  }

  /** Runs a node that is expected not to start. */
  static async startFails(
    options: MemberOptions,
  ): Promise<{ readonly code: number | null; readonly output: string }> {
    const { child, output } = launch(options);
    const [code] = (await once(child, 'close')) as [number | null];
    return { code, output: output.text.replaceAll(STALLED, '') };
  }

  get output(): string {
    return this.#output.text;
  }

  /** The URL of the node's etcd port, if it was started with one. */
  get etcd(): string {
    return address(this.#output.text, /^ +etcd +(https?:\/\/\S+)/m);
  }

  get pid(): number {
    return this.#child.pid as number;
  }

  /** The resident memory that the kernel cannot reclaim. Linux only. */
  get anonymousMib(): number {
    const status = readFileSync(`/proc/${this.pid}/status`, 'utf8');
    return Number(/^RssAnon:\s+(\d+)/m.exec(status)?.[1]) / 1024;
  }

  url(key: string, query = ''): string {
    const path = key.split('/').map(encodeURIComponent).join('/');
    return `${this.rest}/api/v1/keys/${path}${query}`;
  }

  async kill(): Promise<void> {
    await this.#end('SIGKILL');
  }

  /** Stops the node gracefully, and returns its exit code. */
  async stop(): Promise<number | null> {
    return this.#end('SIGTERM');
  }

  /** Resolves with the exit code when the process ends by itself. */
  async exited(): Promise<number | null> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null)
      return this.#child.exitCode;
    const [code] = (await once(this.#child, 'exit')) as [number | null];
    return code;
  }

  async #end(signal: NodeJS.Signals): Promise<number | null> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null)
      return this.#child.exitCode;
    const exit = once(this.#child, 'exit');
    this.#child.kill(signal);
    const [code] = (await exit) as [number | null];
    return code;
  }
}

function launch({ dataDir, env, args, program = [process.execPath, MAIN] }: MemberOptions) {
  const [command, ...words] = program;
  mkdirSync(dataDir, { recursive: true });
  const child = spawn(command, [...words, ...(args ?? [])], {
    cwd: dataDir,
    env: {
      PATH: process.env['PATH'],
      ...OFFLINE_AWS,
      ...threadVariables(),
      KVSTORE_DATA_DIR: join(dataDir, 'data'),
      KVSTORE_HTTP_PORT: '0',
      KVSTORE_GRPC_PORT: '0',
      KVSTORE_METRICS_PORT: '0',
      ...env,
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  running.add(child);
  child.once('exit', () => running.delete(child));
  const output = { text: '' };
  const collect = (chunk: Buffer): void => {
    output.text += chunk.toString();
  };
  child.stdout.on('data', collect);
  child.stderr.on('data', collect);
  return { child, output };
}

/** Reports where a slow start hangs. A test timeout would not show that, and its cleanup kills the node. */
function reportSlowStart({ pid }: ChildProcess, output: string): void {
  const threads = spawnSync('ps', ['-Lo', 'comm,stat,time,wchan:32', '-p', String(pid)]).stdout;
  process.stderr.write(
    `The node has not started after ${SLOW_START_MS} ms. Its output and threads:\n${output}\n${String(threads)}\n`,
  );
}

function address(text: string, pattern: RegExp): string {
  const found = pattern.exec(text)?.[1];
  if (found === undefined) throw new Error(`no address ${pattern} in: ${text}`);
  return found;
}
