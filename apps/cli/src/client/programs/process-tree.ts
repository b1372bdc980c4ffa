/**
 * A program and all its descendants, so that `lock` and `env --watch` can end them together.
 *
 * A separate process group would not do: the program would lose the terminal, and a descendant
 * could leave the group. Instead, descendants are found through their chain of parents.
 *
 * That chain breaks when a parent exits. So descendants are remembered once seen, and on Linux
 * orphans are also found by an inherited environment variable. An orphan that was never seen and
 * has cleared its environment is missed.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { notice } from '../../terminal.ts';
import { hasVariable, processTable } from './process-table.ts';

const POLL_MS = 50;
/** How long to wait after SIGKILL before warning about the remaining processes. */
const NOTICE_MS = 2_000;

export class ProcessTree {
  /**
   * The environment variable to set for the program. Its name is unique, because with nested locks
   * a process is in several trees.
   */
  readonly markerVariable = `KV_LOCK_${randomBytes(8).toString('hex').toUpperCase()}`;
  /**
   * The start time of each process in the tree, by pid. The start time distinguishes a member from
   * a later process that reuses its pid.
   */
  #startTimeByPid = new Map<number, string>();
  readonly #getRootPid: () => number | undefined;

  /** `root` returns the pid of the program while it runs. */
  constructor(root: () => number | undefined) {
    this.#getRootPid = root;
  }

  /**
   * Returns the pids of the running processes in the tree. Call this method before signalling any
   * of them, so that children are remembered before their parent exits.
   */
  scan(): readonly number[] {
    const table = processTable();
    const root = this.#getRootPid();
    const found = new Set(
      table.filter(
        ({ pid, start }) =>
          pid === root ||
          this.#startTimeByPid.get(pid) === start ||
          hasVariable(pid, this.markerVariable),
      ),
    );
    const children = Map.groupBy(table, ({ parent }) => parent);
    // The loop also visits the children that it adds.
    for (const { pid } of found) for (const child of children.get(pid) ?? []) found.add(child);
    this.#startTimeByPid = new Map([...found].map(({ pid, start }) => [pid, start]));
    return [...this.#startTimeByPid.keys()];
  }

  /**
   * Sends SIGTERM now, and SIGKILL after `graceMs`. Processes started in between, such as for
   * cleanup, may run until then. Resolves only when no process is left, because an unkillable
   * process may still be doing the work that a lock guards. No process gets SIGTERM twice.
   */
  async terminate(graceMs: number, hasGotTerm: (pid: number) => boolean): Promise<void> {
    const killAt = performance.now() + graceMs;
    let remaining = this.scan();
    sendSignal(
      remaining.filter((pid) => !hasGotTerm(pid)),
      'SIGTERM',
    );
    // A stopped process would not handle SIGTERM.
    sendSignal(remaining, 'SIGCONT');
    let hasWarned = false;
    for (;;) {
      // A scan is not atomic, and can miss a process that forks and exits meanwhile. So an empty
      // result is confirmed by a second scan.
      if (remaining.length === 0) remaining = this.scan();
      if (remaining.length === 0) return;
      const overdueMs = performance.now() - killAt;
      if (overdueMs >= 0) sendSignal(remaining, 'SIGKILL');
      if (overdueMs > NOTICE_MS && !hasWarned) {
        hasWarned = true;
        notice(`waiting for processes still running after SIGKILL: ${remaining.join(', ')}`);
      }
      await sleep(overdueMs < 0 ? Math.min(POLL_MS, -overdueMs) : POLL_MS);
      remaining = this.scan();
    }
  }
}

function sendSignal(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // The process has exited, or it belongs to another user and can only be waited for.
    }
  }
}
