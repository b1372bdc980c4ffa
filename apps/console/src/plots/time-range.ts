/** The time range of a plot. Durations are in seconds, and instants are Unix time. */

/**
 * A range as written in the URL. The range ends at `until`, or now if that is empty. It begins at
 * `from`, or one `period` before the end if `from` is empty.
 */
export type TimeRange = Readonly<Record<'period' | 'from' | 'until', string>>;
export type Span = readonly [from: number, until: number];

const DAY = 86_400;
export const PERIODS: ReadonlyMap<string, number> = new Map([
  ['5 minutes', 300],
  ['15 minutes', 900],
  ['hour', 3_600],
  ['6 hours', 21_600],
  ['day', DAY],
  ['week', 7 * DAY],
  ['month', 30 * DAY],
  ['year', 365 * DAY],
]);
export const LAST_HOUR: TimeRange = { period: 'hour', from: '', until: '' };

const STEPS = [1, 5, 10, 30, 60, 300, 900, 1_800, 3_600, 7_200, 21_600];
const BUCKETS_MAX = 400;

/** Returns an error for the user if the range is not valid. */
export function spanOf({ period, from, until }: TimeRange, nowMs = Date.now()): Span | Error {
  const length = PERIODS.get(period);
  if (length === undefined) return new Error(`There is no period "${period}". Choose another.`);
  const invalid = [from, until].find((text) => text !== '' && !isTime(text));
  if (invalid) return new Error(`"${invalid}" is not a valid time. Example: 2026-03-01T14:30:00Z.`);
  const end = (until === '' ? nowMs : Date.parse(until)) / 1_000;
  const start = from === '' ? end - length : Date.parse(from) / 1_000;
  return start < end ? [start, end] : new Error('"From" must be earlier than "Until".');
}

/**
 * Converts a span to the fields of a URL. The times are in UTC, so that a link shows the same range
 * in every time zone. The empty `period` is replaced by the default when the URL is read.
 */
export function rangeOf([from, until]: Span): TimeRange {
  const textOf = (second: number): string => new Date(second * 1_000).toISOString();
  return { period: '', from: textOf(Math.floor(from)), until: textOf(Math.ceil(until)) };
}

/** Returns the shortest round bucket length that gives at most `BUCKETS_MAX` points. */
export function bucketSecondsOf([from, until]: Span): number {
  const least = (until - from) / BUCKETS_MAX;
  return STEPS.find((step) => step >= least) ?? Math.ceil(least / DAY) * DAY;
}

/** Checks the pattern first, because `Date.parse` guesses, and reads "1" as the year 2001. */
function isTime(text: string): boolean {
  return /^\d{4}-\d\d-\d\d/.test(text) && !Number.isNaN(Date.parse(text));
}
