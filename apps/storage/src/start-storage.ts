/**
 * Starts the storage process of a member: connects to the bus, opens the data directory and the
 * control plane, claims the node's name, and starts the replica. Parts are stopped in reverse
 * order.
 */
import { join } from 'node:path';
import { StreamArchive } from '@kvstore/event-log';
import { claimName, ControlTransport, type Self, ServiceApp } from '@kvstore/nest-kit';
import {
  initialNodes,
  joinCluster,
  nodeIdOf,
  openMember,
  serveMetrics,
  type ServiceStart,
  monitorDisk,
  monitorFrames,
} from '@kvstore/process';
import type { Replica } from '@kvstore/replica';
import { observeStorage } from './storage-metrics.ts';
import { StorageModule } from './storage.module.ts';
import { stopReplica } from './stop-replica.ts';
import { REPLICA, STORAGE_SELF } from './storage-tokens.ts';

const GROUP = 'g0';
const ROLE = 'storage';

export async function startStorage(start: ServiceStart): Promise<void> {
  const { config, memory, log, shutdown } = start;
  const nodes = initialNodes(config);
  const name = nodeIdOf(config);
  const connection = await joinCluster(start, { group: GROUP, role: ROLE, name });
  const { secret, lanes, metrics, subjects } = connection;
  const context = await openMember({
    config,
    group: GROUP,
    folder: name,
    part: ROLE,
    nodes,
    secret: () => Promise.resolve(secret),
    lanes,
    keyring: start.keyring,
    log,
    shutdown,
  });
  const frames = connection.frames(context.incarnation);
  const bus = lanes.control;
  const services = { [ROLE]: { name, frames } };
  const transport = new ControlTransport({ bus, subjects, services, log });
  const archive = new StreamArchive({
    connection: lanes.data.connection,
    cluster: config.cluster,
    group: GROUP,
    frames,
    keyring: start.keyring,
  });
  const module = StorageModule.register(context, { memory, config, metrics, archive }, log);
  const app = await ServiceApp.start(module, transport, log);
  shutdown.add('control', () => app.close());
  const replica = app.get<Replica>(REPLICA);
  observeStorage(metrics, replica, GROUP);
  // For each component that writes to the disk, a function that returns its write error, if any.
  const writers = [() => replica.status().flushError];
  const { dataPath: path, probe } = context;
  monitorDisk({ path, probe, writers, metrics, log, shutdown });
  const codecs = [replica.frames, frames];
  monitorFrames({ codecs, metrics, part: ROLE, labels: { group: GROUP }, log, shutdown });
  await serveMetrics(metrics, config, shutdown);

  // Throws if another storage process already runs under this node's name.
  await claimName(bus, frames, subjects, app.get<Self>(STORAGE_SELF));
  if (context.incarnation === 1) {
    log.event('info', 'the data directory of this storage is new', {
      path: join(context.dataPath, ROLE),
      consequence: 'it copies the data from the cluster, then starts serving',
    });
  }
  replica.start();
  shutdown.add(ROLE, () => stopReplica(replica, log));
  log.event('info', 'storage serves', { node: name });
}
