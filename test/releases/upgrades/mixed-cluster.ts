/** A cluster of services in which each process is either of the newest release or of this build. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { askSupervisor } from '../../../apps/supervisor/src/cluster/control-socket.ts';
import { Cluster } from '../../support/cluster.ts';
import { root } from '../../support/member.ts';
import { type StoredState, storedState } from '../../support/stored/stored-state.ts';
import { NEWEST_LEVEL, releasedPackage } from '../fixtures.ts';
import { untilFeatureLevel } from '../records/every-feature.ts';

export const MIXED_SUPERVISOR = join(import.meta.dirname, 'mixed-cluster-main.ts');

export interface UpgradeStatus {
  readonly feature_level: number;
  readonly upgrade_pending: readonly string[];
}

type Build = 'released' | 'current';

interface MixedClusterOptions {
  readonly nodes?: number;
  readonly gateways?: number;
}

/** Takes effect at the next start of the process. The name `default` stands for all processes without a choice. */
export function chooseBuild(dataDir: string, name: string, build: Build): void {
  mkdirSync(join(dataDir, 'builds'), { recursive: true });
  writeFileSync(join(dataDir, 'builds', name), build === 'current' ? root : releasedPackage());
}

/** A cluster whose processes are of the release at first, each of which can be replaced. */
export class MixedCluster {
  readonly cluster: Cluster;

  private constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  /** Resolves when the whole cluster serves, at the feature level of the release. */
  static async start(
    dataDir: string,
    { nodes = 3, gateways = 2 }: MixedClusterOptions = {},
  ): Promise<MixedCluster> {
    const counts = ['--nodes', String(nodes), '--gateways', String(gateways)];
    chooseBuild(dataDir, 'default', 'released');
    const args = [...counts, '--no-restart'];
    const cluster = await Cluster.start({ dataDir, args, main: MIXED_SUPERVISOR });
    await untilFeatureLevel(cluster.http[0] as string, NEWEST_LEVEL);
    return new MixedCluster(cluster);
  }

  /** Gracefully stops each named process in turn, if it runs, and starts it from `build`. */
  async replace(build: Build, ...names: readonly string[]): Promise<void> {
    for (const name of names) {
      if (this.cluster.member(name).state === 'running') await this.#tell('stop', name);
      chooseBuild(this.cluster.dataDir, name, build);
      await this.#tell('start', name);
    }
  }

  /** Reads the upgrade status from the gateway with this index, which must run this build. */
  async upgrade(gateway = 0): Promise<UpgradeStatus> {
    const response = await fetch(`${this.cluster.http[gateway]}/api/v1/admin/status`);
    const { feature_level, upgrade_pending } = (await response.json()) as UpgradeStatus;
    return { feature_level, upgrade_pending };
  }

  /** Ends the cluster, and compares record by record what its storages have on their disks. */
  async expectEqualStates(): Promise<StoredState> {
    const { cluster } = this;
    const { dataDir } = cluster;
    await cluster.untilEqual();
    for (const name of cluster.names('consensus')) await this.#tell('stop', name);
    // Wait until every storage has the last committed entry. Nothing is written after it.
    await eventually('all storages stand at one entry', async () => {
      const [group] = (await cluster.status()).groups;
      const applied = group?.members.map(({ storage }) => storage?.applied_index) ?? [];
      return applied.every((each) => each !== undefined && each === applied[0]);
    });
    await cluster.stop();
    const nodes = cluster.file.processes.flatMap(({ app, node }) =>
      app === 'storage' && node !== null ? [node] : [],
    );
    const states: StoredState[] = [];
    for (const node of nodes) {
      states.push(await storedState(join(dataDir, node), `dev/g0/${node}`));
    }
    expect(states).toEqual(nodes.map(() => states[0]));
    return states[0] as StoredState;
  }

  /** Like `npm run cluster -- stop NAME`, but without spawning a process for each command. */
  async #tell(kind: 'start' | 'stop', name: string): Promise<void> {
    const reply = await askSupervisor(join(this.cluster.dataDir, 'cluster'), { kind, name });
    if (reply?.kind !== 'done') throw new Error(`${kind} ${name}: ${reply?.reason}`);
  }
}
