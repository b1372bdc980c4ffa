/**
 * The storage service of a node: a replica of the Raft group g0, its monitors and its control
 * plane. A layout imports this module, and starts it through `StorageService`.
 */
import { join } from 'node:path';
import { type FrameCodec, SenderRole } from '@kvstore/contract';
import type { MetricRegistry } from '@kvstore/metrics';
import { controlServiceOf, type ServiceModule } from '@kvstore/nest-kit';
import { DataEncryption, type NodeContext, type ServiceStart } from '@kvstore/process';
import type { EntryArchive } from '@kvstore/replica';
import type { ApplyProgress } from '@kvstore/std';
import { Module } from '@nestjs/common';
import { observeCapacity } from './capacity/capacity-metrics.ts';
import { StorageSpace } from './capacity/storage-space.ts';
import { UsageMonitor } from './capacity/usage-monitor.ts';
import { type OpenedReplica, openReplica } from './open-replica.ts';
import { StorageController } from './storage.controller.ts';
import { StorageService } from './storage-service.ts';

const OPENED_REPLICA = Symbol('OpenedReplica');

export interface StorageOptions {
  readonly metrics: MetricRegistry;
  /** Opens the fallback source for log entries that no consensus process has any more. */
  readonly openArchive?: (frames: FrameCodec) => EntryArchive;
  /** Set if a watchdog observes this thread. */
  readonly progress?: ApplyProgress;
}

@Module({})
export class StorageModule {
  static register(
    start: ServiceStart,
    context: NodeContext,
    options: StorageOptions,
  ): ServiceModule {
    const { config, log } = start;
    const { metrics, progress } = options;
    const control = controlServiceOf(context, SenderRole.storage);
    const archive = options.openArchive?.(control.frames);
    return {
      module: StorageModule,
      services: { [SenderRole.storage]: control },
      controllers: [StorageController],
      providers: [
        {
          provide: OPENED_REPLICA,
          useFactory: () => openReplica(start, context, archive, progress),
        },
        {
          provide: StorageSpace,
          inject: [OPENED_REPLICA],
          async useFactory(opened: OpenedReplica) {
            const space = new StorageSpace(context, opened);
            await space.gauge.start();
            return space;
          },
        },
        {
          provide: StorageService,
          inject: [OPENED_REPLICA, StorageSpace],
          useFactory: ({ replica }: OpenedReplica, space: StorageSpace) =>
            new StorageService(start, {
              context,
              replica,
              space,
              metrics,
              controlFrames: control.frames,
            }),
        },
        {
          provide: DataEncryption,
          inject: [StorageSpace],
          useFactory({ reseal }: StorageSpace) {
            const encryption = new DataEncryption('storage', context.keyring, reseal, log);
            encryption.registerMetrics(metrics);
            return encryption;
          },
        },
        {
          provide: UsageMonitor,
          inject: [OPENED_REPLICA, StorageSpace],
          async useFactory({ replica }: OpenedReplica, { gauge: space }: StorageSpace) {
            const directory = join(context.dataPath, 'storage');
            const monitor = await UsageMonitor.open({ replica, space, directory, config, log });
            observeCapacity(metrics, () => monitor.capacity());
            return monitor;
          },
        },
      ],
    };
  }
}
