/** The backup settings in the configuration. */
import { resolve } from 'node:path';
import { BACKUP_KEY_BYTES, BackupKey, Schedule, BackupError } from '@kvstore/backup';
import type { RetentionRule, TargetSettings } from '@kvstore/backup';
import { type Config, hasEncryption } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';

export interface BackupSettings {
  readonly target: TargetSettings;
  /** The first one encrypts. None: nothing is encrypted. */
  readonly keys: readonly BackupKey[];
  readonly schedule: Schedule;
  readonly retention: RetentionRule;
  /**
   * Fraction of the keys that is compared after each backup. Undefined: backups are not verified.
   */
  readonly sampleRate: number | undefined;
}

/** Undefined: no backup target is configured. Throws `StartError` for conflicting settings. */
export function backupSettings(config: Config): BackupSettings | undefined {
  const target = targetOf(config);
  if (target === undefined) return undefined;
  const { backupTimeZone: timeZone, backupDaily: daily, backupWeekly: weekly } = config;
  return {
    target,
    keys: keysOf(config),
    schedule: scheduleOf(config),
    retention: { daily, weekly, monthly: config.backupMonthly, timeZone },
    sampleRate: config.backupVerify === 'true' ? config.backupSampleRate : undefined,
  };
}

function targetOf(config: Config): TargetSettings | undefined {
  const { backupFolder: folder, backupBucket: bucket } = config;
  const type = config.backupType ?? (folder !== undefined ? 'folder' : bucket && 's3');
  if (folder !== undefined && bucket !== undefined && config.backupType === undefined) {
    throw configError(
      'backup_folder and backup_bucket are both set',
      'Set backup_type, or one of them.',
    );
  }
  if (type === undefined) return undefined;
  if (type === 'folder') {
    if (folder !== undefined) return { folder: resolve(folder) };
    throw configError('backup_type is folder, and no folder is named', 'Set backup_folder.');
  }
  if (bucket === undefined) {
    throw configError('backup_type is s3, and no bucket is named', 'Set backup_bucket.');
  }
  const { backupPrefix: prefix, backupEndpoint: endpoint, backupRegion: region } = config;
  return {
    bucket,
    ...(prefix !== undefined && { prefix }),
    ...(endpoint !== undefined && { endpoint }),
    ...(region !== undefined && { region }),
  };
}

function keysOf(config: Config): readonly BackupKey[] {
  const { backupEncryption, backupKey, backupKeyAlso } = config;
  if (backupKey === undefined) {
    if (backupKeyAlso)
      throw configError('backup_key_also is set without backup_key', 'Set backup_key.');
    if (backupEncryption !== 'AES256' && !hasEncryption(config)) return [];
    throw configError(
      backupEncryption === 'AES256'
        ? 'backups are to be encrypted, and there is no key'
        : 'the data is encrypted, and without backup_key its backups would be plain text',
      'Make one with `openssl rand -base64 32 > backup.key`, and set KVSTORE_BACKUP_KEY_FILE=backup.key.',
    );
  }
  if (backupEncryption === 'none') {
    throw configError('backup_encryption is none, and there is a key', 'Remove one of the two.');
  }
  const also = backupKeyAlso ? [keyOf('backup_key_also', backupKeyAlso)] : [];
  return [keyOf('backup_key', backupKey), ...also];
}

function keyOf(option: string, text: string): BackupKey {
  const bytes = Buffer.from(text.trim(), 'base64');
  if (bytes.length === BACKUP_KEY_BYTES) return new BackupKey(bytes);
  throw configError(
    `${option} has ${bytes.length} bytes, and needs ${BACKUP_KEY_BYTES} in base64`,
    'Make one with `openssl rand -base64 32`.',
  );
}

function scheduleOf({ backupSchedule, backupTimeZone }: Config): Schedule {
  try {
    return new Schedule(backupSchedule, backupTimeZone);
  } catch (error) {
    if (error instanceof BackupError) throw configError(error.message, error.remedy);
    throw error;
  }
}

function configError(message: string, remedy: string): StartError {
  return new StartError('CONFIGURATION', message, remedy);
}
