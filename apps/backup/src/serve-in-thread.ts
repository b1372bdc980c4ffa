/**
 * Runs the backup service as a thread of a node. `BackupThread` starts the thread, and gives it
 * access to the node's buses.
 */
import { parentPort, workerData } from 'node:worker_threads';
import type { BackupService } from '@kvstore/backup';
import { PortBus } from '@kvstore/bus';
import { FrameCodec, SenderRole, Subjects } from '@kvstore/contract';
import { MetricRegistry, observeThread } from '@kvstore/metrics';
import { startModules } from '@kvstore/nest-kit';
import {
  limitGarbage,
  type BackupThreadData,
  type FromBackupThread,
  type ThreadAnswer,
  threadStart,
  type ToBackupThread,
  type ToEveryThread,
} from '@kvstore/process';
import { assert, crash } from '@kvstore/std';
import { destinationTrouble } from './backup-report.ts';
import { BackupModule } from './backup.module.ts';
import { BackupRunner, GROUP } from './backup-runner.ts';

/**
 * Starts the service in three steps:
 *   1. This thread posts `opened` once the service accepts requests.
 *   2. The main thread sends `begin`, which lets the service start its jobs.
 *   3. This thread posts `serves`, and the returned promise resolves.
 *
 * The main thread may also send `stop`, or ask for this thread's metrics or for any trouble with
 * the backup destination.
 *
 * Throws `StartError`.
 */
export async function serveInThread(): Promise<void> {
  assert(parentPort !== null, 'the backup service must be started in a worker thread');
  const main = parentPort;
  const post = (message: FromBackupThread | ThreadAnswer): void => main.postMessage(message, []);
  const data = workerData as BackupThreadData;
  const { ports, secret, localTag, nodes, clusterId, clusterTag, dataPath } = data;
  const start = await threadStart(data);
  limitGarbage(start.memory);
  const { cluster, backupName: name } = start.config;
  const metrics = new MetricRegistry();
  observeThread(metrics, { thread: 'backup' });
  // Resolved when the main thread allows the service to start its jobs.
  const beginSignal = Promise.withResolvers<void>();
  let service: BackupService | undefined;
  main.on('message', (message: ToBackupThread | ToEveryThread) => {
    switch (message.kind) {
      case 'begin':
        beginSignal.resolve();
        break;
      case 'stop':
        start.shutdown.run('the node stops', 0).catch(crash);
        break;
      case 'trouble':
        post({
          kind: 'answer',
          id: message.id,
          result: service && destinationTrouble(service.state),
        });
        break;
      default:
        // The only other request asks for this thread's metrics.
        post({ kind: 'answer', id: message.id, result: metrics.families() });
    }
  });
  const frames = (incarnation: number): FrameCodec => {
    const sender = { role: SenderRole.backup, name, incarnation };
    return new FrameCodec({ cluster, group: GROUP, secret, localTag, sender });
  };
  const lanes = { data: new PortBus(ports.data), control: new PortBus(ports.control) };
  const externalBus = new PortBus(ports.outside);
  const subjects = new Subjects(cluster, GROUP);
  const module = await BackupModule.register(start, {
    connection: { secret, localTag, lanes, metrics, subjects, frames },
    nodes,
    clusterId,
    clusterTag,
    dataPath,
  });
  const app = await startModules([module], start.log, { bus: lanes.control, subjects });
  start.shutdown.add('control', () => app.close());
  const backup = app.get(BackupRunner);
  service = backup.opened.service;
  post({ kind: 'opened' });
  await beginSignal.promise;
  await backup.start(externalBus);
  post({ kind: 'serves' });
}
