/** Time zones by their IANA names, as the operator writes them. */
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
