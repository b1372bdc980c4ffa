/**
 * The Docker engine of a test suite. KV_ENGINE names the folder of a private engine, which `.ci/engine up` has started.
 * Without it, a suite uses the machine's own engine, and has to give its containers, images and ports names of their own.
 *
 * The private engine publishes ports in its own network namespace, so clients such as curl are started by `run`.
 */
import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { needs } from '@kvstore/testing';

export interface RunOptions {
  readonly cwd?: string;
  /** Added to the test's variables. Those that begin with KVSTORE_ or COMPOSE_ are not inherited. */
  readonly env?: Readonly<Record<string, string>>;
}

export interface Outcome {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** The time limit of a test or hook that may have to build the image, or wait for another suite. */
export const ENGINE_TEST_MS = 1_800_000;
const CONDITION_MS = 180_000;
const POLL_MS = 500;
const PRIVATE_FOLDER = process.env['KV_ENGINE'] || undefined;

export class Engine {
  /** The folder of the private engine. Undefined for the machine's own. */
  readonly folder = PRIVATE_FOLDER;

  /** Starts a program that reaches the engine and its published ports. */
  spawn(command: readonly string[], { cwd, env }: RunOptions = {}): ChildProcessWithoutNullStreams {
    const [program, ...words] = this.folder ? [join(this.folder, 'enter'), ...command] : command;
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(KVSTORE|COMPOSE)_/.test(name),
    );
    return spawn(program!, words, {
      cwd,
      env: { ...Object.fromEntries(inherited), no_proxy: '127.0.0.1,localhost', ...env },
    });
  }

  /** Resolves when the program has exited, whatever its exit code. */
  async run(command: readonly string[], options?: RunOptions): Promise<Outcome> {
    const child = this.spawn(command, options);
    child.stdin.end();
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    const [code] = (await once(child, 'close')) as [number | null];
    return { code, stdout, stderr };
  }

  /** Resolves with the standard output. Rejects unless the exit code is 0. */
  async output(command: readonly string[], options?: RunOptions): Promise<string> {
    const { code, stdout, stderr } = await this.run(command, options);
    if (code !== 0) throw new Error(`${command.join(' ')} exited with ${code}\n${stdout}${stderr}`);
    return stdout;
  }

  docker(...words: readonly string[]): Promise<string> {
    return this.output(['docker', ...words]);
  }
}

/** Call it at the top of a suite, which is skipped if there is no engine. */
export function useEngine(): Engine {
  beforeAll(() => {
    const isThere = PRIVATE_FOLDER !== undefined || spawnSync('docker', ['version']).status === 0;
    needs(isThere, 'a Docker engine');
  });
  holdLock();
  return new Engine();
}

/** For a suite that must not run on a developer's engine, because it stops the daemon or uses the default names and ports. */
export function usePrivateEngine(): Engine {
  beforeAll(() => needs(PRIVATE_FOLDER !== undefined, 'the private Docker engine (KV_ENGINE)'));
  return useEngine();
}

/** A name for a project, a container, a volume or an image that nothing else has. */
export function uniqueName(): string {
  return `kvstore-test-${randomBytes(4).toString('hex')}`;
}

/** Like `eventually`, but polls only twice a second, because each poll starts a process. */
export async function until(what: string, condition: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + CONDITION_MS;
  while (!(await condition())) {
    if (performance.now() > deadlineMs) throw new Error(`not within ${CONDITION_MS} ms: ${what}`);
    await pause(POLL_MS);
  }
}

/**
 * One suite at a time uses the private engine: beside other clusters, containers miss their health checks.
 * The lock is released after the suite, or when the test process dies.
 */
function holdLock(): void {
  if (PRIVATE_FOLDER === undefined) return;
  let holder: ChildProcessWithoutNullStreams | undefined;
  beforeAll(async () => {
    holder = spawn('flock', [join(PRIVATE_FOLDER, 'suite.lock'), '-c', 'echo; cat']);
    await once(holder.stdout, 'readable');
    if (holder.stdout.read() === null) throw new Error(`KV_ENGINE: cannot lock ${PRIVATE_FOLDER}`);
  }, ENGINE_TEST_MS);
  afterAll(() => void holder?.stdin.end());
}
