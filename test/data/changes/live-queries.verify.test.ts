/** The model of live queries on a real cluster, through leader kills, a restore and a compaction. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { HISTORY_AGE_MS_MIN } from '@kvstore/state-machine';
import { Dice, eventually, runSeed } from '@kvstore/testing';
import { LiveQueryModel } from '../../../apps/gateway/test/watch/live-query-model.test-support.ts';
import { preloaded } from '../../faults/preloaded/preloaded.ts';
import { writeSetting } from '../../faults/preloaded/settings.ts';
import { Cluster, eachLayout } from '../../support/cluster.ts';
import { kvstore } from '../../support/command-line.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const SEED = runSeed();
const WAIT_MS = 120_000;

let model: LiveQueryModel | undefined;
afterEach(() => model?.close());
const directory = directoryForEachTest();

const portOf = (address = ''): number => Number(address.split(':').at(-1));

async function restart(
  cluster: Cluster,
  names: readonly string[],
  whileDown?: () => void,
): Promise<void> {
  await cluster.kill(...names);
  whileDown?.();
  await cluster.startAgain(...names);
  await cluster.untilReady();
}

async function run(cluster: Cluster, command: string): Promise<string> {
  const { code, output } = await kvstore(cluster.http[0]!, ...command.split(' '));
  if (code !== 0) throw new Error(`${command}: ${output}`);
  return output;
}

test.each(eachLayout({ inCi: 'nodes' }))(
  `%s, SEED=${SEED}: at every revision, the view of a live query equals the index query`,
  async (layout) => {
    const backups = join(directory.path, 'backups');
    mkdirSync(backups);
    const cluster = await Cluster.start({
      dataDir: join(directory.path, 'data'),
      layout,
      args: ['--no-restart'],
      env: { ...preloaded(directory.path, 'clock'), KVSTORE_BACKUP_FOLDER: backups },
    });
    await using kv = new KvClient(cluster.http, { timeout: '60s' });
    model = new LiveQueryModel(kv, new Dice(SEED));
    await model.start(16, () =>
      cluster.file.gateways.map(({ http, grpc }) => ({
        httpPort: portOf(http),
        grpcPort: portOf(grpc),
      })),
    );
    await model.write(30);
    const { id } = JSON.parse(await run(cluster, 'backup now -o json')) as { id: string };

    for (let kill = 0; kill < 2; kill++) {
      const leader = await cluster.leader();
      await Promise.all([model.write(40), restart(cluster, [leader])]);
      await model.check();
    }

    await run(cluster, `backup restore --backup ${id} --replace --all`);
    await model.check();

    const snapshots = model.count('snapshot');
    for (const viewer of model.viewers) viewer.disconnect();
    const { revision } = await kv.put('other/unseen', {});
    // Recent history cannot be compacted, so the clocks advance.
    await restart(cluster, cluster.processesOf('consensus', 'storage', 'gateway'), () =>
      writeSetting(directory.path, 'clock', 2 * HISTORY_AGE_MS_MIN),
    );
    const isCompacted = async () => (await kv.call('Compact', { revision })).oldest === revision;
    await eventually('history is compacted', isCompacted, WAIT_MS);
    await model.write(30);
    await model.check();
    expect(model.count('snapshot')).toBeGreaterThanOrEqual(snapshots + model.viewers.length);
    for (const kind of ['left', 'delete', 'expire']) expect(model.count(kind)).toBeGreaterThan(0);
  },
);
