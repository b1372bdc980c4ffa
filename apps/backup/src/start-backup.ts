/**
 * Starts the backup service in a process of its own. Parts are stopped in reverse order.
 *
 * Invariant: a process serves a single store for its whole life. When that store is replaced, the
 * process restarts, so that no job and no cached state passes from one store to the other.
 */
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { keepDataOutOfGit, refuseLostBackupOptions } from '@kvstore/config';
import { StreamArchive } from '@kvstore/event-log';
import { systemClock } from '@kvstore/lifecycle';
import { startModules } from '@kvstore/nest-kit';
import {
  initialNodes,
  joinCluster,
  OtherStoreAlarm,
  restartForNewStore,
  serveMetrics,
  type ServiceStart,
} from '@kvstore/process';
import { BackupModule } from './backup.module.ts';
import { BackupRunner, GROUP, ROLE } from './backup-runner.ts';
import { monitorStore } from './store-monitor.ts';

export async function startBackup(context: ServiceStart): Promise<void> {
  const { config, log, shutdown } = context;
  const dataPath = join(resolve(config.dataDir), config.backupName);
  refuseLostBackupOptions(config, dataPath);
  const connection = await joinCluster(context, {
    group: GROUP,
    role: ROLE,
    name: config.backupName,
  });
  const { lanes, metrics, subjects } = connection;
  const nodes = initialNodes(config);
  // Backups work without this folder, and a restore reports if it is unusable.
  await mkdir(dataPath, { recursive: true, mode: 0o700 }).catch(() => undefined);
  keepDataOutOfGit(config.dataDir, config.backupName);
  const module = await BackupModule.register(context, {
    connection,
    nodes,
    dataPath,
    archive: (frames) =>
      new StreamArchive({
        connection: lanes.data.connection,
        cluster: config.cluster,
        group: GROUP,
        frames,
        keyring: context.keyring,
      }),
  });
  const app = await startModules([module], log, { bus: lanes.control, subjects });
  shutdown.add('control', () => app.close());
  const backup = app.get(BackupRunner);
  await serveMetrics(metrics, config, shutdown);
  await backup.start(lanes.control);
  const monitor = monitorStore({
    bus: lanes.control,
    frames: connection.frames(Date.now()),
    subjects,
    clock: systemClock,
    clusterTag: backup.opened.clusterTag,
    members: nodes,
    onReplaced: () => restartForNewStore(shutdown),
    onOtherStore: (detail) => OtherStoreAlarm.forRegistry(metrics, log).raise(detail),
  });
  shutdown.add('store monitor', async () => monitor.unsubscribe());
}
