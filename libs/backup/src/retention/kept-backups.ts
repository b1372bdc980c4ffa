/**
 * Selects the backups to keep: the last backup of each of the most recent days, weeks and months.
 * One backup may count for all three. Periods without a backup do not count, so an outage does not
 * reduce the number kept.
 *
 * Applying the rule after every backup gives the same result as applying it once at the end.
 */
import { type BackupRecord, newestFirst } from '../repository/backup-record.ts';
import { calendarOf, type Periods } from './calendar.ts';

export interface RetentionRule {
  readonly daily: number;
  readonly weekly: number;
  readonly monthly: number;
  /** The time zone that defines day boundaries, e.g. `Europe/Berlin`. */
  readonly timeZone: string;
  /**
   * The forward jumps of the clock, which make earlier backups look older than they are.
   * `selectByCalendar` ignores this field. `prune` applies the rule twice, with and without a correction
   * for these jumps, and keeps the backups of both results.
   */
  readonly jumps?: readonly ClockJump[];
}

/**
 * A forward jump of log time (the cluster's clock) by `ms`. Backups from before the jump are dated
 * before `atMs`, and the others after it.
 */
export interface ClockJump {
  readonly atMs: number;
  readonly ms: number;
}

export type DatedBackup = Pick<BackupRecord, 'id' | 'position' | 'time'>;

/** Returns the kept backups, newest first. The newest is always kept, whatever the rule says. */
export function selectByCalendar<Backup extends DatedBackup>(
  backups: readonly Backup[],
  { daily, weekly, monthly, timeZone }: RetentionRule,
  timeOf = (backup: Backup): number => Date.parse(backup.time),
): readonly Backup[] {
  const periodsAt = calendarOf(timeZone);
  const limits: readonly (readonly [keyof Periods, number])[] = [
    ['day', daily],
    ['week', weekly],
    ['month', monthly],
  ];
  // The days, weeks and months that already have a kept backup. Backups are visited newest first,
  // so the first one seen in a period is that period's last backup.
  const seen = { day: new Set<string>(), week: new Set<string>(), month: new Set<string>() };
  return backups.toSorted(newestFirst).filter((backup, index) => {
    const periods = periodsAt(timeOf(backup));
    let isKept = index === 0;
    for (const [period, limit] of limits) {
      const coveredPeriods = seen[period];
      if (coveredPeriods.size >= limit || coveredPeriods.has(periods[period])) continue;
      coveredPeriods.add(periods[period]);
      isKept = true;
    }
    return isKept;
  });
}
