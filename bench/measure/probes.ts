/**
 * Reads the probe (`probe.cjs`) in each JavaScript thread of a system, which reports the thread's
 * name, allocations and calls.
 */
import { once } from 'node:events';
import { mkdirSync, readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { StopCounting } from './threads.ts';

const ANSWER_TIMEOUT_MS = 10_000;

type Counter = 'allocations' | 'calls';

export class Probes {
  readonly #directory: string;

  constructor(directory: string) {
    mkdirSync(directory, { recursive: true });
    this.#directory = directory;
  }

  /** The environment variables that load the probes into a process. */
  environment(nodeOptions: readonly string[] = []): Readonly<Record<string, string>> {
    const preload = `--require ${JSON.stringify(join(import.meta.dirname, 'probe.cjs'))}`;
    return { NODE_OPTIONS: [preload, ...nodeOptions].join(' '), BENCH_PROBE_DIR: this.#directory };
  }

  /** The program that each thread runs, by thread id. */
  programs(): ReadonlyMap<number, string> {
    const names = readdirSync(this.#directory);
    return new Map(names.map((name) => [parseInt(name), name.slice(name.indexOf('.') + 1)]));
  }

  /**
   * Counts the bytes allocated on the JavaScript heaps of these threads. Buffer contents are not
   * included.
   */
  countAllocations(tids: ReadonlySet<number>): Promise<StopCounting> {
    return this.#countAll<number>('allocations', tids);
  }

  /** For each thread, the number of calls of every function that ran. The threads lose their optimized code. */
  countCalls(tids: ReadonlySet<number>): Promise<() => Promise<ReadonlyMap<number, number[]>>> {
    return this.#countAll<number[]>('calls', tids);
  }

  async #countAll<Count>(
    counter: Counter,
    tids: ReadonlySet<number>,
  ): Promise<() => Promise<Map<number, Count>>> {
    const probed = [...this.programs()].filter(([tid]) => tids.has(tid));
    const stops = await Promise.all(
      probed.map(([tid, program]) => this.#count<Count>(counter, tid, program)),
    );
    return async () => new Map(await Promise.all(stops.map((stop) => stop())));
  }

  async #count<Count>(
    counter: Counter,
    tid: number,
    program: string,
  ): Promise<() => Promise<[number, Count]>> {
    const socket = connect(join(this.#directory, `${tid}.${program}`));
    socket.write(counter);
    const next = (event: string) =>
      once(socket, event, { signal: AbortSignal.timeout(ANSWER_TIMEOUT_MS) });
    let answer = '';
    socket.on('data', (chunk: Buffer) => (answer += chunk.toString()));
    await next('data');
    return async () => {
      socket.end();
      await next('close');
      return [tid, JSON.parse(answer) as Count];
    };
  }
}
