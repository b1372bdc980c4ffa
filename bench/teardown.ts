/**
 * Cleans up a benchmark's processes and temporary files. Steps run once, in reverse order, when the
 * benchmark ends, when it fails, and on Ctrl-C or SIGTERM. A step that fails is reported and does
 * not keep the others from running.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { crash } from '@kvstore/std';

type Step = () => unknown;

export class Teardown {
  readonly #steps: Step[] = [];
  #running: Promise<void> | undefined;
  #ending = false;

  /**
   * The teardown also runs on signals and uncaught errors. The process then exits with the usual
   * status for that cause.
   */
  constructor() {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
      process.on(signal, () =>
        this.#end(`${signal}: cleaning up`, 128 + constants.signals[signal]),
      );
    }
    // Why: a closed pipe (`| head`) causes an uncaught error too.
    process.on('uncaughtException', (error) => this.#end(error.stack ?? String(error), 1));
  }

  /** A step that is added during the teardown runs immediately. */
  add(step: Step): void {
    if (this.#running === undefined) this.#steps.push(step);
    else attempt(step).catch(crash);
  }

  temporaryDirectory(): string {
    const directory = mkdtempSync(join(tmpdir(), 'kvstore-bench-'));
    this.add(() => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
    return directory;
  }

  run(): Promise<void> {
    this.#running ??= this.#run();
    return this.#running;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.run();
  }

  #end(why: string, code: number): void {
    // Only the first failure is printed, because later ones are its consequences.
    if (!this.#ending) process.stderr.write(`${why}\n`);
    this.#ending = true;
    this.run()
      .finally(() => process.exit(code))
      .catch(crash);
  }

  async #run(): Promise<void> {
    for (let step = this.#steps.pop(); step !== undefined; step = this.#steps.pop()) {
      await attempt(step);
    }
  }
}

async function attempt(step: Step): Promise<void> {
  try {
    await step();
  } catch (error) {
    process.stderr.write(`cleaning up: ${String(error)}\n`);
  }
}
