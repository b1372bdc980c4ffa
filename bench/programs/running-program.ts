/** Builds the measured program, and runs it as a child process. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { build } from 'esbuild';
import { THIS_CHECKOUT } from '../systems/checkout.ts';
import type { Teardown } from '../teardown.ts';
import type { Load, Sample, Target } from './messages.ts';

/** Inside the checkout, where the program finds the clients of the peers. */
const PROGRAMS = join(THIS_CHECKOUT, 'dist/bench');

export interface Contender {
  readonly title: string;
  readonly target: Target;
  /** The result of `buildProgram`. */
  readonly program: string;
}

export interface Runtime {
  /** The path of Node.js. */
  readonly node: string;
  /** The certificate of the authority that the stores use. */
  readonly authorityFile: string | undefined;
  /** A module that is loaded before the program. */
  readonly preload: string | undefined;
  readonly cpuProfiles: string | undefined;
}

/** Bundles the program, and returns its path. `client` is the entry file of another version of our client. */
export async function buildProgram(client?: string): Promise<string> {
  const outfile = join(PROGRAMS, client === undefined ? 'program.mjs' : 'program-of-base.mjs');
  await build({
    entryPoints: [join(import.meta.dirname, 'program.ts')],
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    conditions: ['kvstore-source'],
    external: ['etcd3', 'nats', '@nats-io/kv'],
    alias: client === undefined ? {} : { '@kvstore/client': client },
  });
  return outfile;
}

export class RunningProgram {
  readonly #child: ChildProcess;
  readonly #ended = new AbortController();

  /** Resolves when the program has written its keys. */
  static async start(
    contender: Contender,
    runtime: Runtime,
    teardown: Teardown,
  ): Promise<RunningProgram> {
    const program = new RunningProgram(contender, runtime, teardown);
    await program.#nextMessage();
    return program;
  }

  private constructor({ target, program }: Contender, runtime: Runtime, teardown: Teardown) {
    const { node, authorityFile, preload, cpuProfiles } = runtime;
    const isProfiled = cpuProfiles !== undefined && target.client === 'kvstore';
    this.#child = fork(program, [JSON.stringify(target)], {
      execPath: node,
      execArgv: [
        ...(isProfiled ? ['--cpu-prof', `--cpu-prof-dir=${cpuProfiles}`] : []),
        ...(preload === undefined ? [] : ['--import', preload]),
      ],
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
