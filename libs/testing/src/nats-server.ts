/**
 * A real nats-server for tests: one process on a port of 127.0.0.1. Tests can kill, stop, pause and
 * restart it on the same port and directory.
 *
 * On a machine without the program, the test is skipped. `endAll` ends all servers that
 * this process has started and removes their directories. Call it in `afterAll` or `afterEach`, so
 * that failed tests leave nothing behind.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { assert } from '@kvstore/std';
import { freePort } from './free-port.ts';
import { needsNatsServer } from './requirements.ts';

export interface NatsServerOptions {
  readonly jetstream?: boolean;
  /** Text of a configuration file. It must not set address, port and log. */
  readonly config?: string;
  /** Default: a free port. */
  readonly port?: number;
  /**
   * Holds configuration and streams. Default: a temporary directory, which is removed at the end.
   */
  readonly directory?: string;
}

const START_MS_MAX = 10_000;
const LOG_LINES_KEPT = 20;
const READY = /Server is ready$/;

const STOP_MS_MAX = 60_000;

export class NatsServer {
  static readonly #started = new Set<NatsServer>();

  readonly port: number;
  readonly directory: string;
  readonly #program = needsNatsServer();
  readonly #options: NatsServerOptions;
  #child: ChildProcess | undefined;

  private constructor(options: NatsServerOptions, port: number) {
    this.#options = options;
    this.port = port;
    this.directory = options.directory ?? mkdtempSync(join(tmpdir(), 'nats-server-'));
    mkdirSync(this.directory, { recursive: true });
  }

  /** Resolves when the server accepts clients. If it does not, rejects with the end of its log. */
  static async start(options: NatsServerOptions = {}): Promise<NatsServer> {
    const server = new NatsServer(options, options.port ?? (await freePort()));
    NatsServer.#started.add(server);
    await server.#launch();
    return server;
  }

  static async endAll(): Promise<void> {
    await Promise.all([...NatsServer.#started].map((server) => server.end()));
  }

  get url(): string {
    return `nats://127.0.0.1:${this.port}`;
  }

  get pid(): number {
    return this.#running.pid as number;
  }

  /** SIGKILL; resolves when the process is gone. */
  kill(): Promise<void> {
    return this.#signalAndWait('SIGKILL');
  }

  /** Shuts the server down gracefully. Resolves when the process has ended. */
  stop(): Promise<void> {
    this.resume();
    return this.#signalAndWait('SIGTERM');
  }

  /** Restarts the server on the same port and directory. Kills it first if it is running. */
  async restart(): Promise<void> {
    if (this.#child !== undefined) await this.kill();
    await this.#launch();
  }

  /** Sends SIGSTOP: connections stay open, but nothing is answered. */
  pause(): void {
    this.#running.kill('SIGSTOP');
    // The server's threads keep running until one of them is scheduled and handles the signal.
    const endMs = performance.now() + STOP_MS_MAX;
    while (hasRunningThread(this.pid))
      assert(performance.now() < endMs, 'the nats-server does not stop');
  }

  resume(): void {
    this.#running.kill('SIGCONT');
  }

  /** Kills the server if it is running. Removes its directory, unless the caller supplied it. */
  async end(): Promise<void> {
    NatsServer.#started.delete(this);
    if (this.#child !== undefined) await this.kill();
    if (this.#options.directory === undefined) rmSync(this.directory, { recursive: true });
  }

  get #running(): ChildProcess {
    assert(this.#child !== undefined, 'the nats-server does not run');
    return this.#child;
  }

  async #signalAndWait(signal: NodeJS.Signals): Promise<void> {
    const child = this.#running;
    const gone = once(child, 'exit');
    child.kill(signal);
    await gone;
  }

  async #launch(): Promise<void> {
    const child = spawn(this.#program, this.#flags(), {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    child.once('exit', () => {
      this.#child = undefined;
    });
    this.#child = child;
    try {
      await untilReady(child);
    } catch (error) {
      child.kill('SIGKILL');
      throw error;
    }
  }

  #flags(): readonly string[] {
    const flags = ['-a', '127.0.0.1', '-p', String(this.port)];
    if (this.#options.jetstream === true) flags.push('-js', '-sd', this.directory);
    if (this.#options.config !== undefined) {
      const file = join(this.directory, 'nats.conf');
      writeFileSync(file, this.#options.config);
      flags.push('-c', file);
    }
    return flags;
  }
}

/**
 * Reads the log up to the line that says that the server is ready. The rest of the log is
 * discarded.
 */
function untilReady(child: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    const log: string[] = [];
    const fail = (why: string): void =>
      reject(new Error(`nats-server did not start: ${why}\n${log.join('\n')}`));
    const timer = setTimeout(() => fail(`not ready in ${START_MS_MAX} ms`), START_MS_MAX);
    assert(child.stderr !== null, 'the log is piped');
    createInterface({ input: child.stderr }).on('line', (line) => {
      log.push(line);
      if (log.length > LOG_LINES_KEPT) log.shift();
      if (!READY.test(line)) return;
      clearTimeout(timer);
      resolve();
    });
    child.once('error', (error) => fail(error.message));
    // Why `close`: unlike `exit`, it comes after the last line of the log.
    child.once('close', (code, signal) => {
      clearTimeout(timer);
      fail(`it ended with ${code ?? signal}`);
    });
  });
}

/** Always false where there is no /proc. */
function hasRunningThread(pid: number): boolean {
  return globSync(`/proc/${pid}/task/*/stat`).some(
    (path) => !/\) [TZ] /.test(readFileSync(path, 'utf8')),
  );
}
