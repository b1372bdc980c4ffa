/** Validates an IANA time zone name from the configuration. */
import { BackupError } from './backup-error.ts';

/** Throws `BackupError` INVALID_SCHEDULE. */
export function checkZone(timeZone: string): void {
  try {
    Intl.DateTimeFormat('en', { timeZone });
  } catch (error) {
    throw new BackupError(
      'INVALID_SCHEDULE',
      `the time zone "${timeZone}" is unknown`,
      'Use an IANA name such as "Europe/Berlin", or "UTC".',
      error,
    );
  }
}
