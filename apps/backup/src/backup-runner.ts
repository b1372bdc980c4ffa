/**
 * The life cycle of a backup service, which is the same in every layout. The service is monitored
 * and accepts requests from the beginning. Its jobs run after `start`.
 */
import type { ClusterClient } from '@kvstore/cluster-client';
import { type Bus, type FrameCodec, SenderRole, type Subjects } from '@kvstore/contract';
import type { MetricRegistry } from '@kvstore/metrics';
import { claimName, Self } from '@kvstore/nest-kit';
import { monitorFrames, type ServiceStart } from '@kvstore/process';
import { observeBackups } from './backup-metrics.ts';
import type { OpenedService } from './open-service.ts';

export const GROUP = 'g0';
export const ROLE = SenderRole.backup;

interface BackupParts {
  readonly client: ClusterClient;
  readonly clusterId: string;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly metrics: MetricRegistry;
}

export class BackupRunner {
  readonly opened: OpenedService;
  readonly self: Self;
  readonly #start: ServiceStart;
  readonly #parts: BackupParts;

  constructor(start: ServiceStart, opened: OpenedService, parts: BackupParts) {
    const { config, log, shutdown } = start;
    const { client, frames, metrics } = parts;
    this.opened = opened;
    this.self = new Self(ROLE, config.backupName);
    this.#start = start;
    this.#parts = parts;
    observeBackups(metrics, opened.service, client.logClock);
    const codecs = [frames, client.frames];
    monitorFrames({ codecs, metrics, part: ROLE, labels: { group: GROUP }, log, shutdown });
  }

  /**
   * Throws `StartError` if another backup service runs under this name. `externalBus` reaches only
   * other processes.
   */
  async start(externalBus: Bus): Promise<void> {
    const { log, shutdown } = this.#start;
    const { client, clusterId, frames, subjects } = this.#parts;
    const { service, restores, targetName } = this.opened;
    await claimName(externalBus, frames, subjects, this.self);
    client.start();
    shutdown.add('client', async () => client.stop());
    service.start();
    shutdown.add(ROLE, () => service.stop());
    await restores.start();
    shutdown.add('restore', () => restores.stop());
    log.event('info', 'backup serves', { path: targetName, cluster_id: clusterId });
  }
}
