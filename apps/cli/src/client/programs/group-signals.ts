/**
 * Determines whether a signal was sent to the whole process group, or to this process alone. A
 * terminal and a service manager signal the child program too, which must not get the signal twice:
 * many programs treat a second one as "exit immediately".
 *
 * Node.js does not report who sent a signal. So a small shell waits in our process group: any
 * signal that it also receives was sent to the group.
 */
import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const TERMINAL_SIGNALS = ['INT', 'QUIT', 'TSTP', 'TTIN', 'TTOU', 'WINCH'];
/** systemd sends these to one process after the other, and to this one first. */
const SERVICE_SIGNALS = ['TERM', 'HUP', 'USR1', 'USR2', 'ALRM'];
const SPREAD_MS = 100;

/**
 * The helper shell's script, whose arguments are the names of signals. Line by line:
 *   1. On each of those signals, print its name and set `interrupted`.
 *   2. Answer each input line with an empty line, until the input ends. A signal also makes `read`
 *      fail, so the loop goes on after a failure if `interrupted` is set.
 */
const SCRIPT = `
for name; do trap "echo SIG$name; interrupted=1" "$name"; done
while interrupted=; read -r line && echo || [ -n "$interrupted" ]; do :; done
`;

export class GroupSignals {
  static #shared: GroupSignals | undefined;
  readonly #shellInput: Socket;
  readonly #shellOutput: Socket;
  readonly #reportedSignals = new Set<string>();
  /** The pending `#catchUp` calls, oldest first. Each empty line from the shell resolves one. */
  readonly #waiting: (() => void)[] = [];
  #hasEnded = false;

  /** Monitors group signals from now on. One shell serves the whole process. */
  static async monitor(): Promise<GroupSignals> {
    const signals = (this.#shared ??= new GroupSignals());
    await signals.#catchUp();
    signals.#reportedSignals.clear();
    return signals;
  }

  private constructor() {
    // Its name lacks `kvstore`, or `pkill -f kvstore` would look like a signal to the group.
    const shell = spawn(
      '/bin/sh',
      ['-c', SCRIPT, 'signals', ...TERMINAL_SIGNALS, ...SERVICE_SIGNALS],
      {
        env: {},
        stdio: ['pipe', 'pipe', 'ignore'],
      },
    );
    this.#shellInput = shell.stdin as Socket;
    this.#shellOutput = shell.stdout as Socket;
    const end = (): void => {
      this.#hasEnded = true;
      for (const resolve of this.#waiting.splice(0)) resolve();
    };
    shell.on('error', end).unref();
    this.#shellInput.on('error', end).unref();
    createInterface(this.#shellOutput)
      .on('line', (line) => {
        if (line === '') this.#waiting.shift()?.();
        else this.#reportedSignals.add(line);
      })
      .on('close', end);
  }

  /** Whether the signal that this process has just received went to its whole group. */
  async wasSentToGroup(signal: NodeJS.Signals): Promise<boolean> {
    const name = signal.slice('SIG'.length);
    if (!TERMINAL_SIGNALS.includes(name) && !SERVICE_SIGNALS.includes(name)) return false;
    await this.#catchUp();
    if (SERVICE_SIGNALS.includes(name) && !this.#reportedSignals.has(signal)) {
      await sleep(SPREAD_MS);
      await this.#catchUp();
    }
    return this.#reportedSignals.delete(signal);
  }

  /**
   * Waits until the shell has reported all pending signals. The shell runs their traps before it
   * answers a line.
   */
  async #catchUp(): Promise<void> {
    if (this.#hasEnded) return;
    // The shell's output keeps this process alive only while an answer is awaited.
    this.#shellOutput.ref();
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
      this.#shellInput.write('\n');
    });
    if (this.#waiting.length === 0) this.#shellOutput.unref();
  }
}
