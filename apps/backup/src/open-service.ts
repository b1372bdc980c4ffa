/**
 * Assembles a backup service from its target (the backup destination), its feed (which follows the
 * cluster's announcements and pulls log entries) and its jobs. The restore service is assembled
 * here too, and shares the target and the jobs.
 */
import { hostname } from 'node:os';
import { join } from 'node:path';
import {
  BackupMaker,
  type BackupNotice,
  BackupService,
  type BackupTarget,
  clusterRegistry,
  ClusterFeed,
  Jobs,
  MonitoredTarget,
  openTarget,
  type RegistryClient,
  RestoreService,
  type RestoreServiceOptions,
  RETENTION_CLOCK_MS,
  RetentionClock,
  type TargetSettings,
  unusableTarget,
} from '@kvstore/backup';
import { type ClusterClient, type GetRequest, reportWork } from '@kvstore/cluster-client';
import { BACKUP_CLAIM_FILE } from '@kvstore/config';
import {
  clusterTagOf,
  type FrameCodec,
  isFailure,
  type Lanes,
  type Subjects,
} from '@kvstore/contract';
import type { Keyring } from '@kvstore/encryption';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import type { Shutdown } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import type { EntryArchive } from '@kvstore/replica';
import { type Clock, type NodeId, type Random, roughDuration, type Timers } from '@kvstore/std';
import type { BackupSettings } from './backup-settings.ts';
import { backupRoom, folderRoom } from './backup-room.ts';
import { restoreWork } from './backup-work.ts';
import { logBackupNotice } from './backup-logging.ts';
import { TrialRestores } from './trial-restores.ts';

export interface ServiceContext {
  readonly cluster: string;
  readonly clusterId: string;
  readonly version: string;
  readonly lanes: Lanes;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly nodes: readonly NodeId[];
  /** The fallback source for log entries that the consensus processes no longer keep. */
  readonly archive: EntryArchive | undefined;
  /** Reads cluster data to verify backups, and writes restored data. */
  readonly client: RestoreServiceOptions['client'] &
    RegistryClient &
    Pick<ClusterClient, 'admin' | 'logClock' | 'memberNames'>;
  /**
   * Holds the cluster's master key, which is needed only to make a backup. A restore only checks
   * whether there is one.
   */
  readonly keyring?: Keyring | undefined;
  /** This process's data directory. Scratch stores are created below it. */
  readonly dataPath: string;
  /** The option `memory_limit`, from which scratch stores are sized. */
  readonly memoryLimit?: number | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly log: KvLogger;
  readonly shutdown: Shutdown;
  readonly onFatal: (error: unknown) => void;
}

export interface OpenedService {
  readonly service: BackupService;
  readonly restores: RestoreService;
  /** The name of the backup destination, for messages. */
  readonly targetName: string;
  /** A number derived from `clusterId`, which identifies the cluster that is backed up. */
  readonly clusterTag: number;
}

/**
 * Timeout of status requests, and of the probe read. An unresponsive member delays a backup by this
 * long.
 */
const STATUS_TIMEOUT_MS = 2_000;
/** A read of an arbitrary key ("."). Only its success matters, not the value. */
const PROBE_READ: GetRequest = {
  namespace: 'default',
  key: Uint8Array.of(0x2e),
  consistency: { kind: 'linearizable' },
  minRevision: undefined,
  atRevision: undefined,
};

/**
 * Opens the service, and registers its cleanup with `shutdown`. If the target cannot be opened, the
 * service still starts, and each job fails.
 */
export async function openService(
  settings: BackupSettings,
  context: ServiceContext,
): Promise<OpenedService> {
  const { lanes, frames, subjects, nodes, clock, timers, clusterId, version, log } = context;
  const target = await openMonitoredTarget(settings.target, 'mount.json', context);
  const copyDestination = settings.copy && {
    target: await openMonitoredTarget(settings.copy.target, 'copy-mount.json', context),
    retention: settings.copy.retention,
  };
  const clusterTag = clusterTagOf(clusterId);
  const feed = new ClusterFeed({ lanes, frames, subjects, clock, nodes, clusterTag });
  context.shutdown.add('backup feed', async () => feed.close());
  const latestAnnouncement = (): ClusterFeed['announcement'] => feed.announcement;
  const { pulls, storages } = feed;
  // Backups are scheduled and dated by the cluster's log time, not by this machine's `clock`.
  const { admin, logClock } = context.client;
  const feedOptions = { pulls, latestAnnouncement, clock: logClock, timers };
  const { sampleRate, schedule, retention } = settings;
  const jobs = new Jobs(logClock);
  const room = backupRoom(admin, context.dataPath);
  const trials = new TrialRestores(context, room);
  const jobOptions = {
    jobs,
    onNotice: (notice: BackupNotice) => logBackupNotice(log, notice),
    onFatal: context.onFatal,
  };
  const service: BackupService = new BackupService({
    ...feedOptions,
    ...jobOptions,
    target,
    clusterId,
    keys: settings.keys,
    archive: context.archive,
    registry: clusterRegistry(context.client, clusterId),
    savedClaimPath: join(context.dataPath, BACKUP_CLAIM_FILE),
    location: `${hostname()}:${context.dataPath}`,
    fetchConfirmedCommitIndex: () => fetchConfirmedCommitIndex(context.client),
    maker: new BackupMaker({
      ...feedOptions,
      bus: lanes.data,
      frames,
      subjects,
      storages,
      clusterTag,
      version,
      // Unlike `fetchConfirmedCommitIndex`, this needs no leader: it is the highest index that any
      // member reports.
      fetchCommitIndex: async () => {
        // The backup gets its timestamp right after this call, so the clock is synchronized here
        // too.
        const [nodes] = await Promise.all([
          context.client.admin.status(STATUS_TIMEOUT_MS),
          logClock.sync(),
        ]);
        return Math.max(0, ...nodes.map(({ consensus }) => consensus?.commitIndex ?? 0));
      },
      cluster: { id: clusterId, name: context.cluster },
      keyring: context.keyring,
      roomBytes:
        'folder' in settings.target ? folderRoom(admin, settings.target.folder) : undefined,
      isHalfRestored: async () => (await restores.unfinished()).length > 0,
      readProtection: () => restores.protection(),
    }),
    schedule,
    retention,
    // The retention clock calls the service to list backups. The service is still being constructed
    // here, so it is passed through a function.
    retentionClock: startRetentionClock(context, () => service),
    copy: copyDestination,
    verify:
      sampleRate === undefined
        ? undefined
        : (backup, repository) => trials.verify(backup, repository, sampleRate),
  });
  const restores: RestoreService = new RestoreService({
    features: APPLY_FEATURES,
    memoryLimit: context.memoryLimit,
    ...jobOptions,
    target,
    clusterId,
    clock,
    logClock,
    timers,
    client: context.client,
    ownHistoryId: () => service.ownHistoryId(),
    wasTakenOver: () => service.wasTakenOver(),
    archiveError: () => service.state.archiveError,
    keys: settings.keys,
    isEncrypted: context.keyring !== undefined,
    folder: join(context.dataPath, 'restore'),
    room,
  });
  await restores.load();
  const reports = reportWork(
    timers,
    () => [...restoreWork(restores.state), ...trials.work],
    (work) => void admin.sendWorkReport({ reporter: 'backup', work }).catch(context.onFatal),
  );
  context.shutdown.add('work reports', async () => reports.cancel());
  return { service, restores, targetName: target.name, clusterTag };
}

/**
 * Opens a backup destination. If that is a folder, its mount is recorded in `mountFile` in the data
 * directory. This lets the service notice an unmounted file system, instead of writing backups into
 * the empty mount point.
 */
async function openMonitoredTarget(
  settings: TargetSettings,
  mountFile: string,
  { dataPath, clusterId, shutdown, clock }: ServiceContext,
): Promise<BackupTarget> {
  const mount = { stateFilePath: join(dataPath, mountFile), clusterId };
  const target = await openTarget(settings, mount).catch((error: unknown) =>
    unusableTarget(settings, error),
  );
  shutdown.add('backup target', () => target.close());
  return new MonitoredTarget(target, clock);
}

/**
 * Starts the clock that measures the age of backups. That clock ignores forward jumps of the time,
 * so that they do not expire backups early.
 */
function startRetentionClock(
  { client, dataPath, timers, log, shutdown, onFatal }: ServiceContext,
  service: () => BackupService,
): RetentionClock {
  const clock = new RetentionClock({
    clock: client.logClock,
    stateFilePath: join(dataPath, 'clock.json'),
    isSingleNode: () => client.memberNames.length === 1,
    backups: async () => (await service().list()).backups,
    onJump: (ms) =>
      log.event('info', `${roughDuration(ms)} do not count toward the age of backups`, {
        cause: 'the clock jumped ahead, or the only node was down',
      }),
  });
  const timer = timers.every(RETENTION_CLOCK_MS, () => void clock.read().catch(onFatal));
  shutdown.add('retention clock', async () => timer.cancel());
  return clock;
}

/**
 * Returns the cluster's commit index, or undefined if no leader can confirm it. The probe read
 * comes first: its success proves that the leader is current, and has committed all entries from
 * before its term.
 */
async function fetchConfirmedCommitIndex(
  client: ServiceContext['client'],
): Promise<number | undefined> {
  const probeResult = await client.get(PROBE_READ, STATUS_TIMEOUT_MS);
  if (isFailure(probeResult)) return undefined;
  const consensusStatuses = (await client.admin.status(STATUS_TIMEOUT_MS)).flatMap(
    ({ consensus }) => consensus ?? [],
  );
  if (!consensusStatuses.some(({ role }) => role === 'leader')) return undefined;
  return Math.max(...consensusStatuses.map(({ commitIndex }) => commitIndex));
}
