/** Labels for the day, week and month of a time in a time zone. */
import { checkZone } from '../time-zone.ts';

export interface Periods {
  readonly day: string;
  /** The date of the week's Monday. */
  readonly week: string;
  readonly month: string;
}

const DAY_MS = 86_400_000;

/** Throws `BackupError` INVALID_SCHEDULE if there is no such zone. */
export function calendarOf(timeZone: string): (timeMs: number) => Periods {
  checkZone(timeZone);
  const format = new Intl.DateTimeFormat('en-u-ca-iso8601-nu-latn', {
    timeZone,
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
  });
  return (timeMs) => {
    const parts = new Map(format.formatToParts(timeMs).map(({ type, value }) => [type, value]));
    const month = `${parts.get('year')}-${parts.get('month')}`;
    const day = `${month}-${parts.get('day')}`;
    // Only the date is used from here on, so daylight saving cannot shift it.
    const date = Date.parse(day);
    const sinceMonday = (new Date(date).getUTCDay() + 6) % 7;
    return { day, week: new Date(date - sinceMonday * DAY_MS).toISOString().slice(0, 10), month };
  };
}
