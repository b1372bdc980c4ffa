/**
 * One process of the product: started from built files, and killed with real signals. By default it is the node of
 * `npm start`, on ephemeral ports that are read from what it prints. `Cluster` starts several under a supervisor.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { threadVariables } from './gateway-threads.ts';
import type { MemoryCgroup } from './host/memory-cgroup.ts';
import { OFFLINE_AWS } from './offline-aws.ts';
import { type CommandResult, Program } from './program.ts';

export const root = join(import.meta.dirname, '..', '..');
const SLOW_START_MS = 55_000;

export type App = 'standalone' | 'node' | 'consensus' | 'storage' | 'gateway' | 'backup';

export interface MemberOptions {
  /** The working directory, which has the data in `data`. It is created if it is missing. */
  readonly dataDir: string;
  readonly app?: App;
  /** The folder that contains `dist`. Default: this checkout. */
  readonly build?: string | undefined;
  /** A command to run instead of the app of a build. */
  readonly program?: readonly [string, ...string[]];
  /** A program, with its arguments, that replaces itself by the member. */
  readonly launcher?: readonly string[];
  readonly cgroup?: MemoryCgroup | undefined;
  /** The host address that it listens on. Default: 127.0.0.1. */
  readonly address?: string;
  /** Ports that outlast a restart. Take them from `freePort`. */
  readonly ports?: { readonly http?: number; readonly grpc?: number; readonly metrics?: number };
  readonly env?: Readonly<Record<string, string>>;
  readonly args?: readonly string[];
}

const running = new Set<Program>();

/** Kills the members that a test has left running. */
export async function killLeftovers(): Promise<void> {
  await Promise.all([...running].map((program) => program.kill()));
}

export class Member {
  /** Describes each process that has ended by itself, with the end of its output. */
  readonly deaths: string[] = [];
  readonly #options: MemberOptions;
  #program: Program;
  /** What the last process that served had printed by then. */
  #banner = '';

  private constructor(options: MemberOptions) {
    this.#options = options;
    this.#program = this.#spawn();
  }

  /** Resolves when the node has printed its addresses; rejects with its output when it exits. */
  static async start(options: MemberOptions): Promise<Member> {
    const member = new Member(options);
    await member.#untilServing();
    return member;
  }

  /** Returns at once, as it must for the apps that print no addresses. */
  static launch(options: MemberOptions): Member {
    return new Member(options);
  }

  /** Runs a node that is expected not to start. */
  static startFails(options: MemberOptions): Promise<CommandResult> {
    return new Member(options).#program.ended;
  }

  get rest(): string {
    return this.#address(/REST\s+(https?:\/\/\S+)/);
  }

  get grpc(): string {
    return this.#address(/gRPC\s+(\S+)/);
  }

  get metrics(): string {
    return this.#address(/metrics\s+(http:\/\/\S+)/);
  }

  /** The URL of the node's etcd port, if it was started with one. */
  get etcd(): string {
    return this.#address(/^ +etcd +(https?:\/\/\S+)/m);
  }

  /** The output since the last start. */
  get output(): string {
    return this.#program.output;
  }

  get pid(): number {
    return this.#program.pid;
  }

  get isRunning(): boolean {
    return this.#program.isRunning;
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

  async metricsPage(): Promise<string> {
    return (await fetch(this.metrics)).text();
  }

  untilLogged(text: string, timeoutMs?: number): Promise<void> {
    return this.#program.untilPrinted(text, timeoutMs);
  }

  /** Asserts that the process exits with code 1, and returns its output. */
  async refusal(): Promise<string> {
    const { code, output } = await this.#program.ended;
    expect({ code, output }).toEqual({ code: 1, output });
    return output;
  }

  /** Resolves with the exit code when the process ends by itself. */
  exited(): Promise<number | null> {
    return this.#program.exited;
  }

  kill(): Promise<void> {
    return this.#program.kill();
  }

  /** Stops the process gracefully, and returns its exit code. */
  stop(): Promise<number | null> {
    return this.#program.stop();
  }

  /** Kills the node unless it has ended, and starts it with the same options. */
  async restart(): Promise<void> {
    await this.kill();
    this.#program = this.#spawn();
    await this.#untilServing();
  }

  #spawn(): Program {
    const { dataDir, app = 'standalone', build = root, ports, env, args = [] } = this.#options;
    const { program: command, cgroup, launcher = [], address } = this.#options;
    const main = command ?? [process.execPath, join(build, `dist/${app}/main.js`)];
    mkdirSync(dataDir, { recursive: true });
    const program = new Program([...(cgroup?.launcher ?? []), ...launcher, ...main, ...args], {
      cwd: dataDir,
      env: {
        PATH: process.env['PATH'],
        ...OFFLINE_AWS,
        ...threadVariables(),
        KVSTORE_DATA_DIR: join(dataDir, 'data'),
        KVSTORE_HOST: address,
        KVSTORE_HTTP_PORT: String(ports?.http ?? 0),
        KVSTORE_GRPC_PORT: String(ports?.grpc ?? 0),
        KVSTORE_METRICS_PORT: String(ports?.metrics ?? 0),
        ...env,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    running.add(program);
    program.child.once('exit', (code, signal) => {
      running.delete(program);
      if (program.wasStopped) return;
      this.deaths.push(`the node of ${dataDir} died (${code ?? signal}):\n${program.tail}`);
    });
    return program;
  }

  async #untilServing(): Promise<void> {
    const program = this.#program;
    const { promise: serving, resolve, reject } = Promise.withResolvers<void>();
    const check = (): void => {
      if (program.output.includes('curl')) resolve();
    };
    program.child.stdout?.on('data', check);
    program.exited
      .then((code) => reject(new Error(`the node exited with ${code}: ${program.output}`)))
      .catch(reject);
    const notice = setTimeout(() => reportSlowStart(program), SLOW_START_MS).unref();
    await serving.finally(() => clearTimeout(notice));
    program.child.stdout?.off('data', check);
    this.#banner = program.output;
  }

  #address(pattern: RegExp): string {
    const found = pattern.exec(this.#banner)?.[1];
    if (found === undefined) throw new Error(`no address ${pattern} in: ${this.output}`);
    return found;
  }
}

/** Reports where a slow start hangs. A test timeout would not show that, and its cleanup kills the node. */
function reportSlowStart({ pid, output }: Program): void {
  const threads = spawnSync('ps', ['-Lo', 'comm,stat,time,wchan:32', '-p', String(pid)]).stdout;
  process.stderr.write(
    `The node has not started after ${SLOW_START_MS} ms. Its output and threads:\n${output}\n${String(threads)}\n`,
  );
}
