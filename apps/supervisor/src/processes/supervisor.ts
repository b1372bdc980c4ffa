/**
 * Supervises the processes of one cluster: starts them all at once, keeps them running, stops them
 * in order, and rewrites `cluster.json` after every change. The supervisor is given their programs.
 *
 * While the cluster runs, the supervisor also:
 *   - adds and removes processes (`replan`, `drainAndStop`);
 *   - upgrades them: `selectPrograms` once, then `renew` for each group of processes to restart;
 *   - keeps the scrape targets in `prometheus.json` current, and rotates the logs of NATS.
 *
 * Invariants
 *   1. No child outlives the supervisor: the sentinel, a separate shell, knows every live child,
 *      and kills them all when the supervisor dies.
 *   2. `cluster.json` lists a child before anything else is done with that child. The exception is
 *      a failed write of the file, which is retried while the children run on.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { LOG_ROTATION, rotateByRename } from '@kvstore/lifecycle';
import { App, type ClusterState, writeClusterFile } from '../files/cluster-file.ts';
import { CommandError } from '../command-error.ts';
import type { OutdatedProcesses } from '../cluster/control-socket.ts';
import { writeScrapeTargets } from '../files/scrape-targets.ts';
import { Sentinel } from './sentinel.ts';
import { signal } from './signal.ts';
import { type Program, SupervisedProcess } from './supervised-process.ts';
import type { ClusterPlan, ProcessPlan } from '../cluster/topology.ts';

export type Programs = Readonly<Record<App, Program>>;

export interface SupervisorOptions {
  readonly plan: ClusterPlan;
  readonly programs: Programs;
  readonly restart: boolean;
  readonly notice: (line: string) => void;
}

/** A process is stopped before those that it uses. */
const STOP_ORDER: readonly App[] = [
  App.backup,
  App.gateway,
  App.storage,
  App.consensus,
  App.node,
  App.nats,
];
const STOP_GRACE_MS = 10_000;
/**
 * How long a gateway reports not ready before it is stopped. Proxies are expected to check its
 * readiness at least this often.
 */
const DRAIN_MS = 5_000;
const WRITE_RETRY_MS = 1_000;

export class Supervisor {
  readonly #options: SupervisorOptions;
  #plan: ClusterPlan;
  #programs: Programs;
  #lastRenewedNames: readonly string[] = [];
  #processes: readonly SupervisedProcess[];
  readonly #sentinel = new Sentinel();
  #starting = false;
  #stopping = false;
  /** Whether `cluster.json` or `prometheus.json` is out of date. */
  #areFilesStale = false;
  #writeRetryTimer: NodeJS.Timeout | undefined;
  readonly #logRotationTimer: NodeJS.Timeout;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#plan = options.plan;
    this.#programs = options.programs;
    this.#processes = options.plan.processes.map((each) => this.#createProcess(each));
    this.#logRotationTimer = setInterval(
      () => this.#rotateNatsLogs(),
      LOG_ROTATION.checkMs,
    ).unref();
  }

  #createProcess(plan: ProcessPlan): SupervisedProcess {
    const { restart, notice } = this.#options;
    const program = this.#programs[plan.app];
    return new SupervisedProcess({
      plan,
      program,
      restart,
      notice,
      onChange: () => this.#onChange(),
    });
  }

  /** Spawns every process; they wait for each other themselves. */
  startAll(): void {
    this.#starting = true;
    for (const each of this.#processes) each.start();
    this.#starting = false;
    this.#onChange();
  }

  /** Spawns a stopped process. Throws `CommandError`. */
  start(name: string): void {
    const child = this.#findUnlessStopping(name);
    if (child.pid !== undefined) throw new CommandError(`${name} is running (pid ${child.pid})`);
    child.start();
    if (child.pid === undefined) throw new CommandError(`${name} cannot be started: see its log`);
  }

  /** Like `start`, but has no effect if the process is running. Throws `CommandError`. */
  ensureStarted(name: string): void {
    if (this.#findUnlessStopping(name).pid === undefined) this.start(name);
  }

  /** Spawns each of the node's processes, unless it is already running. Throws `CommandError`. */
  ensureNodeStarted(node: string): void {
    for (const { plan, pid } of this.#processesOf(node))
      if (pid === undefined) this.start(plan.name);
  }

  /**
   * Switches to a new plan for the same data directory. Added processes are not started yet, and
   * removed ones must have exited.
   */
  replan(plan: ClusterPlan): void {
    if (this.#stopping) throw new CommandError('the cluster is stopping');
    const known = new Map(this.#processes.map((each) => [each.plan.name, each]));
    this.#plan = plan;
    this.#processes = plan.processes.map((each) => {
      const process = known.get(each.name);
      process?.setPlan(each);
      return process ?? this.#createProcess(each);
    });
    this.#onChange();
  }

  /**
   * Begins an upgrade: selects the programs for processes that are added or passed to `renew` from
   * now on. Every other process keeps its current program, even across restarts.
   *
   * Returns two lists of names:
   *   - `older`: the processes that do not run the selected programs yet.
   *   - `last`: those of them that the most recent `renew` restarted. If the previous upgrade
   *     failed, it failed at these processes.
   */
  selectPrograms(programs: Programs): OutdatedProcesses {
    this.#programs = programs;
    const older = this.#processes
      .filter(({ plan, program }) => program.join() !== programs[plan.app].join())
      .map(({ plan }) => plan.name);
    return { older, last: this.#lastRenewedNames.filter((name) => older.includes(name)) };
  }

  /**
   * Stops the processes in the order of `names`, and starts them in reverse with the new programs.
   * Rejects with `CommandError`.
   */
  async renew(names: readonly string[]): Promise<void> {
    const children = names.map((name) => this.#findUnlessStopping(name));
    this.#lastRenewedNames = names;
    for (const each of children) await each.stop(STOP_GRACE_MS);
    for (const each of children) each.setProgram(this.#programs[each.plan.app]);
    for (const name of names.toReversed()) this.ensureStarted(name);
  }

  /** Stops the processes of a node without restarting them, and resolves when they have exited. */
  async stopNode(node: string): Promise<void> {
    await Promise.all(this.#processesOf(node).map((each) => each.stop(STOP_GRACE_MS)));
  }

  /**
   * Drains and stops a gateway permanently: after SIGUSR2 it still serves for `DRAIN_MS` but
   * reports not ready, so that proxies send requests elsewhere. Resolves when it has exited.
   */
  async drainAndStop(name: string): Promise<void> {
    const child = this.#findUnlessStopping(name);
    if (child.pid !== undefined) {
      child.sendSignal('SIGUSR2');
      await pause(DRAIN_MS);
    }
    await child.stop(STOP_GRACE_MS);
  }

  /** The running processes of an app. */
  runningProcessesOf(app: App): readonly { readonly pid: number; readonly log: string }[] {
    return this.#processes.flatMap(({ plan, pid }) =>
      plan.app === app && pid !== undefined ? [{ pid, log: plan.log }] : [],
    );
  }

  /** Resolves when the process has exited. It stays stopped until `start`. Rejects with `CommandError`. */
  async stop(name: string): Promise<void> {
    const child = this.#findUnlessStopping(name);
    if (!child.isRunningOrRestarting) throw new CommandError(`${name} is not running`);
    await child.stop(STOP_GRACE_MS);
  }

  /** Stops the services first, then the bus that they use. Resolves when all have exited. */
  async stopAll(): Promise<void> {
    this.#stopping = true;
    clearInterval(this.#logRotationTimer);
    for (const app of STOP_ORDER) {
      const children = this.#processes.filter(({ plan }) => plan.app === app);
      await Promise.all(children.map((each) => each.stop(STOP_GRACE_MS)));
    }
    this.#sentinel.release();
  }

  killAll(): void {
    this.#stopping = true;
    for (const each of this.#processes) each.kill();
  }

  get state(): ClusterState {
    const pidOf = new Map(this.#processes.map(({ plan, lastPid }) => [plan.name, lastPid]));
    const logOf = new Map(this.#processes.map(({ plan }) => [plan.name, plan.log]));
    return {
      supervisor_pid: process.pid,
      processes: this.#processes.map(({ plan, pid, lastPid, exitStatus }) => ({
        name: plan.name,
        app: plan.app,
        node: plan.node,
        pid: lastPid ?? null,
        state: pid === undefined ? 'exited' : 'running',
        exit: exitStatus,
        metrics: plan.metrics,
        log: plan.log,
      })),
      gateways: this.#plan.gateways,
      nats: this.#plan.nats.map(({ name, url }) => ({
        name,
        url,
        pid: pidOf.get(name) ?? null,
        log: logOf.get(name) ?? '',
      })),
    };
  }

  #onChange(): void {
    this.#sentinel.setGroups(this.#processes.flatMap(({ pid }) => pid ?? []));
    // During `startAll`, the files are written only once, after all processes are spawned.
    if (!this.#starting) this.#writeStateFiles();
  }

  /**
   * A full or broken disk does not stop the supervisor: the processes continue, and the files are
   * written later.
   */
  #writeStateFiles(): void {
    clearTimeout(this.#writeRetryTimer);
    try {
      writeClusterFile(this.#plan.dataDir, this.state);
      writeScrapeTargets(this.#plan);
      this.#areFilesStale = false;
    } catch (error) {
      if (!this.#areFilesStale) {
        const files = 'cluster.json or prometheus.json';
        this.#options.notice(`${files} cannot be written, and is out of date: ${String(error)}`);
      }
      this.#areFilesStale = true;
      this.#writeRetryTimer = setTimeout(() => this.#writeStateFiles(), WRITE_RETRY_MS).unref();
    }
  }

  /** Our services rotate their own logs. A nats-server writes to the renamed file until SIGUSR1 makes it reopen its log. */
  #rotateNatsLogs(): void {
    for (const { pid, log } of this.runningProcessesOf(App.nats))
      if (rotateByRename(log)) signal(pid, 'SIGUSR1');
  }

  #processesOf(node: string): readonly SupervisedProcess[] {
    return this.#processes.filter(({ plan }) => plan.node === node);
  }

  #findUnlessStopping(name: string): SupervisedProcess {
    if (this.#stopping) throw new CommandError('the cluster is stopping');
    const child = this.#processes.find(({ plan }) => plan.name === name);
    if (child !== undefined) return child;
    const names = this.#processes.map(({ plan }) => plan.name).join(', ');
    throw new CommandError(`there is no process "${name}"; there are ${names}`);
  }
}
