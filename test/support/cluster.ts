/**
 * A real local cluster: `npm run cluster`'s supervisor as a process of its own, with free ports in
 * the test's data directory. Processes are named as in `cluster.json`, killed with real signals by
 * their pid, and started again by the command line, as a user would.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, IS_CI, needsNatsServer } from '@kvstore/testing';
import { type App, Member, root } from './member.ts';
import { threadVariables, withThreadStarts } from './gateway-threads.ts';
import type { MemoryCgroup } from './host/memory-cgroup.ts';
import { OFFLINE_AWS } from './offline-aws.ts';
import { type CommandResult, Program } from './program.ts';

const MAIN = join(root, 'apps/supervisor/src/main.ts');
const NODE = [
  process.execPath,
  '--conditions=kvstore-source',
  '--disable-warning=ExperimentalWarning',
];
const JOIN_CGROUP = new URL('./host/join-cgroup.ts', import.meta.url).href;

/** The flags of a cluster with several gateways, for tests that run in both layouts. */
export const LAYOUTS = {
  services: ['--gateways', '2'],
  nodes: ['--layout', 'nodes'],
} as const;
export type Layout = keyof typeof LAYOUTS;

export const EACH_LAYOUT = Object.keys(LAYOUTS) as readonly Layout[];

/** The layouts of a long test: CI uses one, and the run of the suite's group uses both. */
export function eachLayout({ inCi }: { readonly inCi: Layout }): readonly Layout[] {
  return EACH_LAYOUT.filter((layout) => !IS_CI || layout === inCi);
}

export interface ClusterFile {
  readonly supervisor_pid: number;
  readonly processes: readonly SupervisedProcess[];
  readonly gateways: readonly {
    readonly name: string;
    /** The node process that contains the gateway, if the gateway has no process of its own. */
    readonly node?: string;
    readonly http: string;
    readonly grpc: string;
    readonly etcd?: string;
  }[];
  readonly nats: readonly { readonly name: string; readonly url: string; readonly pid: number }[];
}

export interface SupervisedProcess {
  readonly name: string;
  readonly app: 'consensus' | 'storage' | 'gateway' | 'node' | 'backup' | 'nats';
  readonly node: string | null;
  readonly pid: number;
  readonly state: 'running' | 'exited';
  readonly metrics: string | null;
  readonly log: string;
}

export interface MemberStatus {
  readonly node: string;
  readonly raft_state: string | null;
  readonly healthy: boolean;
  readonly storage: {
    readonly applied_index: number;
    readonly chain: number;
    readonly healthy: boolean;
  } | null;
}

export interface StatusAnswer {
  readonly cluster_id: string | null;
  readonly feature_level?: number;
  readonly groups: readonly {
    readonly term: number | null;
    readonly leader: string | null;
    readonly commit_index: number | null;
    readonly members: readonly MemberStatus[];
  }[];
}

export interface ClusterOptions {
  readonly dataDir: string;
  /** Adds the flags of `LAYOUTS`. */
  readonly layout?: Layout;
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The supervisor's script of another build, which starts the apps of that build. */
  readonly main?: string | undefined;
  /** A program, with its arguments, that replaces itself by the supervisor. */
  readonly launcher?: readonly string[];
  /** The cgroups that services join as they start, by process name. */
  readonly cgroups?: ReadonlyMap<string, MemoryCgroup>;
}

const running = new Set<Program>();

/** Stops the clusters that a test has left running. */
export async function killLeftoverClusters(): Promise<void> {
  await Promise.all([...running].map((supervisor) => supervisor.stop()));
}

function usesNats(args: readonly string[]): boolean {
  const value = (flag: string) => (args.includes(flag) ? args[args.indexOf(flag) + 1] : undefined);
  return value('--layout') !== 'nodes' || Number(value('--nats')) > 0;
}

function cgroupVariables(cgroups: ReadonlyMap<string, MemoryCgroup>): Record<string, string> {
  const launchers = [...cgroups].map(([name, { launcher }]) => [name, launcher] as const);
  return {
    NODE_OPTIONS: `--import=${JOIN_CGROUP}`,
    CGROUP_LAUNCHERS: JSON.stringify(Object.fromEntries(launchers)),
  };
}

export class Cluster {
  readonly #supervisor: Program;
  readonly dataDir: string;
  /** The headers of `status`. Set them if the store asks for credentials. */
  statusHeaders: Readonly<Record<string, string>> = {};

  private constructor(supervisor: Program, dataDir: string) {
    this.#supervisor = supervisor;
    this.dataDir = dataDir;
  }

  /** Resolves when every gateway is ready and every storage keeps up. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const cluster = Cluster.launch(options);
    await cluster.untilReady();
    return cluster;
  }

  /** Returns at once. Use `untilReady` to wait until the cluster serves. */
  static launch(options: ClusterOptions): Cluster {
    const { dataDir, layout, env, main = MAIN, launcher = [], cgroups } = options;
    const args = [...(layout ? LAYOUTS[layout] : []), ...(options.args ?? [])];
    if (usesNats(args)) needsNatsServer();
    const ports = ['--http-port', '--grpc-port', '--metrics-port', '--nats-port'];
    const flags = ports.filter((flag) => !args.includes(flag)).flatMap((flag) => [flag, '0']);
    const command = [...launcher, ...NODE, main, '--data-dir', dataDir, ...flags, ...args];
    const supervisor = new Program(command, {
      cwd: root,
      env: {
        PATH: process.env['PATH'],
        ...OFFLINE_AWS,
        ...threadVariables(),
        ...(cgroups && cgroupVariables(cgroups)),
        KVSTORE_NATS_BIN: process.env['KVSTORE_NATS_BIN'],
        ...env,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    running.add(supervisor);
    supervisor.child.once('exit', () => running.delete(supervisor));
    return new Cluster(supervisor, dataDir);
  }

  get output(): string {
    return this.#supervisor.output;
  }

  get pid(): number {
    return this.#supervisor.pid;
  }

  /** The current content of `cluster.json`. Throws if the file does not exist yet. */
  get file(): ClusterFile {
    return JSON.parse(readFileSync(join(this.dataDir, 'cluster.json'), 'utf8')) as ClusterFile;
  }

  get http(): readonly string[] {
    return this.file.gateways.map((gateway) => gateway.http);
  }

  get grpc(): readonly string[] {
    return this.file.gateways.map((gateway) => gateway.grpc);
  }

  /** The URLs of the etcd ports, if the cluster was started with `--etcd-port`. */
  get etcd(): readonly string[] {
    return this.file.gateways.flatMap((gateway) => gateway.etcd ?? []);
  }

  member(name: string): SupervisedProcess {
    const found = this.file.processes.find((each) => each.name === name);
    if (found === undefined) throw new Error(`no process ${name}`);
    return found;
  }

  names(...apps: readonly SupervisedProcess['app'][]): readonly string[] {
    return this.file.processes.filter(({ app }) => apps.includes(app)).map(({ name }) => name);
  }

  /** The processes in which these parts run. In a cluster of nodes, every node process has all parts. */
  processesOf(
    ...parts: readonly ('consensus' | 'storage' | 'gateway' | 'nats')[]
  ): readonly string[] {
    const hasNodes = this.names('node').length > 0;
    const apps = parts.map((part) => (hasNodes && part !== 'nats' ? 'node' : part));
    return this.names(...new Set(apps));
  }

  /** The process that runs a part such as `storage-1`. In a cluster of nodes, that is the node process. */
  processWith(part: string): string {
    return this.names('node').length > 0 ? part.replace(/^\w+-/, 'node-') : part;
  }

  /** Addresses of the gateways that are still there when this process dies. */
  httpWithout(process: string): readonly string[] {
    const others = this.file.gateways.filter(({ name, node }) => (node ?? name) !== process);
    return others.map(({ http }) => http);
  }

  async untilReady(timeoutMs = withThreadStarts(120_000), pauseMsMax?: number): Promise<void> {
    await eventually(
      () => `the cluster is ready:\n${this.output}`,
      async () => {
        const { isRunning, exited } = this.#supervisor;
        if (!isRunning) {
          throw new Error(`the supervisor exited with ${await exited}: ${this.output}`);
        }
        return this.#isReady();
      },
      timeoutMs,
      pauseMsMax,
    );
  }

  async #isReady(): Promise<boolean> {
    try {
      // A gateway with TLS is asked on its metrics port, which needs no CA certificate.
      const urls = this.file.gateways.map(({ name, node, http }) =>
        http.startsWith('https:') ? (this.member(node ?? name).metrics as string) : http,
      );
      const ready = await Promise.all(urls.map((url) => fetch(new URL('/readyz', url))));
      return ready.every((response) => response.status === 200);
    } catch {
      return false;
    }
  }

  /** Returns the status from the first gateway that answers. Rejects if none does. */
  async status(): Promise<StatusAnswer> {
    let failure: unknown;
    for (const http of this.http) {
      try {
        const response = await fetch(`${http}/api/v1/admin/status?timeout=500ms`, {
          headers: this.statusHeaders,
        });
        return (await response.json()) as StatusAnswer;
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  /** Name of the process whose consensus leads. */
  async leader(): Promise<string> {
    let name: string | undefined;
    await eventually('there is a leader', async () => {
      const [group] = (await this.status()).groups;
      name = this.file.processes.find(
        ({ app, node }) => (app === 'consensus' || app === 'node') && node === group?.leader,
      )?.name;
      return name !== undefined;
    });
    return name as string;
  }

  signal(name: string, signal: NodeJS.Signals): void {
    process.kill(this.member(name).pid, signal);
  }

  /** Sends SIGKILL, and resolves when the supervisor has noticed that the processes are dead. */
  async kill(...names: readonly string[]): Promise<void> {
    const killed = names.map((name) => ({ name, pid: this.member(name).pid }));
    for (const name of names) this.signal(name, 'SIGKILL');
    // A new pid also counts, because a supervisor that restarts processes does so within a tenth of
    // a second.
    await eventually(`${names.join(', ')} dead`, () =>
      killed.every(({ name, pid }) => {
        const member = this.member(name);
        return member.state === 'exited' || member.pid !== pid;
      }),
    );
  }

  /** Runs `npm run cluster -- start NAME` for each process, and resolves when all are spawned. */
  async startAgain(...names: readonly string[]): Promise<void> {
    await Promise.all(
      names.map(async (name) => {
        const { code, output } = await this.command('start', name);
        if (code !== 0) throw new Error(`start ${name}: ${output}`);
      }),
    );
  }

  /** Starts a process that the supervisor does not know, with the environment of the member `name` and the changes `env`. */
  launchBeside(app: App, name: string, env: Readonly<Record<string, string>>): Member {
    const { dataDir } = this;
    const own = {
      KVSTORE_DATA_DIR: dataDir,
      KVSTORE_CLUSTER_SECRET_FILE: join(dataDir, 'cluster-secret'),
      KVSTORE_NATS_URL: this.file.nats.map(({ url }) => url).join(','),
      KVSTORE_NATS_USER: `${app}-${name}`,
      KVSTORE_NATS_PASSWORD_FILE: join(dataDir, 'cluster/passwords', `${app}-${name}`),
      [app === 'gateway' ? 'KVSTORE_GATEWAY_NAME' : 'KVSTORE_NODE_ID']: name,
    };
    return Member.launch({ dataDir, app, env: { ...own, ...env } });
  }

  command(...words: readonly string[]): Promise<CommandResult> {
    return Cluster.commandOn(this.dataDir, ...words);
  }

  /** Runs `upgrade` of the version whose supervisor is this script. */
  upgradeTo(main: string): Promise<CommandResult> {
    return Cluster.#run(this.dataDir, ['upgrade'], {}, main);
  }

  /** Runs a command with credentials, for a cluster with users. */
  commandAs(
    { username, password }: { readonly username: string; readonly password: string },
    ...words: readonly string[]
  ): Promise<CommandResult> {
    const file = join(this.dataDir, 'password');
    writeFileSync(file, password);
    const env = { KVSTORE_USER: username, KVSTORE_PASSWORD_FILE: file };
    return Cluster.#run(this.dataDir, words, env);
  }

  /** Runs a command on a data directory, whether or not its cluster is running. */
  static commandOn(dataDir: string, ...words: readonly string[]): Promise<CommandResult> {
    return Cluster.#run(dataDir, words);
  }

  static #run(
    dataDir: string,
    words: readonly string[],
    env = {},
    main = MAIN,
  ): Promise<CommandResult> {
    return new Program([...NODE, main, ...words, '--data-dir', dataDir], {
      cwd: root,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    }).ended;
  }

  /** Waits until every storage has applied all entries and has the same chain. */
  async untilEqual(
    timeoutMs = 60_000,
  ): Promise<{ readonly index: number; readonly chain: number }> {
    let same: { readonly index: number; readonly chain: number } | undefined;
    let seen: unknown;
    await eventually(
      () => `all storages equal: ${JSON.stringify(seen)}\n${this.#lastWords()}`,
      async () => {
        const [group] = (await this.status()).groups;
        seen = group;
        const storages = group?.members.map(({ storage }) => storage) ?? [];
        const [first] = storages;
        if (first === undefined || first === null) return false;
        same = { index: first.applied_index, chain: first.chain };
        return (
          first.applied_index === group?.commit_index &&
          storages.every(
            (each) => each?.applied_index === first.applied_index && each.chain === first.chain,
          )
        );
      },
      timeoutMs,
    );
    return same as { readonly index: number; readonly chain: number };
  }

  /** The tails of the logs for a failure message, because the logs are deleted with the test's directory. */
  #lastWords(): string {
    const tails = this.file.processes.map(({ name, state, log }) => {
      const text = existsSync(log) ? readFileSync(log, 'utf8') : '';
      return `${name} (${state}):\n${text.split('\n').slice(-12).join('\n')}`;
    });
    return tails.join('\n');
  }

  /** Asserts that no process has exited. */
  expectAllRun(): void {
    const states = this.file.processes.map(({ name, state }) => `${name} ${state}`);
    expect(states.filter((each) => !each.endsWith('running'))).toEqual([]);
  }

  /**
   * Asserts that no nats-server has denied a process a subject, which would make the process miss
   * messages silently.
   */
  expectNothingForbidden(): void {
    const lines = this.names('nats').flatMap((name) => this.log(name).split('\n'));
    expect(lines.filter((line) => line.includes('Violation'))).toEqual([]);
  }

  /**
   * Returns the process's /metrics page. Waits for it, because the cluster can be ready before the
   * page is served. Rejects if the process does not run.
   */
  async metrics(name: string): Promise<string> {
    let text: string | undefined;
    await eventually(`${name} serves its metrics`, async () => {
      const { metrics, state } = this.member(name);
      if (state === 'exited') throw new Error(`${name} does not run`);
      text = await fetch(metrics as string).then(
        (response) => response.text(),
        () => undefined,
      );
      return text !== undefined;
    });
    return text as string;
  }

  /** The sum of a metric over its series, or over those with a label that is given; NaN where there is none. */
  async metric(process: string, metric: string, label = ''): Promise<number> {
    const lines = (await this.metrics(process)).split('\n');
    const values = lines
      .filter((line) => /^\w+/.exec(line)?.[0] === metric && line.includes(label))
      .map((line) => Number(line.slice(line.lastIndexOf(' ') + 1)));
    return values.length === 0 ? Number.NaN : values.reduce((sum, value) => sum + value);
  }

  /** What the process has written to its log. */
  log(name: string): string {
    return readFileSync(this.member(name).log, 'utf8');
  }

  /** Stops the cluster gracefully, and returns the supervisor's exit code. */
  stop(): Promise<number | null> {
    return this.#supervisor.stop();
  }
}
