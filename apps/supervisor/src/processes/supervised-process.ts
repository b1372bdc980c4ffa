/**
 * One process of the cluster. It runs in its own process group, and its output is appended to its
 * log. If it exits without having been stopped, the exit is reported, and with the option `restart`
 * the process is restarted with backoff.
 *
 * Invariants
 *   1. At most one child is alive. `pid` is both its process id and its group id.
 *   2. After `stop` or `kill`, nothing is started until `start`.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, fstatSync, openSync } from 'node:fs';
import { rotateByRename } from '@kvstore/lifecycle';
import { Backoff } from './backoff.ts';
import { fatalMessage, lastLine } from './log-tail.ts';
import { signal } from './signal.ts';
import type { ProcessPlan } from '../cluster/topology.ts';

/** The command and the first arguments that run an app. */
export type Program = readonly [command: string, ...rest: readonly string[]];

export interface SupervisedProcessOptions {
  readonly plan: ProcessPlan;
  readonly program: Program;
  readonly restart: boolean;
  /** Called after every change of `pid` or `exitStatus`. */
  readonly onChange: () => void;
  /** Prints a line to the terminal. */
  readonly notice: (line: string) => void;
}

interface Run {
  readonly child: ChildProcess;
  readonly startedAt: number;
  /** The offset in the log at which this run's output begins. */
  readonly logOffset: number;
}

/** A process that exits with code 1 within this time is reported as unable to start. */
const START_ERROR_MS = 5_000;
const SIGKILL_EXPLANATION =
  'it was killed by a command, or by the system when memory ran out (see dmesg)';

export class SupervisedProcess {
  #plan: ProcessPlan;
  #program: Program;
  readonly #options: SupervisedProcessOptions;
  readonly #backoff = new Backoff();
  #run: Run | undefined;
  #lastPid: number | undefined;
  #exitStatus: number | string | null = null;
  #restartTimer: NodeJS.Timeout | undefined;
  #shouldRun = false;
  #lastNotice: string | undefined;

  constructor(options: SupervisedProcessOptions) {
    this.#plan = options.plan;
    this.#program = options.program;
    this.#options = options;
  }

  get plan(): ProcessPlan {
    return this.#plan;
  }

  /** Sets the plan for the next start. */
  setPlan(plan: ProcessPlan): void {
    this.#plan = plan;
  }

  /** Sets the program for the next start. */
  setProgram(program: Program): void {
    this.#program = program;
  }

  get program(): Program {
    return this.#program;
  }

  /** Undefined unless the process is running. */
  get pid(): number | undefined {
    return this.#run?.child.pid;
  }

  /** The pid of the current or last run; undefined if it never ran. */
  get lastPid(): number | undefined {
    return this.#lastPid;
  }

  /** The last exit code or signal; null if the process runs, never ran, or could not be spawned. */
  get exitStatus(): number | string | null {
    return this.#exitStatus;
  }

  /** Whether the process is running, or waiting to be restarted. */
  get isRunningOrRestarting(): boolean {
    return this.#run !== undefined || this.#restartTimer !== undefined;
  }

  /** Spawns the process, unless it is already running. */
  start(): void {
    this.#shouldRun = true;
    this.#backoff.reset();
    if (this.#run === undefined) this.#startRun();
  }

  /** Sends SIGTERM, then SIGKILL after the grace period. Resolves when the process has exited. */
  async stop(graceMs: number): Promise<void> {
    this.#disableRestarts();
    const child = this.#run?.child;
    if (child === undefined) return;
    const ended = once(child, 'exit');
    const killTimer = setTimeout(() => this.#signalGroup('SIGKILL'), graceMs);
    this.#signalGroup('SIGTERM');
    await ended;
    clearTimeout(killTimer);
  }

  /** Has no effect if the process is not running. */
  sendSignal(name: NodeJS.Signals): void {
    this.#signalGroup(name);
  }

  kill(): void {
    this.#disableRestarts();
    this.#signalGroup('SIGKILL');
  }

  #disableRestarts(): void {
    this.#shouldRun = false;
    clearTimeout(this.#restartTimer);
    this.#restartTimer = undefined;
  }

  #signalGroup(name: NodeJS.Signals): void {
    const { pid } = this;
    // A negative pid addresses the whole process group.
    if (pid !== undefined) signal(-pid, name);
  }

  #startRun(): void {
    clearTimeout(this.#restartTimer);
    this.#restartTimer = undefined;
    let spawned: Pick<Run, 'child' | 'logOffset'>;
    try {
      spawned = this.#spawnChild();
    } catch (error) {
      // Running out of log space, file descriptors or processes is treated like an exit.
      this.#onSpawnFailed(error instanceof Error ? error.message : String(error));
      return;
    }
    const { child, logOffset } = spawned;
    // A child without a pid was not spawned. Node.js reports the cause in an `error` event.
    if (child.pid === undefined) {
      child.once('error', (error) => this.#onSpawnFailed(error.message));
      return;
    }
    const run = { child, startedAt: performance.now(), logOffset };
    this.#run = run;
    this.#lastPid = child.pid;
    this.#exitStatus = null;
    child.once('exit', (code, exitSignal) => this.#onExit(run, code ?? exitSignal));
    this.#options.onChange();
  }

  #spawnChild(): Pick<Run, 'child' | 'logOffset'> {
    const [command, ...programArguments] = this.#program;
    const { plan } = this;
    rotateByRename(plan.log);
    const logFd = openSync(plan.log, 'a', 0o600);
    try {
      const logOffset = fstatSync(logFd).size;
      const child = spawn(command, [...programArguments, ...plan.arguments], {
        env: plan.environment,
        stdio: ['ignore', logFd, logFd],
        detached: true,
      });
      return { child, logOffset };
    } finally {
      closeSync(logFd);
    }
  }

  #onExit(run: Run, exit: number | string | null): void {
    const uptimeMs = performance.now() - run.startedAt;
    this.#run = undefined;
    this.#exitStatus = exit;
    this.#scheduleRestart(uptimeMs);
    this.#options.onChange();
    if (this.#shouldRun) this.#reportExit(exit, uptimeMs, run.logOffset);
  }

  #onSpawnFailed(reason: string): void {
    this.#exitStatus = null;
    this.#scheduleRestart(0);
    this.#options.onChange();
    this.#reportUnlessRepeated('cannot start', reason);
  }

  #scheduleRestart(uptimeMs: number): void {
    if (!this.#shouldRun || !this.#options.restart) return;
    this.#restartTimer = setTimeout(() => this.#startRun(), this.#backoff.nextDelayMs(uptimeMs));
  }

  /**
   * Reports an unexpected exit. Exit code 1 after a short run is a start error, and the last log
   * line gives its reason.
   */
  #reportExit(exit: number | string | null, uptimeMs: number, logOffset: number): void {
    const wasShortRun = uptimeMs < START_ERROR_MS;
    const lastLogLine = exit === 1 ? lastLine(this.plan.log, logOffset) : undefined;
    const fatalReason = lastLogLine === undefined ? undefined : fatalMessage(lastLogLine);
    // A repeated notice is suppressed only in a series of short runs.
    if (!wasShortRun) this.#lastNotice = undefined;
    const isStartError = wasShortRun && lastLogLine !== undefined;
    if (isStartError) {
      this.#reportUnlessRepeated('cannot start', fatalReason ?? lastLogLine);
      return;
    }
    const reason = exit === 'SIGKILL' ? SIGKILL_EXPLANATION : fatalReason;
    this.#reportUnlessRepeated(`ended (${exit ?? 'unknown'})`, reason);
  }

  #reportUnlessRepeated(what: string, reason?: string): void {
    const nextAction = this.#options.restart ? 'restarting it' : 'it will not be restarted';
    const line = `${this.plan.name} ${what}; ${nextAction}${reason === undefined ? '' : `: ${reason}`}`;
    if (this.#lastNotice === line) return;
    this.#lastNotice = line;
    this.#options.notice(line);
  }
}
