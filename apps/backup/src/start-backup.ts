/**
 * Starts the backup service of a cluster. `serveBackup` does the work, either in a thread of a
 * node, or in a separate process that begins at `startBackup`. The parts are stopped in the reverse
 * order of their start.
 *
 * Invariant: a process serves a single store for its whole life. When that store is replaced, the
 * process restarts, so that no job and no cached state passes from one store to the other.
 */
import { join, resolve } from 'node:path';
import { ClusterChoice, ClusterClient } from '@kvstore/cluster-client';
import {
  tryRequestControl,
  type Bus,
  type ConsensusStatus,
  clusterTagOf,
  decodeAnnouncement,
  type FrameCodec,
  FrameKind,
  type Lanes,
  ANNOUNCEMENT_LISTEN_MS,
} from '@kvstore/contract';
import { StreamArchive } from '@kvstore/event-log';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import { StartError, systemClock, systemTimers } from '@kvstore/lifecycle';
import { claimName, ControlTransport, Self, ServiceApp } from '@kvstore/nest-kit';
import {
  initialNodes,
  joinCluster,
  logPlainTraffic,
  OtherStoreAlarm,
  plainBackupTraffic,
  restartForNewStore,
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
import { monitorStore } from './store-monitor.ts';

export const GROUP = 'g0';
const ROLE = 'backup';
const STATUS_TIMEOUT_MS = 1_000;
const POLL_INTERVAL_MS = 250;

/**
 * The entry point of a separate backup process: joins the cluster, runs `serveBackup`, and restarts
 * if the store is replaced.
 */
export async function startBackup(context: ServiceStart): Promise<void> {
  const { config, log, shutdown } = context;
  const connection = await joinCluster(context, {
    group: GROUP,
    role: ROLE,
    name: config.backupName,
  });
  const { lanes, metrics, subjects } = connection;
  const nodes = initialNodes(config);
  const clusterTag = await serveBackup(context, {
    connection,
    externalBus: lanes.control,
    nodes,
    dataPath: join(resolve(config.dataDir), config.backupName),
    archive: (frames) =>
      new StreamArchive({
        connection: lanes.data.connection,
        cluster: config.cluster,
        group: GROUP,
        frames,
        keyring: context.keyring,
      }),
    onOpened: () => serveMetrics(metrics, config, shutdown),
  });
  const monitor = monitorStore({
    bus: lanes.control,
    frames: connection.frames(Date.now()),
    subjects,
    clock: systemClock,
    clusterTag,
    members: nodes,
    onReplaced: () => restartForNewStore(shutdown),
    onOtherStore: (detail) => OtherStoreAlarm.forRegistry(metrics, log).raise(detail),
  });
  shutdown.add('store monitor', async () => monitor.unsubscribe());
}

interface BackupOptions {
  /** The cluster connection. Its frames name the backup service as their sender. */
  readonly connection: Omit<ClusterConnection, 'lanes'> & { readonly lanes: Lanes };
  /** A bus that reaches only other processes, used to detect a process with the same name. */
  readonly externalBus: Bus;
  /**
   * Opens the fallback source for log entries that the consensus processes no longer keep. Absent
   * if there is no archive.
   */
  readonly archive?: (frames: FrameCodec) => EntryArchive;
  /** The members to contact first. */
  readonly nodes: readonly NodeId[];
  /** If absent, the cluster id is requested from `nodes`. */
  readonly clusterId?: string | undefined;
  /**
   * The tag (a number derived from the cluster id) of the cluster to back up. Set when the service
   * runs next to a storage, whose data determines the cluster. Used only without `clusterId`, to
   * recognize the right answer from `nodes`.
   */
  readonly clusterTag?: number | undefined;
  /** Called once the service accepts requests. Its jobs start when the returned promise resolves. */
  readonly onOpened: (service: OpenedService['service']) => Promise<unknown>;
  readonly dataPath: string;
}

/** Runs the service in its own process, or in a thread of a node. Resolves with the tag of its cluster. Throws `StartError`. */
export async function serveBackup(context: ServiceStart, options: BackupOptions): Promise<number> {
  const { config, log, shutdown } = context;
  const { connection, externalBus, nodes, dataPath } = options;
  const settings = backupSettings(config);
  if (settings === undefined) {
    throw new StartError(
      'CONFIGURATION',
      'no backup destination is configured',
      'Set backup_folder or backup_bucket.',
    );
  }
  logPlainTraffic(log, plainBackupTraffic(config));
  const name = config.backupName;
  const { secret, localTag, lanes, metrics, subjects } = connection;
  // The time serves as the incarnation, because the service has no persistent state in which to
  // count its starts.
  const incarnation = Date.now();
  const frames = connection.frames(incarnation);
  const self = new Self(ROLE, name);
  const [home] = nodes as readonly [NodeId, ...NodeId[]];
  const onFatal = stopOn(log);
  const shared = { clock: systemClock, timers: systemTimers, random: systemRandom(), onFatal };
  const clusterId =
    options.clusterId ?? (await pollClusterId(connection, frames, nodes, options.clusterTag));
  const clusterTag = clusterTagOf(clusterId);
  const client = new ClusterClient(DEFINITION_KINDS, {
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
    diskTag: () => clusterTag,
    tracksLogTime: true,
  });
  const archive = options.archive?.(frames);
  const createService = (): Promise<OpenedService> =>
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
      clusterId,
      lanes,
      keyring: context.keyring,
      dataPath,
    });
  const services = { [ROLE]: { name, frames } };
  const transport = new ControlTransport({ bus: lanes.control, subjects, services, log });
  const app = await ServiceApp.start(BackupModule.register(createService, self), transport, log);
  shutdown.add('control', () => app.close());
  // The Nest module has called `createService`, and provides the result as `BACKUPS`.
  const { service, restores, targetName } = app.get<OpenedService>(BACKUPS);
  observeBackups(metrics, service, client.logClock);
  const codecs = [frames, client.frames];
  monitorFrames({ codecs, metrics, part: ROLE, labels: { group: GROUP }, log, shutdown });
  await options.onOpened(service);
  // Fail if another process has this name. Two processes that start together find each other only
  // if both already answer requests, so the check comes after the app has started.
  await claimName(externalBus, frames, subjects, self);
  client.start();
  shutdown.add('client', async () => client.stop());
  service.start();
  shutdown.add(ROLE, () => service.stop());
  await restores.start();
  shutdown.add('restore', () => restores.stop());
  log.event('info', 'backup serves', { path: targetName, cluster_id: clusterId });
  return clusterTag;
}

/**
 * Polls the members until one reports the cluster id, which is assigned when the cluster is
 * founded.
 *
 * The founders (the initial members) may all have left, so the current members are taken from
 * commit announcements.
 *
 * If the cluster was founded again under the same name, a leftover member of the old cluster may
 * still answer with the old id. `expectedClusterTag`, if given, says which cluster is the right one. Otherwise
 * this function first waits up to `ANNOUNCEMENT_LISTEN_MS` for an announcement, and prefers the
 * cluster whose leader sent that announcement.
 */
async function pollClusterId(
  { lanes, subjects }: Pick<BackupOptions['connection'], 'lanes' | 'subjects'>,
  frames: FrameCodec,
  founders: readonly NodeId[],
  expectedClusterTag: number | undefined,
): Promise<string> {
  const clusterChoice = new ClusterChoice({ diskTag: () => expectedClusterTag }, systemClock);
  const listenDeadlineMs = systemClock.monotonicMs() + ANNOUNCEMENT_LISTEN_MS;
  const isDoneListening = (): boolean =>
    (expectedClusterTag ?? clusterChoice.tag) !== undefined ||
    systemClock.monotonicMs() >= listenDeadlineMs;
  let nodes = founders;
  const announcementSubscription = lanes.control.subscribe(subjects.announcement, ({ payload }) => {
    const announcement = frames.receive(payload, FrameKind.announcement, decodeAnnouncement)?.body;
    if (announcement !== undefined && clusterChoice.receiveAnnouncement(announcement) !== 'foreign')
      nodes = announcement.members;
  });
  try {
    for (let attempt = 0; ; attempt++) {
      const node = nodes[attempt % nodes.length] as NodeId;
      const subject = subjects.control('consensus', node, 'status');
      const status = await tryRequestControl<ConsensusStatus>(
        lanes.control,
        frames,
        subject,
        {},
        STATUS_TIMEOUT_MS,
      );
      const id = status?.clusterId;
      if (id !== undefined && isDoneListening() && clusterChoice.acceptsCluster(clusterTagOf(id)))
        return id;
      await new Promise((done) => setTimeout(done, POLL_INTERVAL_MS));
    }
  } finally {
    announcementSubscription.unsubscribe();
  }
}
