/**
 * The backup service of a cluster, its monitors and its control plane. A layout lists this module,
 * in a process or in a thread of a node, and starts it through `BackupRunner`.
 */
import { ClusterClient } from '@kvstore/cluster-client';
import { clusterTagOf, type FrameCodec, type Lanes } from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import { StartError, systemClock, systemTimers } from '@kvstore/lifecycle';
import type { ServiceModule } from '@kvstore/nest-kit';
import {
  type ClusterConnection,
  logPlainTraffic,
  plainBackupTraffic,
  type ServiceStart,
  stopOn,
  systemRandom,
  version,
} from '@kvstore/process';
import type { EntryArchive } from '@kvstore/replica';
import type { NodeId } from '@kvstore/std';
import { Module } from '@nestjs/common';
import { BackupController } from './backup.controller.ts';
import { BackupRunner, GROUP, ROLE } from './backup-runner.ts';
import { backupSettings } from './backup-settings.ts';
import { openService } from './open-service.ts';
import { pollClusterId } from './poll-cluster-id.ts';

interface BackupOptions {
  /** The cluster connection. Its frames name the backup service as their sender. */
  readonly connection: Omit<ClusterConnection, 'lanes'> & { readonly lanes: Lanes };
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
  readonly dataPath: string;
}

@Module({})
export class BackupModule {
  /** Resolves once the id of the cluster is known. Throws `StartError`. */
  static async register(start: ServiceStart, options: BackupOptions): Promise<ServiceModule> {
    const { config, keyring, log, shutdown } = start;
    const { connection, nodes, dataPath } = options;
    const settings = backupSettings(config);
    if (settings === undefined) {
      throw new StartError(
        'CONFIGURATION',
        'no backup destination is configured',
        'Set backup_folder or backup_bucket.',
      );
    }
    logPlainTraffic(log, plainBackupTraffic(config));
    const { cluster, backupName: name } = config;
    const { secret, localTag, lanes, metrics, subjects } = connection;
    // The time serves as the incarnation, because the service has no persistent state in which to
    // count its starts.
    const incarnation = Date.now();
    const frames = connection.frames(incarnation);
    const clusterId =
      options.clusterId ?? (await pollClusterId(connection, frames, nodes, options.clusterTag));
    const clusterTag = clusterTagOf(clusterId);
    const shared = {
      cluster,
      nodes,
      lanes,
      clock: systemClock,
      timers: systemTimers,
      random: systemRandom(),
      onFatal: stopOn(log),
    };
    const client = new ClusterClient(DEFINITION_KINDS, {
      ...shared,
      gateway: name,
      group: GROUP,
      incarnation,
      secret,
      localTag,
      home: nodes[0] as NodeId,
      diskTag: () => clusterTag,
      levelLimit: config.featureLevelLimit,
      tracksLogTime: true,
    });
    const archive = options.archive?.(frames);
    const parts = { client, clusterId, frames, subjects };
    const context = {
      ...shared,
      ...parts,
      archive,
      version,
      log,
      shutdown,
      keyring,
      dataPath,
      memoryLimit: config.memoryLimit,
    };
    return {
      module: BackupModule,
      services: { [ROLE]: { name, frames } },
      controllers: [BackupController],
      providers: [
        {
          provide: BackupRunner,
          useFactory: async () =>
            new BackupRunner(start, await openService(settings, context), { ...parts, metrics }),
        },
      ],
    };
  }
}
