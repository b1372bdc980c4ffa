/** The backup settings in the configuration. */
import {
  BackupError,
  type Destination,
  destinationOf,
  type RetentionRule,
  Schedule,
} from '@kvstore/backup';
import { type Config, hasEncryption } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';

export interface BackupSettings extends Destination {
  readonly schedule: Schedule;
  readonly retention: RetentionRule;
  /**
   * Fraction of the keys that is compared after each backup. Undefined: backups are not verified.
   */
  readonly sampleRate: number | undefined;
}

/** Undefined: no backup target is configured. Throws `StartError` for conflicting settings. */
export function backupSettings(config: Config): BackupSettings | undefined {
  const { backupTimeZone: timeZone, backupDaily: daily, backupWeekly: weekly } = config;
  try {
    const destination = destinationOf(config, hasEncryption(config));
    if (destination === undefined) return undefined;
    return {
      ...destination,
      schedule: new Schedule(config.backupSchedule, timeZone),
      retention: { daily, weekly, monthly: config.backupMonthly, timeZone },
      sampleRate: config.backupVerify === 'true' ? config.backupSampleRate : undefined,
    };
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    throw new StartError('CONFIGURATION', error.message, error.remedy);
  }
}
