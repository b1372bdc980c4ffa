/**
 * Determines whether a signal came from the terminal or was sent to this process alone. The
 * terminal signals the whole process group, so a child program has already received a terminal
 * signal and must not get it twice: many programs treat a second Ctrl-C as "exit immediately".
 *
 * Node.js does not report who sent a signal. So a small shell waits in our process group: any
 * signal that it also receives was sent to the group.
 */
import { spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';

const TERMINAL_SIGNALS = ['INT', 'QUIT', 'TSTP', 'TTIN', 'TTOU', 'WINCH'];

/**
 * The helper shell's script, whose arguments are `TERMINAL_SIGNALS`. Line by line:
 *   1. On each of those signals, print its name and set `interrupted`.
 *   2. Ignore other signals that would end the shell.
 *   3. Answer each input line with an empty line, until the input ends. A signal also makes `read`
 *      fail, so the loop goes on after a failure if `interrupted` is set.
 */
const SCRIPT = `
for name; do trap "echo SIG$name; interrupted=1" "$name"; done
trap '' HUP TERM USR1 USR2 ALRM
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

  /**
   * Monitors group signals from now on. Returns undefined without a terminal. One shell serves the
   * whole process.
   */
  static async monitor(): Promise<GroupSignals | undefined> {
    if (!hasTerminal()) return undefined;
    const signals = (this.#shared ??= new GroupSignals());
    await signals.#catchUp();
    signals.#reportedSignals.clear();
    return signals;
  }

  private constructor() {
    const shell = spawn('/bin/sh', ['-c', SCRIPT, 'kvstore-signals', ...TERMINAL_SIGNALS], {
      env: {},
      stdio: ['pipe', 'pipe', 'ignore'],
    });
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
    if (!TERMINAL_SIGNALS.includes(signal.slice('SIG'.length))) return false;
    await this.#catchUp();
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

function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch {
    return false;
  }
}
