/**
 * Settings that nobody misses until the worst day: backups, their key and their copy, and the audit
 * log. They are often variables, which a restart easily loses. So a data directory remembers them,
 * and does not start without them until they are turned off.
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { StartError } from '@kvstore/lifecycle';
import type { Config } from './config-table.ts';

type Destination = Pick<Config, 'backupType' | 'backupFolder' | 'backupBucket'>;

/** The backup service writes it once it has begun to write to a destination. */
export const BACKUP_CLAIM_FILE = 'history.json';

const RESTORED_FILE = 'restored';

export function hasBackups({ backupType, backupFolder, backupBucket }: Destination): boolean {
  return backupType !== 'none' && (backupType ?? backupFolder ?? backupBucket) !== undefined;
}

/** `folder` is where a backup service keeps its state. Throws `StartError`. */
export function refuseLostBackups(config: Destination, folder: string): void {
  if (hasBackups(config) || config.backupType === 'none') return;
  if (![BACKUP_CLAIM_FILE, RESTORED_FILE].some((name) => existsSync(join(folder, name)))) return;
  throw new StartError(
    'CONFIGURATION',
    `this store has made backups (${folder}), but no destination is set now`,
    'Set backup_folder or backup_bucket again. To run without backups, set backup_type to none (KVSTORE_BACKUP_TYPE=none).',
  );
}

/** `folder` is where a backup service keeps its state. Throws `StartError`. */
export function refuseLostBackupOptions(config: Config, folder: string): void {
  if (!hasBackups(config)) return;
  remember(join(folder, 'encrypted'), {
    isSet: config.backupKey !== undefined,
    isTurnedOff: config.backupEncryption === 'none',
    loss: 'the backups of this data directory are encrypted, but no backup key is set now',
    remedy: 'Set backup_key_file again. For backups in plain text, set backup_encryption to none.',
  });
  const copied = join(folder, 'copied');
  remember(copied, {
    isSet: (config.backupCopyFolder ?? config.backupCopyBucket) !== undefined,
    isTurnedOff: false,
    loss: 'the backups of this data directory are copied, but backup.copy_to is not set now',
    remedy: `Set backup_copy_folder or backup_copy_bucket again. To end the copies, delete ${copied}.`,
  });
}

/** Makes a restored store require the backups of its source, as if it had made them itself. */
export function inheritBackups(config: Config, folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeFileSync(join(folder, RESTORED_FILE), '');
  refuseLostBackupOptions(config, folder);
}

/** `folder` is that of a node. Throws `StartError`. */
export function refuseLostAudit(config: Config, folder: string): void {
  remember(join(folder, 'audited'), {
    isSet: config.auditDestinations !== undefined,
    isTurnedOff: config.auditEnabled === 'false',
    loss: 'this node has kept an audit log, but audit.destinations is not set now',
    remedy: 'Set it again. To end the audit log, start once with KVSTORE_AUDIT_ENABLED=false.',
  });
}

interface Setting {
  readonly isSet: boolean;
  readonly isTurnedOff: boolean;
  readonly loss: string;
  readonly remedy: string;
}

/** `mark` is an empty file, which exists while the setting is in use. */
function remember(mark: string, { isSet, isTurnedOff, loss, remedy }: Setting): void {
  if (isSet) return writeMark(mark);
  if (!existsSync(mark)) return;
  if (!isTurnedOff) throw new StartError('CONFIGURATION', loss, remedy);
  rmSync(mark);
}

function writeMark(mark: string): void {
  try {
    mkdirSync(dirname(mark), { recursive: true, mode: 0o700 });
    writeFileSync(mark, '');
  } catch {
    // A full disk must not keep the node from starting. The next start tries again.
  }
}
