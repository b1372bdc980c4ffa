/**
 * The archived log of a real cluster does not grow with what is written, and storages that were away, or lost
 * their disk, come back whole although its older streams are gone.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { directoryForAllTests } from '../support/test-directory.ts';
import { Overwriting } from '../support/workloads/overwriting.ts';

const MB = 1024 ** 2;
/**
 * The archive has two streams. Each is larger than a consensus log file (16 MB) and the log that is
 * kept for lagging readers.
 */
const EVENT_LOG_BYTES = 48 * MB;

const directory = directoryForAllTests();
let cluster: Cluster;
let key: Overwriting;

beforeAll(async () => {
  cluster = await Cluster.start({
    dataDir: directory.path,
    args: ['--no-restart'],
    env: {
      KVSTORE_MEMTABLE_SIZE: '1MB',
      KVSTORE_LOG_RESERVE: '1MB',
      KVSTORE_LOG_LAG_LIMIT: '4MB',
      KVSTORE_EVENT_LOG_SIZE: `${EVENT_LOG_BYTES / MB}MB`,
    },
  });
  key = new Overwriting(cluster);
});

const snapshots = (name: string): Promise<number> =>
  cluster.metric(name, 'kvstore_storage_snapshots_received_total', 'outcome="installed"');

test('a storage that was away while the epoch changed continues from the former stream into the next', async () => {
  const target = cluster.names('storage').at(-1) as string;
  await key.withoutLoss(async () => {
    const epoch = await key.untilArchived();
    const { index } = await cluster.untilEqual();
    await cluster.kill(target);
    await key.writeUntil(epoch + 1);
    await eventually('no log reaches back to what it needs', async () => {
      const names = cluster.names('consensus');
      const firsts = names.map((name) => cluster.metric(name, 'kvstore_raft_log_first_index'));
      return (await Promise.all(firsts)).every((first) => first > index + 1);
    });
    await cluster.startAgain(target);
    await key.expectWhole();
  });
  expect(await snapshots(target)).toBe(0);
  expect(await cluster.metric(target, 'kvstore_storage_archive_reads_total')).toBeGreaterThan(0);
});

test('the archive keeps no more than event_log_size', async () => {
  await key.withoutLoss(async () => key.writeUntil((await key.untilArchived()) + 2));
  expect(key.bytes).toBeGreaterThan(1.3 * EVENT_LOG_BYTES);
  await eventually('the older streams are gone', () => key.archiveBytes() <= EVENT_LOG_BYTES);
  expect(key.archiveBytes()).toBeGreaterThan(EVENT_LOG_BYTES / 3);
});

test('a storage that lost its disk is filled by the others', async () => {
  const target = cluster.names('storage').at(-1) as string;
  await cluster.kill(target);
  const { node } = cluster.member(target);
  rmSync(join(directory.path, node as string, 'storage/g0'), { recursive: true });
  await cluster.startAgain(target);
  await key.expectWhole();
  expect(await snapshots(target)).toBe(1);
  cluster.expectAllRun();
  cluster.expectNothingForbidden();
});
