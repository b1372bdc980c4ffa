/** A process of a system under test. It has a process group of its own, so that Ctrl-C reaches it only through the teardown. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Program } from '../../test/support/program.ts';
import type { NamedProcess } from '../measure/process-usage.ts';
import type { Teardown } from '../teardown.ts';

const STOP_GRACE_MS = 30_000;

export interface ChildOptions {
  readonly name: string;
  readonly command: string;
  readonly args: readonly string[];
  /** The child's entire environment, apart from PATH and HOME. */
  readonly env?: Readonly<Record<string, string>>;
}

export class Child extends Program {
  readonly #name: string;

  /** Starts the process, and registers it with the teardown. */
  constructor({ name, command, args, env }: ChildOptions, teardown: Teardown) {
    super([command, ...args], {
      env: { PATH: process.env['PATH'], HOME: process.env['HOME'], ...env },
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      killAfterMs: STOP_GRACE_MS,
    });
    this.#name = name;
    teardown.add(() => this.stop());
  }

  /** Throws if the process has exited. */
  get process(): NamedProcess {
    if (!this.isRunning) throw new Error(`${this.#name} has ended\n${this.tail}`);
    return { name: this.#name, pid: this.pid };
  }

  /** Polls until `probe` has an answer; rejects when the process exits or the timeout expires. */
  async poll<T>(
    what: string,
    probe: () => Promise<T | undefined> | T | undefined,
    { timeoutMs = 60_000, everyMs = 20 } = {},
  ): Promise<T> {
    const deadline = performance.now() + timeoutMs;
    while (this.isRunning && performance.now() < deadline) {
      const found = await probe();
      if (found !== undefined) return found;
      await Promise.race([sleep(everyMs), this.exited]);
    }
    const reason = this.isRunning ? `not ${what} after ${timeoutMs} ms` : 'ended';
    throw new Error(`${this.#name}: ${reason}\n${this.tail}`);
  }
}

/** Whether a GET is answered with 200. */
export async function answers(url: string): Promise<true | undefined> {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(1_000) });
    await response.arrayBuffer();
    return response.ok ? true : undefined;
  } catch {
    return undefined;
  }
}
