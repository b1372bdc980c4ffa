/** The backup service of a cluster, and its control plane. */
import { type DynamicModule, Module } from '@nestjs/common';
import type { Self } from '@kvstore/nest-kit';
import { BackupController } from './backup.controller.ts';
import { BACKUP_SELF, BACKUPS } from './backup-tokens.ts';
import type { OpenedService } from './open-service.ts';

@Module({})
export class BackupModule {
  static register(
    openService: () => OpenedService | Promise<OpenedService>,
    self: Self,
  ): DynamicModule {
    return {
      module: BackupModule,
      controllers: [BackupController],
      providers: [
        { provide: BACKUPS, useFactory: openService },
        { provide: BACKUP_SELF, useValue: self },
      ],
      exports: [BACKUPS, BACKUP_SELF],
    };
  }
}
