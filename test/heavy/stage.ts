/** Starts what a test needs, and ends all of it after the test. */
import { needs } from '@kvstore/testing';
import { Cluster, type Layout } from '../support/cluster.ts';
import { MemoryCgroup } from '../support/host/memory-cgroup.ts';
import { killLeftovers, Member, type MemberOptions } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import type { CappedStore } from './capped-store.ts';
import { Trial } from './trial.ts';

/** `HEAVY_BUILD` selects another build, such as one without a fix. */
const BUILD = process.env['HEAVY_BUILD'];
const APPS = ['node', 'consensus', 'storage', 'gateway', 'nats'];
const ETCD_NAMESPACE = { KVSTORE_ETCD_NAMESPACE: 'default' };
const SETTLE_MS = 300_000;
const LOG_TAIL_CHARS = 4_000;

export class Stage {
  readonly #cleanups: (() => unknown)[] = [];

  defer(cleanup: () => unknown): void {
    this.#cleanups.unshift(cleanup);
  }

  folder(): string {
    const directory = temporaryDirectory();
    this.defer(() => directory.remove());
    return directory.path;
  }

  cgroup(limitMib: number): MemoryCgroup {
    const group = MemoryCgroup.create(limitMib * 1024 * 1024);
    needs(group !== undefined, 'Linux, root and a memory cgroup');
    this.defer(() => group.remove());
    return group;
  }

  async node(
    limitMib: number,
    { dataDir = this.folder(), cores, ...options }: NodeChoices = {},
  ): Promise<Member> {
    const cgroup = this.cgroup(limitMib);
    if (cores !== undefined) needs(cgroup.limitCores(cores), 'a CPU cgroup');
    const env = { KVSTORE_ETCD_PORT: '0', ...ETCD_NAMESPACE, ...options.env };
    // Registered before the start, because the cgroup cannot be removed while a node hangs in it.
    this.defer(killLeftovers);
    return Member.start({ ...options, dataDir, build: BUILD, cgroup, env });
  }

  /** Three members, with a cgroup for each process. `main` is the script of the supervisor. */
  async cluster(limitMib: number, layout: Layout, main: string): Promise<CappedStore> {
    const dataDir = this.folder();
    const names = APPS.flatMap((app) => [1, 2, 3].map((number) => `${app}-${number}`));
    const cgroups = new Map(names.map((name) => [name, this.cgroup(limitMib)]));
    const args = ['--layout', layout, '--no-restart', '--etcd-port', '0'];
    const cluster = Cluster.launch({ dataDir, main, cgroups, args, env: ETCD_NAMESPACE });
    this.defer(() => cluster.stop());
    await untilCapped(cluster, cgroups);
    return {
      rest: cluster.http[0]!,
      grpc: cluster.grpc[0]!,
      etcd: cluster.etcd[0]!,
      get deaths() {
        return cluster.file.processes
          .filter(({ state }) => state !== 'running')
          .map(({ name }) => `${name} died:\n${cluster.log(name).slice(-LOG_TAIL_CHARS)}`);
      },
      async restart() {
        const services = cluster.processesOf('consensus', 'storage', 'gateway');
        await cluster.kill(...services);
        await cluster.startAgain(...services);
        await untilCapped(cluster, cgroups);
      },
    };
  }

  trial(store: CappedStore, ...others: readonly CappedStore[]): Trial {
    const trial = new Trial(store, ...others);
    this.defer(() => trial.clients.close());
    return trial;
  }

  /** Call it in `afterEach`. */
  async clear(): Promise<void> {
    for (const cleanup of this.#cleanups.splice(0)) await cleanup();
  }
}

async function untilCapped(
  cluster: Cluster,
  cgroups: ReadonlyMap<string, MemoryCgroup>,
): Promise<void> {
  await cluster.untilReady(SETTLE_MS);
  await cluster.untilEqual(SETTLE_MS);
  for (const { name, app, pid } of cluster.file.processes) {
    const group = cgroups.get(name);
    if (app === 'nats') group?.add(pid);
    expect({ name, isCapped: group?.has(pid) }).toEqual({ name, isCapped: true });
  }
}

interface NodeChoices extends Partial<Pick<MemberOptions, 'dataDir' | 'env' | 'program'>> {
  /** A CPU quota, which may be a fraction of a core. */
  readonly cores?: number;
}
