/**
 * Whether a process makes backups. Their settings are often variables, which a restart easily
 * loses, so a data directory that has made backups does not start without them.
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { StartError } from '@kvstore/lifecycle';
import type { Config } from './config-table.ts';

type Destination = Pick<Config, 'backupType' | 'backupFolder' | 'backupBucket'>;

/** The backup service writes it once it has begun to write to a destination. */
export const BACKUP_CLAIM_FILE = 'history.json';
const ENCRYPTED_MARK = 'encrypted';

export function hasBackups({ backupType, backupFolder, backupBucket }: Destination): boolean {
  return backupType !== 'none' && (backupType ?? backupFolder ?? backupBucket) !== undefined;
}

/** `folder` is where a backup service keeps its state. Throws `StartError`. */
export function refuseLostBackups(config: Destination, folder: string): void {
  if (hasBackups(config) || config.backupType === 'none') return;
  if (!existsSync(join(folder, BACKUP_CLAIM_FILE))) return;
  throw new StartError(
    'CONFIGURATION',
    `this data directory has made backups (${folder}), but no destination is set now`,
    'Set backup_folder or backup_bucket again. To run without backups, set backup_type to none (KVSTORE_BACKUP_TYPE=none).',
  );
}

/** Records in `folder` that backups have a key, and throws `StartError` if they have lost it. */
export function refuseLostBackupKey(config: Config, folder: string): void {
  if (!hasBackups(config)) return;
  const mark = join(folder, ENCRYPTED_MARK);
  if (config.backupKey !== undefined) return writeMark(folder, mark);
  if (!existsSync(mark)) return;
  if (config.backupEncryption === 'none') return rmSync(mark);
  throw new StartError(
    'CONFIGURATION',
    'the backups of this data directory are encrypted, but no backup key is set now',
    'Set backup_key_file again. For backups in plain text, set backup_encryption to none.',
  );
}

function writeMark(folder: string, mark: string): void {
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(mark, '');
  } catch {
    // A full disk must not keep the node from starting. The next start tries again.
  }
}
