/** The parts of the backup service, for a process that has other services, too. */
export { backupSettings } from './backup-settings.ts';
export type { BackupSettings } from './backup-settings.ts';
export { observeBackups } from './backup-metrics.ts';
export { BackupModule } from './backup.module.ts';
export { serveBackup } from './start-backup.ts';
export { openService } from './open-service.ts';
export type { OpenedService } from './open-service.ts';
