/** A child process of a test, with all that it has printed. */
import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process';
import { once } from 'node:events';
import { eventually } from '@kvstore/testing';

export interface ProgramOptions extends SpawnOptions {
  /** How long `stop` waits before it sends SIGKILL. Default: for ever. */
  readonly killAfterMs?: number;
}

export interface CommandResult {
  readonly code: number | null;
  readonly output: string;
}

const TAIL_CHARS = 4_000;
const WAIT_MS = 90_000;
const STALLED = /^.*"msg":"this process was stalled.*\n/gm;

export class Program implements AsyncDisposable {
  readonly child: ChildProcess;
  /** Resolves with the exit code, which is null after a signal. */
  readonly exited: Promise<number | null>;
  /** Resolves when the output is complete too. Omits the warnings that only a busy machine causes. */
  readonly ended: Promise<CommandResult>;
  /** Both stdout and stderr. */
  output = '';
  wasStopped = false;
  readonly #killAfterMs: number | undefined;

  constructor([name = '', ...words]: readonly string[], options: ProgramOptions = {}) {
    this.child = spawn(name, words, options);
    this.#killAfterMs = options.killAfterMs;
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => (this.output += text));
    }
    this.exited = once(this.child, 'exit').then(() => this.child.exitCode);
    this.ended = once(this.child, 'close').then(() => ({
      code: this.child.exitCode,
      output: this.output.replaceAll(STALLED, ''),
    }));
  }

  get pid(): number {
    return this.child.pid as number;
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  /** The end of the output, for the message of a failure. */
  get tail(): string {
    return this.output.slice(-TAIL_CHARS);
  }

  /** Resolves with the output once the program has exited with status 0. */
  async result(input = ''): Promise<string> {
    this.child.stdin?.on('error', () => undefined).end(input);
    const { code, output } = await this.ended;
    if (code !== 0) throw new Error(output);
    return output;
  }

  /** A condition that throws counts as not yet true. */
  until(
    what: string,
    condition: () => Promise<boolean> | boolean,
    timeoutMs = WAIT_MS,
  ): Promise<void> {
    const holds = () => Promise.try(condition).catch(() => false);
    return eventually(() => `${what}\n${this.tail}`, holds, timeoutMs);
  }

  untilPrinted(text: string, timeoutMs?: number): Promise<void> {
    return this.until(`it prints ${text}`, () => this.output.includes(text), timeoutMs);
  }

  /** Sends the signal unless the program has exited, and resolves with the exit code. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.wasStopped = true;
    this.child.kill(signal);
    const late =
      this.#killAfterMs && setTimeout(() => this.child.kill('SIGKILL'), this.#killAfterMs);
    return this.exited.finally(() => clearTimeout(late));
  }

  async kill(): Promise<void> {
    await this.stop('SIGKILL');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}
