/** Builds the measured program, and runs it as a child process. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { build } from 'esbuild';
import { THIS_CHECKOUT } from '../systems/checkout.ts';
import type { Teardown } from '../teardown.ts';
import type { Load, Sample, Target } from './messages.ts';

/** Inside the checkout, where the program finds the clients of the peers. */
const PROGRAM = join(THIS_CHECKOUT, 'dist/bench/program.mjs');

export interface Runtime {
  /** The path of Node.js. */
  readonly node: string;
  /** The certificate of the authority that the stores use. */
  readonly authorityFile: string | undefined;
  readonly cpuProfiles: string | undefined;
}

/** Compiles the program, because Node.js 20 cannot run TypeScript. */
export async function buildProgram(): Promise<void> {
  await build({
    entryPoints: [join(import.meta.dirname, 'program.ts')],
    outfile: PROGRAM,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    conditions: ['kvstore-source'],
    external: ['etcd3', 'nats', '@nats-io/kv'],
  });
}

export class RunningProgram {
  readonly #child: ChildProcess;
  readonly #ended = new AbortController();

  /** Resolves when the program has written its keys. */
  static async start(
    target: Target,
    runtime: Runtime,
    teardown: Teardown,
  ): Promise<RunningProgram> {
    const program = new RunningProgram(target, runtime, teardown);
    await program.#nextMessage();
    return program;
  }

  private constructor(target: Target, runtime: Runtime, teardown: Teardown) {
    const { node, authorityFile, cpuProfiles } = runtime;
    const isProfiled = cpuProfiles !== undefined && target.client === 'kvstore';
    this.#child = fork(PROGRAM, [JSON.stringify(target)], {
      execPath: node,
      execArgv: isProfiled ? ['--cpu-prof', `--cpu-prof-dir=${cpuProfiles}`] : [],
      env: authorityFile === undefined ? {} : { NODE_EXTRA_CA_CERTS: authorityFile },
      stdio: ['ignore', 2, 2, 'ipc'],
    });
    const exited = once(this.#child, 'exit').finally(() =>
      this.#ended.abort(new Error(`the program with ${target.client} has ended`)),
    );
    teardown.add(async () => {
      if (this.#child.connected) this.#child.disconnect();
      await exited;
    });
  }

  measure(load: Load): Promise<Sample> {
    this.#child.send(load);
    return this.#nextMessage() as Promise<Sample>;
  }

  async #nextMessage(): Promise<unknown> {
    const values: unknown[] = await once(this.#child, 'message', { signal: this.#ended.signal });
    return values[0];
  }
}
