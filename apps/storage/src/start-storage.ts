/**
 * Starts the storage process of a member: connects to the bus, opens the data directory and the
 * control plane, claims the node's name, and starts the replica. Parts are stopped in reverse
 * order.
 */
import { join } from 'node:path';
import { StreamArchive } from '@kvstore/event-log';
import { startModules } from '@kvstore/nest-kit';
import {
  initialNodes,
  joinCluster,
  nodeIdOf,
  openMember,
  serveMetrics,
  type ServiceStart,
} from '@kvstore/process';
import { StorageModule } from './storage.module.ts';
import { StorageService } from './storage-service.ts';

const GROUP = 'g0';
const ROLE = 'storage';

export async function startStorage(start: ServiceStart): Promise<void> {
  const { config, keyring, log, shutdown } = start;
  const nodes = initialNodes(config);
  const name = nodeIdOf(config);
  const connection = await joinCluster(start, { group: GROUP, role: ROLE, name });
  const { secret, lanes, metrics, subjects } = connection;
  const context = await openMember(start, {
    group: GROUP,
    folder: name,
    part: ROLE,
    nodes,
    secret: () => Promise.resolve(secret),
    lanes,
  });
  const module = StorageModule.register(start, context, {
    metrics,
    openArchive: (frames) =>
      new StreamArchive({
        connection: lanes.data.connection,
        cluster: config.cluster,
        group: GROUP,
        frames,
        keyring,
      }),
  });
  const bus = lanes.control;
  const app = await startModules([module], log, { bus, subjects });
  shutdown.add('control', () => app.close());
  const storage = app.get(StorageService);
  storage.monitor();
  await serveMetrics(metrics, config, shutdown);
  await storage.claimName(bus);
  if (context.incarnation === 1) {
    log.event('info', 'the data directory of this storage is new', {
      path: join(context.dataPath, ROLE),
      consequence: 'it copies the data from the cluster, then starts serving',
    });
  }
  storage.start();
  log.event('info', 'storage serves', { node: name });
}
