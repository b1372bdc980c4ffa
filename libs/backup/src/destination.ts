/** Builds the backup targets and their keys from the options `backup.storage.*` and `backup.copy_to.*`. */
import { resolve } from 'node:path';
import { BackupError } from './backup-error.ts';
import { BACKUP_KEY_BYTES, BackupKey } from './objects/backup-key.ts';
import type { TargetSettings } from './target/open-target.ts';

export interface Destination {
  readonly target: TargetSettings;
  /** The first key encrypts. If the list is empty, nothing is encrypted. */
  readonly keys: readonly BackupKey[];
}

type Option =
  | 'Type'
  | 'Folder'
  | 'Bucket'
  | 'Prefix'
  | 'Endpoint'
  | 'Region'
  | 'Encryption'
  | 'Key'
  | 'KeyAlso';
type DestinationOptions = Readonly<Record<`backup${Option}`, string | undefined>>;

/**
 * Returns undefined if no destination is configured. `isEncrypted` says whether the store to back
 * up is encrypted. Throws `BackupError` INVALID_SETTINGS.
 */
export function destinationOf(
  config: DestinationOptions,
  isEncrypted: boolean,
): Destination | undefined {
  const target = targetOf(config);
  return target && { target, keys: keysOf(config, isEncrypted) };
}

type CopyOption =
  'Folder' | 'Bucket' | 'Prefix' | 'Endpoint' | 'Region' | 'AccessKeyId' | 'SecretAccessKey';

/** Returns undefined if backups are not copied. Throws `BackupError` INVALID_SETTINGS. */
export function copyTargetOf(
  config: Readonly<Record<`backupCopy${CopyOption}`, string | undefined>>,
): TargetSettings | undefined {
  const { backupCopyFolder: folder, backupCopyBucket: bucket, backupCopyPrefix: prefix } = config;
  const { backupCopyEndpoint: endpoint, backupCopyRegion: region } = config;
  const { backupCopyAccessKeyId: accessKeyId, backupCopySecretAccessKey: secretAccessKey } = config;
  if (folder !== undefined && bucket !== undefined) {
    throw configError('backup.copy_to has both a folder and a bucket', 'Remove one of the two.');
  }
  if (bucket === undefined) {
    if ((prefix ?? endpoint ?? region ?? accessKeyId ?? secretAccessKey) !== undefined) {
      throw configError(
        'backup.copy_to has S3 options but no bucket',
        'Set backup_copy_bucket, or remove them.',
      );
    }
    return folder === undefined ? undefined : { folder: resolve(folder) };
  }
  if ((accessKeyId === undefined) !== (secretAccessKey === undefined)) {
    throw configError(
      'backup.copy_to has only one of access_key_id and secret_access_key_file',
      'Set both, or omit both to use credentials from the environment.',
    );
  }
  return {
    bucket,
    ...(prefix !== undefined && { prefix }),
    ...(endpoint !== undefined && { endpoint }),
    ...(region !== undefined && { region }),
    ...(accessKeyId && secretAccessKey && { credentials: { accessKeyId, secretAccessKey } }),
  };
}

function targetOf(config: DestinationOptions): TargetSettings | undefined {
  const { backupFolder: folder, backupBucket: bucket } = config;
  const type = config.backupType ?? (folder !== undefined ? 'folder' : bucket && 's3');
  if (folder !== undefined && bucket !== undefined && config.backupType === undefined) {
    throw configError(
      'backup_folder and backup_bucket are both set',
      'Set backup_type, or remove one of them.',
    );
  }
  if (type === undefined || type === 'none') return undefined;
  if (type === 'folder') {
    if (folder !== undefined) return { folder: resolve(folder) };
    throw configError('backup_type is folder, but no folder is set', 'Set backup_folder.');
  }
  if (bucket === undefined) {
    throw configError('backup_type is s3, but no bucket is set', 'Set backup_bucket.');
  }
  const { backupPrefix: prefix, backupEndpoint: endpoint, backupRegion: region } = config;
  return {
    bucket,
    ...(prefix !== undefined && { prefix }),
    ...(endpoint !== undefined && { endpoint }),
    ...(region !== undefined && { region }),
  };
}

function keysOf(config: DestinationOptions, isEncrypted: boolean): readonly BackupKey[] {
  const { backupEncryption, backupKey, backupKeyAlso } = config;
  if (backupKey === undefined) {
    if (backupKeyAlso)
      throw configError('backup_key_also is set without backup_key', 'Set backup_key.');
    if (backupEncryption !== 'AES256' && !isEncrypted) return [];
    throw configError(
      backupEncryption === 'AES256'
        ? 'backup encryption is enabled, but there is no key'
        : 'the data is encrypted, and without backup_key its backups would be plain text',
      'Generate a key with `(umask 077; openssl rand -base64 32 > backup.key)`, keep it out of git, and set KVSTORE_BACKUP_KEY_FILE=backup.key.',
    );
  }
  if (backupEncryption === 'none') {
    throw configError('backup_encryption is none, but a key is set', 'Remove one of the two.');
  }
  const additionalKeys = backupKeyAlso ? [keyOf('backup_key_also', backupKeyAlso)] : [];
  return [keyOf('backup_key', backupKey), ...additionalKeys];
}

function keyOf(option: string, text: string): BackupKey {
  const bytes = Buffer.from(text.trim(), 'base64');
  if (bytes.length === BACKUP_KEY_BYTES) return new BackupKey(bytes);
  throw configError(
    `${option} has ${bytes.length} bytes, but must have ${BACKUP_KEY_BYTES} in base64`,
    'Generate a key with `openssl rand -base64 32`.',
  );
}

function configError(message: string, remedy: string): BackupError {
  return new BackupError('INVALID_SETTINGS', message, remedy);
}
