/** The cluster's secret is changed in three rolling passes, while clients write. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { Writers } from '../support/workloads/writers.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();

const APPS = ['consensus', 'storage', 'gateway'] as const;

/** Sums a counter over all processes, since their start. */
async function count(cluster: Cluster, metric: string, label = ''): Promise<number> {
  const counted = await Promise.all(
    APPS.flatMap((app) =>
      cluster
        .names(app)
        .map((name) => cluster.metric(name, `kvstore_${app}_frames_${metric}_total`, label)),
    ),
  );
  return counted.reduce((sum, each) => sum + (Number.isNaN(each) ? 0 : each), 0);
}

test('a new secret takes over from the old one, and no frame is refused meanwhile', async () => {
  const cluster = await Cluster.start({
    dataDir: directory.path,
    args: ['--gateways', '2'],
  });
  const put = (file: string, secret: string): void =>
    writeFileSync(join(directory.path, file), secret);
  const old = readFileSync(join(directory.path, 'cluster-secret'), 'utf8');
  const next = 'the next secret of this cluster\n';
  const writers = new Writers(cluster.http);

  /** The supervisor restarts any process that exits. */
  const restart = async (...names: readonly string[]): Promise<void> => {
    const before = names.map((name) => cluster.member(name).pid);
    for (const name of names) cluster.signal(name, 'SIGTERM');
    await eventually(`${names.join(', ')} started again`, () =>
      names.every((name, place) => {
        const { pid, state } = cluster.member(name);
        return pid !== before[place] && state === 'running';
      }),
    );
    await cluster.untilReady();
    await eventually('every member is healthy', async () => {
      const [group] = (await cluster.status()).groups;
      return group?.members.every(({ healthy, storage }) => healthy && storage?.healthy) === true;
    });
  };
  const restartAll = async (): Promise<void> => {
    for (const i of [1, 2, 3]) await restart(`consensus-${i}`, `storage-${i}`);
    for (const i of [1, 2]) await restart(`gateway-${i}`);
    expect(await count(cluster, 'refused', 'reason="mac"')).toBe(0);
  };

  put('cluster-secret-also', next);
  await restartAll();
  expect(await count(cluster, 'second_secret')).toBe(0);

  put('cluster-secret', next);
  put('cluster-secret-also', old);
  await restartAll();
  expect(cluster.log('consensus-1')).toContain('cluster_secret_also is in use');
  const before = await count(cluster, 'second_secret');
  expect(before).toBeGreaterThan(0);

  put('cluster-secret-also', '');
  await restartAll();
  expect(await count(cluster, 'second_secret')).toBe(0);

  await writers.stop();
  await eventually('every storage has all of it', async () => {
    await cluster.untilEqual();
    return true;
  });
  expect(await cluster.stop()).toBe(0);
});
