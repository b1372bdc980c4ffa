/** Real programs that use etcd, on loopback and with an environment of their own. */
import { type ChildProcess, spawn, type SpawnOptions, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Cluster, type Layout, LAYOUTS } from '../../support/cluster.ts';

export const ETCD = process.env['ETCD_BIN'] ?? 'etcd';
export const ETCDCTL = join(dirname(ETCD), 'etcdctl');

const running = new Set<Program>();

/** `test`, or `test.skip` if one of the programs is not installed. */
export function testWith(...programs: readonly string[]): jest.It {
  return spawnSync('which', programs).status === 0 ? test : test.skip;
}

/** Call it in `afterEach`. */
export async function stopPrograms(): Promise<void> {
  await Promise.all([...running].map((program) => program.stop()));
}

export class Program {
  readonly exited: Promise<number | null>;
  output = '';
  readonly #child: ChildProcess;

  constructor(folder: string, [name = '', ...words]: readonly string[], options?: SpawnOptions) {
    const env = { PATH: process.env['PATH'], HOME: folder };
    this.#child = spawn(name, words, { cwd: folder, env, ...options });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => (this.output += chunk.toString()));
    }
    running.add(this);
    this.exited = once(this.#child, 'close').then(([code]) => {
      running.delete(this);
      return code as number | null;
    });
  }

  /** Resolves with the program's output once it has exited with status 0. */
  async result(input = ''): Promise<string> {
    this.#child.stdin?.on('error', () => undefined).end(input);
    if ((await this.exited) !== 0) throw new Error(this.output);
    return this.output;
  }

  /** A condition that throws counts as not yet true. */
  until(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
    const holds = () =>
      Promise.resolve()
        .then(condition)
        .catch(() => false);
    return eventually(() => `${what}\n${this.output.slice(-4_000)}`, holds, 90_000);
  }

  untilPrinted(text: string): Promise<void> {
    return this.until(`it prints ${text}`, () => this.output.includes(text));
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.#child.kill(signal);
    const late = setTimeout(() => this.#child.kill('SIGKILL'), 30_000);
    await this.exited;
    clearTimeout(late);
  }
}

export function startCluster(folder: string, layout: Layout): Promise<Cluster> {
  const args = [...LAYOUTS[layout], '--etcd-port', '0'];
  return Cluster.start({ dataDir: join(folder, 'cluster'), args });
}
