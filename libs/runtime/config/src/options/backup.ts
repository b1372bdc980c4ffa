/** The options of backups and their copies. `inSection` places an option in a section of `kvstore.yaml`. */
import {
  integer,
  name,
  oneOf,
  optionalRow,
  type OptionRow,
  type OptionType,
  path,
  row,
  secretOrNone,
  secretRow,
  fraction,
  text,
  inSection,
} from '@kvstore/options';

export const backupOptions = {
  backupName: {
    ...row('backup_name', name, 'backup-1', 'Name of the backup service; a cluster has one.'),
    ...inSection('backup', 'name'),
  },
  backupNode: {
    ...optionalRow(
      'backup_node',
      name,
      'Node that runs the backup service, as long as it is a member. Use it when nodes with `peers` share one configuration. Unset: any node that has a backup destination, while the others stand by.',
    ),
    ...inSection('backup', 'node'),
  },
  backupSchedule: {
    ...row(
      'backup_schedule',
      text('cron'),
      '0 2 * * *',
      'Cron schedule of backups: minute, hour, day, month and weekday. The first backup is made immediately.',
    ),
    ...inSection('backup', 'schedule'),
  },
  backupTimeZone: {
    ...row(
      'backup_time_zone',
      text('zone'),
      'UTC',
      'Time zone of the backup schedule and of the retention periods, such as Europe/Berlin.',
    ),
    ...inSection('backup', 'time_zone'),
  },
  backupDaily: retentionRow('daily', '7', 'days'),
  backupWeekly: retentionRow('weekly', '4', 'weeks'),
  backupMonthly: retentionRow('monthly', '12', 'months'),
  backupType: {
    ...optionalRow(
      'backup_type',
      oneOf(['folder', 's3', 'none']),
      'Type of the backup destination; unset: `folder` if a folder is set, `s3` if a bucket is set. `none` turns backups off in a data directory that has made them.',
    ),
    ...inSection('backup.storage', 'type'),
  },
  backupFolder: {
    ...optionalRow(
      'backup_folder',
      path,
      'An existing folder for backups, preferably on another disk or machine than the data.',
    ),
    ...inSection('backup.storage', 'folder'),
  },
  backupBucket: {
    ...optionalRow('backup_bucket', text('name'), 'An existing bucket for backups in S3.'),
    ...inSection('backup.storage', 'bucket'),
  },
  backupPrefix: {
    ...optionalRow(
      'backup_prefix',
      text('path'),
      'Path prefix in the backup bucket, such as backups/production; unset: its root.',
    ),
    ...inSection('backup.storage', 'prefix'),
  },
  backupEndpoint: {
    ...optionalRow(
      'backup_endpoint',
      text('url'),
      'Address of an S3-compatible server; unset: AWS_ENDPOINT_URL_S3, else Amazon.',
    ),
    ...inSection('backup.storage', 'endpoint'),
  },
  backupRegion: {
    ...optionalRow(
      'backup_region',
      text('region'),
      'Region of the bucket; unset: AWS_REGION, or that of the AWS profile.',
    ),
    ...inSection('backup.storage', 'region'),
  },
  backupEncryption: {
    ...optionalRow(
      'backup_encryption',
      oneOf(['none', 'AES256']),
      'Whether backups are encrypted before they leave this process; unset: encrypted if a backup key is set.',
    ),
    ...inSection('backup.storage', 'encryption'),
  },
  backupKey: {
    ...secretRow(
      'backup_key',
      'Encryption key of the backups: 32 random bytes in base64, as from `openssl rand -base64 32`. Backups cannot be restored without it, so keep a copy elsewhere.',
    ),
    ...inSection('backup.storage', 'key'),
  },
  backupKeyAlso: {
    ...secretRow(
      'backup_key_also',
      'Previous encryption key, for reading older backups. An empty file means no key.',
    ),
    type: secretOrNone,
    ...inSection('backup.storage', 'key_also'),
  },
  backupCompression: {
    ...row('backup_compression', oneOf(['zstd']), 'zstd', 'Compression algorithm of backups.'),
    ...inSection('backup.storage', 'compression'),
  },
  backupCopyFolder: copyRow(
    'folder',
    path,
    'An existing folder to which backups and the archived log are copied.',
  ),
  backupCopyBucket: copyRow(
    'bucket',
    text('name'),
    'An existing bucket to which backups and the archived log are copied.',
  ),
  backupCopyPrefix: copyRow('prefix', text('path'), 'Path in the copy’s bucket; unset: its root.'),
  backupCopyEndpoint: copyRow(
    'endpoint',
    text('url'),
    'Address of the S3 server for backup copies; unset: AWS_ENDPOINT_URL_S3, else Amazon.',
  ),
  backupCopyRegion: copyRow(
    'region',
    text('region'),
    'Region of the bucket for backup copies; unset: AWS_REGION, or that of the AWS profile.',
  ),
  backupCopyAccessKeyId: copyRow(
    'access_key_id',
    text('id'),
    'Access key id of the bucket for backup copies; unset: the credentials of the environment.',
  ),
  backupCopySecretAccessKey: {
    ...secretRow('backup_copy_secret_access_key', 'Secret access key for backup copies.'),
    ...inSection('backup.copy_to', 'secret_access_key'),
    // No minimum length, because the server chooses this secret.
    type: text('secret'),
  },
  backupCopyDaily: copyRetentionRow('daily'),
  backupCopyWeekly: copyRetentionRow('weekly'),
  backupCopyMonthly: copyRetentionRow('monthly'),
  backupVerify: {
    ...row(
      'backup_verify',
      oneOf(['true', 'false']),
      'true',
      'Whether each backup is restored into a folder below data_dir and compared with the cluster.',
    ),
    ...inSection('backup.verification', 'enabled'),
  },
  backupSampleRate: {
    ...row(
      'backup_sample_rate',
      fraction,
      '0.1',
      'Fraction of the keys that a verification compares with the cluster.',
    ),
    ...inSection('backup.verification', 'sample_rate'),
  },
} as const;

function retentionRow(period: 'daily' | 'weekly' | 'monthly', defaultCount: string, unit: string) {
  return {
    ...row(
      `backup_${period}`,
      integer('integer', 0, 10_000),
      defaultCount,
      `Number of ${unit} whose last backup is kept, not counting ${unit} without a backup. The newest backup is always kept.`,
    ),
    ...inSection('backup.retention', period),
  };
}

/** Declares an option of the second destination, to which backups are copied. */
function copyRow<T>(suffix: string, type: OptionType<T>, doc: string): OptionRow<T> {
  return {
    ...optionalRow(`backup_copy_${suffix}`, type, doc),
    ...inSection('backup.copy_to', suffix),
  };
}

function copyRetentionRow(period: 'daily' | 'weekly' | 'monthly') {
  const doc = `Number of ${period} backups kept at the second destination; unset: the value of backup_${period}.`;
  return {
    ...copyRow(period, integer('integer', 0, 10_000), doc),
    ...inSection('backup.copy_to.retention', period),
  };
}
