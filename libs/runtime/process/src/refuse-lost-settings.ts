import { join } from 'node:path';
import {
  type Config,
  refuseLostAudit,
  refuseLostBackupOptions,
  refuseLostBackups,
} from '@kvstore/config';
import { BACKUP_STATE_FOLDER } from './backup-thread.ts';

/** Throws `StartError` if the node in `dataPath` has lost the settings of its backups or its audit log. */
export function refuseLostSettings(config: Config, dataPath: string): void {
  refuseLostBackups(config, join(dataPath, BACKUP_STATE_FOLDER));
  refuseLostBackupOptions(config, join(dataPath, BACKUP_STATE_FOLDER));
  refuseLostAudit(config, dataPath);
}
