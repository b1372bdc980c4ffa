/** Starts the backup service of a cluster. Parts are stopped in the reverse order. */
import { join, resolve } from 'node:path';
import { ClusterClient } from '@kvstore/cluster-client';
import {
  askControl,
  type Bus,
  type ConsensusStatus,
  clusterTagOf,
  decodeMark,
  type FrameCodec,
  FrameKind,
  type Lanes,
} from '@kvstore/contract';
import { StreamArchive } from '@kvstore/event-log';
import { StartError, systemClock, systemTimers } from '@kvstore/lifecycle';
import { claimName, ControlTransport, Self, ServiceApp } from '@kvstore/nest-kit';
import {
  initialNodes,
  joinCluster,
  logPlainTraffic,
  plainToBackups,
  serveMetrics,
  type ClusterConnection,
  type ServiceStart,
  stopOn,
  systemRandom,
  version,
  monitorFrames,
} from '@kvstore/process';
import type { EntryArchive } from '@kvstore/replica';
import type { NodeId } from '@kvstore/std';
import { observeBackups } from './backup-metrics.ts';
import { backupSettings } from './backup-settings.ts';
import { BackupModule } from './backup.module.ts';
import { BACKUPS } from './backup-tokens.ts';
import { openService, type OpenedService } from './open-service.ts';

export const GROUP = 'g0';
const ROLE = 'backup';
const ASK_MS = 1_000;
const PAUSE_MS = 250;

export async function startBackup(start: ServiceStart): Promise<void> {
  const { config, shutdown } = start;
  const connection = await joinCluster(start, {
    group: GROUP,
    role: ROLE,
    name: config.backupName,
  });
  const { lanes, metrics } = connection;
  await serveBackup(start, {
    connection,
    outside: lanes.control,
    nodes: initialNodes(config),
    dataPath: join(resolve(config.dataDir), config.backupName),
    archive: (frames) =>
      new StreamArchive({
        connection: lanes.data.connection,
        cluster: config.cluster,
        group: GROUP,
        frames,
        keyring: start.keyring,
      }),
    opened: () => serveMetrics(metrics, config, shutdown),
  });
}

interface BackupOptions {
  /** Its frames are those of the backup service. */
  readonly connection: Omit<ClusterConnection, 'lanes'> & { readonly lanes: Lanes };
  /** Reaches only other processes, to detect one with the same name. */
  readonly outside: Bus;
  /** Read if no consensus process has an entry any more. Absent: there is no archive. */
  readonly archive?: (frames: FrameCodec) => EntryArchive;
  /** The members that it asks first. */
  readonly nodes: readonly NodeId[];
  /** Absent: they are asked for it. */
  readonly clusterId?: string | undefined;
  /** Set beside a storage: only the cluster of its data is backed up. */
  readonly clusterTag?: number | undefined;
  /** Called when it takes requests. Its work begins when this resolves. */
  readonly opened: () => Promise<unknown>;
  readonly dataPath: string;
}

/** Runs the service in its own process, or in a thread of a node. Throws `StartError`. */
export async function serveBackup(start: ServiceStart, options: BackupOptions): Promise<void> {
  const { config, log, shutdown } = start;
  const { connection, outside, nodes, dataPath } = options;
  const settings = backupSettings(config);
  if (settings === undefined) {
    throw new StartError(
      'CONFIGURATION',
      'no backup destination is configured',
      'Set backup_folder or backup_bucket.',
    );
  }
  logPlainTraffic(log, plainToBackups(config));
  const name = config.backupName;
  const { secret, localTag, lanes, metrics, subjects } = connection;
  // Why the time: it stores nothing of its own, so it cannot count its starts.
  const incarnation = Date.now();
  const frames = connection.frames(incarnation);
  const self = new Self(ROLE, name);
  const [home] = nodes as readonly [NodeId, ...NodeId[]];
  const onFatal = stopOn(log);
  const shared = { clock: systemClock, timers: systemTimers, random: systemRandom(), onFatal };
  const client = new ClusterClient({
    ...shared,
    gateway: name,
    cluster: config.cluster,
    group: GROUP,
    incarnation,
    secret,
    localTag,
    nodes,
    home,
    lanes,
    diskTag: () => options.clusterTag,
  });
  const archive = options.archive?.(frames);
  const open = async (): Promise<OpenedService> =>
    openService(settings, {
      ...shared,
      frames,
      subjects,
      nodes,
      archive,
      client,
      version,
      log,
      shutdown,
      cluster: config.cluster,
      clusterId:
        options.clusterId ?? (await clusterIdFrom(connection, frames, nodes, options.clusterTag)),
      lanes,
      keyring: start.keyring,
      dataPath,
    });
  const services = { [ROLE]: { name, frames } };
  const transport = new ControlTransport({ bus: lanes.control, subjects, services, log });
  const app = await ServiceApp.start(BackupModule.register(open, self), transport, log);
  shutdown.add('control', () => app.close());
  const { service, restores, target } = app.get<OpenedService>(BACKUPS);
  observeBackups(metrics, service);
  const codecs = [frames, client.frames];
  monitorFrames({ codecs, metrics, part: ROLE, labels: { group: GROUP }, log, shutdown });
  await options.opened();
  await claimName(outside, frames, subjects, self);
  client.start();
  shutdown.add('client', async () => client.stop());
  service.start();
  shutdown.add(ROLE, () => service.stop());
  await restores.start();
  shutdown.add('restore', () => restores.stop());
  log.event('info', 'backup serves', { path: target });
}

/** Asks the members until one knows it: a cluster has its id when it is founded. Marks name them, as all founders may be gone. */
async function clusterIdFrom(
  { lanes, subjects }: Pick<BackupOptions['connection'], 'lanes' | 'subjects'>,
  frames: FrameCodec,
  founders: readonly NodeId[],
  ownTag: number | undefined,
): Promise<string> {
  const isOurs = (tag: number): boolean => tag === (ownTag ?? tag);
  let nodes = founders;
  const marks = lanes.control.subscribe(subjects.mark, ({ payload }) => {
    const mark = frames.receive(payload, FrameKind.mark, decodeMark)?.body;
    if (mark !== undefined && isOurs(mark.clusterTag)) nodes = mark.members;
  });
  try {
    for (let at = 0; ; at++) {
      const node = nodes[at % nodes.length] as NodeId;
      const subject = subjects.control('consensus', node, 'status');
      const status = await askControl<ConsensusStatus>(lanes.control, frames, subject, {}, ASK_MS);
      const id = status?.clusterId;
      if (id !== undefined && isOurs(clusterTagOf(id))) return id;
      await new Promise((done) => setTimeout(done, PAUSE_MS));
    }
  } finally {
    marks.unsubscribe();
  }
}
