/** A cluster of three members, with a memory cgroup for each process. */
import { Cluster, type Layout } from '../support/cluster.ts';
import type { MemoryCgroup } from '../support/host/memory-cgroup.ts';
import { type Addresses, type CappedStore, cgroupOf, LOG_TAIL_CHARS } from './capped-store.ts';

const APPS = ['node', 'consensus', 'storage', 'gateway', 'nats'];
const PRELOAD = new URL('./join-cgroup.ts', import.meta.url).href;
const SETTLE_MS = 300_000;

export interface CappedClusterOptions {
  readonly dataDir: string;
  readonly layout: Layout;
  /** The program of the supervisor. */
  readonly main: string;
}

export class CappedCluster implements CappedStore {
  /** The cgroups by process name. */
  readonly #groups: ReadonlyMap<string, MemoryCgroup>;
  readonly #cluster: Cluster;

  constructor(limitMib: number, { dataDir, layout, main }: CappedClusterOptions) {
    const names = APPS.flatMap((app) => [1, 2, 3].map((number) => `${app}-${number}`));
    this.#groups = new Map(names.map((name) => [name, cgroupOf(limitMib)]));
    const launchers = [...this.#groups].map(([name, { launcher }]) => [name, launcher] as const);
    this.#cluster = Cluster.launch({
      dataDir,
      main,
      args: ['--layout', layout, '--no-restart', '--etcd-port', '0'],
      env: {
        KVSTORE_ETCD_NAMESPACE: 'default',
        NODE_OPTIONS: `--import=${PRELOAD}`,
        HEAVY_LAUNCHERS: JSON.stringify(Object.fromEntries(launchers)),
      },
    });
  }

  get addresses(): Addresses {
    const { http, grpc, etcd } = this.#cluster;
    return { rest: http[0]!, grpc: grpc[0]!, etcd: etcd[0]! };
  }

  get deaths(): readonly string[] {
    return this.#cluster.file.processes
      .filter(({ state }) => state !== 'running')
      .map(({ name }) => `${name} died:\n${this.#cluster.log(name).slice(-LOG_TAIL_CHARS)}`);
  }

  async untilReady(): Promise<void> {
    await this.#cluster.untilReady(SETTLE_MS);
    await this.#cluster.untilEqual(SETTLE_MS);
    for (const { name, app, pid } of this.#cluster.file.processes) {
      const group = this.#groups.get(name);
      if (app === 'nats') group?.add(pid);
      expect({ name, isCapped: group?.has(pid) }).toEqual({ name, isCapped: true });
    }
  }

  /** Kills all services at once. */
  async killAndRestart(): Promise<void> {
    const names = this.#cluster.processesOf('consensus', 'storage', 'gateway');
    await this.#cluster.kill(...names);
    await this.#cluster.startAgain(...names);
    await this.untilReady();
  }

  async close(): Promise<void> {
    await this.#cluster.stop();
    for (const group of this.#groups.values()) await group.remove();
  }
}
