/**
 * Kills the supervisor's child processes if the supervisor dies without stopping them. The sentinel
 * is a shell that runs in its own session, and reads a pipe from the supervisor. The shell gets the
 * list of live process groups as arguments, and each line on the pipe replaces that list. The pipe
 * closes no matter how the supervisor dies, and the shell then kills the groups on the last list.
 *
 * Children that exit are removed from the list at once, so a reused pid is never on it.
 */
import { type ChildProcess, spawn } from 'node:child_process';

const SCRIPT = `
trap '' INT TERM HUP QUIT
groups=$*
while read -r line; do groups=$line; done
for group in $groups; do kill -s KILL -- "-$group"; done
`;

const RESPAWN_DELAY_MS = 1_000;

export class Sentinel {
  #groups: readonly number[] = [];
  /** Undefined while the shell cannot be spawned. */
  #shell: ChildProcess | undefined;
  #released = false;

  constructor() {
    this.#spawn();
  }

  setGroups(groups: readonly number[]): void {
    this.#groups = groups;
    this.#shell?.stdin?.write(`${groups.join(' ')}\n`);
  }

  /** Lets the sentinel exit without killing anything: sends an empty list, then closes the pipe. */
  release(): void {
    this.#released = true;
    this.#shell?.stdin?.end('\n');
  }

  #spawn(): void {
    this.#shell = undefined;
    if (this.#released) return;
    // The first argument after the script becomes the shell's `$0`, so it is not among the groups.
    const name = 'kvstore-cluster-sentinel';
    let shell: ChildProcess;
    try {
      shell = spawn('/bin/sh', ['-c', SCRIPT, name, ...this.#groups.map(String)], {
        detached: true,
        stdio: ['pipe', 'ignore', 'ignore'],
      });
    } catch {
      this.#spawnLater();
      return;
    }
    this.#shell = shell;
    // Ignore the broken pipe if the shell is killed, because a new shell is spawned.
    shell.stdin?.on('error', () => undefined);
    shell.once('exit', () => this.#spawn());
    shell.once('error', () => this.#spawnLater());
  }

  /**
   * Retries after running out of processes or file descriptors. Meanwhile the cluster runs without
   * a sentinel.
   */
  #spawnLater(): void {
    setTimeout(() => this.#spawn(), RESPAWN_DELAY_MS).unref();
  }
}
