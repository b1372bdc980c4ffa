/**
 * The backup schedule: a cron expression in a time zone. It keeps no timer.
 *
 * `30 2 * * *` fires exactly once even on the day of a daylight saving change. If the clocks skip
 * 2:30, it fires after the skipped hour.
 */
import { Cron } from 'croner';
import { BackupError } from './backup-error.ts';
import { checkZone } from './time-zone.ts';

export class Schedule {
  readonly #cron: Cron;

  /** `line` has five fields, or is a shorthand like `@daily`. Throws `BackupError` INVALID_SCHEDULE. */
  constructor(line: string, timeZone: string) {
    checkZone(timeZone);
    this.#cron = cronOf(line, timeZone);
    // Reject impossible dates early: February 30 parses, but no backup would ever be made.
    if (this.#cron.nextRun() === null) throw invalid(line, 'it matches no date');
  }

  /**
   * Returns the first scheduled time after `afterMs`, or undefined if there is none. That can
   * happen only thousands of years from now.
   */
  nextAt(afterMs: number): number | undefined {
    return this.#cron.nextRun(new Date(afterMs))?.getTime();
  }
}

function cronOf(line: string, timezone: string): Cron {
  // Why: croner would read an ISO timestamp as a single date, and `?` as the startup time.
  if (/\dT\d|[?]/.test(line)) throw invalid(line, 'it needs five fields');
  try {
    return new Cron(line, { timezone, mode: '5-part', paused: true });
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw invalid(line, why.replace('CronPattern: ', ''), error);
  }
}

function invalid(line: string, why: string, cause?: unknown): BackupError {
  return new BackupError(
    'INVALID_SCHEDULE',
    `the schedule "${line}" is invalid: ${why}`,
    'Specify minute, hour, day, month and weekday, as in "30 2 * * *": every day at 2:30.',
    cause,
  );
}
