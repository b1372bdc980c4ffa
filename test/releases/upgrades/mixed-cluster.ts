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

interface UpgradeStatus {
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

/** Resolves when a cluster of the release serves, at its feature level. */
export async function startReleased(
  dataDir: string,
  { nodes = 3, gateways = 2 }: MixedClusterOptions = {},
): Promise<Cluster> {
  const counts = ['--nodes', String(nodes), '--gateways', String(gateways)];
  chooseBuild(dataDir, 'default', 'released');
  const args = [...counts, '--no-restart'];
  const cluster = await Cluster.start({ dataDir, args, main: MIXED_SUPERVISOR });
  await untilFeatureLevel(cluster.http[0] as string, NEWEST_LEVEL);
  return cluster;
}

/** Gracefully stops each named process in turn, if it runs, and starts it from `build`. */
export async function replace(
  cluster: Cluster,
  build: Build,
  ...names: readonly string[]
): Promise<void> {
  for (const name of names) {
    if (cluster.member(name).state === 'running') await tell(cluster, 'stop', name);
    chooseBuild(cluster.dataDir, name, build);
    await tell(cluster, 'start', name);
  }
}

/** Reads the upgrade status from the first gateway, which must run this build. */
export async function upgradeStatus(cluster: Cluster): Promise<UpgradeStatus> {
  const response = await fetch(`${cluster.http[0]}/api/v1/admin/status`);
  const { feature_level, upgrade_pending } = (await response.json()) as UpgradeStatus;
  return { feature_level, upgrade_pending };
}

/** Ends the cluster, and compares record by record what its storages have on their disks. */
export async function expectEqualStates(cluster: Cluster): Promise<StoredState> {
  const { dataDir } = cluster;
  await cluster.untilEqual();
  for (const name of cluster.names('consensus')) await tell(cluster, 'stop', name);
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
async function tell(cluster: Cluster, kind: 'start' | 'stop', name: string): Promise<void> {
  const reply = await askSupervisor(join(cluster.dataDir, 'cluster'), { kind, name });
  if (reply?.kind !== 'done') throw new Error(`${kind} ${name}: ${reply?.reason}`);
}
