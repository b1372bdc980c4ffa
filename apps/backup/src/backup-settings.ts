/** The backup settings in the configuration. */
import {
  BackupError,
  copyTargetOf,
  type Destination,
  destinationOf,
  type RetentionRule,
  Schedule,
  type TargetSettings,
} from '@kvstore/backup';
import { type Config, hasEncryption } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';

export interface BackupSettings extends Destination {
  readonly schedule: Schedule;
  readonly retention: RetentionRule;
  /** The destination and retention of backup copies, or undefined if backups are not copied. */
  readonly copy: { readonly target: TargetSettings; readonly retention: RetentionRule } | undefined;
  /** Fraction of the keys that is compared after each backup. Undefined if backups are not verified. */
  readonly sampleRate: number | undefined;
}

/** Returns undefined if no backup target is configured. Throws `StartError` for conflicting settings. */
export function backupSettings(config: Config): BackupSettings | undefined {
  const { backupTimeZone: timeZone, backupDaily: daily, backupWeekly: weekly } = config;
  try {
    const destination = destinationOf(config, hasEncryption(config));
    if (destination === undefined) return undefined;
    const copyTarget = copyTargetOf(config);
    const copyRetention = {
      daily: config.backupCopyDaily ?? daily,
      weekly: config.backupCopyWeekly ?? weekly,
      monthly: config.backupCopyMonthly ?? config.backupMonthly,
      timeZone,
    };
    return {
      ...destination,
      copy: copyTarget && { target: copyTarget, retention: copyRetention },
      schedule: new Schedule(config.backupSchedule, timeZone),
      retention: { daily, weekly, monthly: config.backupMonthly, timeZone },
      sampleRate: config.backupVerify === 'true' ? config.backupSampleRate : undefined,
    };
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    throw new StartError('CONFIGURATION', error.message, error.remedy);
  }
}
