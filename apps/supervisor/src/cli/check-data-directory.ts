/**
 * Refuses a data directory that does not fit the settings, before any process starts. Each process
 * would refuse it, too, and be restarted forever.
 */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import {
  type Config,
  refuseLostAudit,
  refuseLostBackupOptions,
  refuseLostBackups,
  refuseStoreBeside,
} from '@kvstore/config';

/** Where the backup service keeps its state, in the layouts `services` and `nodes`. */
const BACKUP_FOLDERS = ['backup-1', 'node-*/backup'];

/** Throws `StartError`. */
export function checkDataDirectory(config: Config): void {
  refuseStoreBeside(config.dataDir, '');
  for (const folder of globSync(BACKUP_FOLDERS, { cwd: config.dataDir })) {
    refuseLostBackups(config, join(config.dataDir, folder));
    refuseLostBackupOptions(config, join(config.dataDir, folder));
  }
  refuseLostAudit(config, join(config.dataDir, 'cluster'));
}
