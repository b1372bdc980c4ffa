/**
 * The text of a time, in requests, the command and imported files: ISO 8601, Unix time, and what
 * `date`, git, email and logs print.
 *
 * Invariant: a text with two meanings is not read. `Date.parse` guesses the zone, the order of day
 * and month, and that February 30 is in March.
 */
import { normalizeTimestamp } from './time-spellings.ts';

export const TIME_FORMS = '2026-12-23T02:00:00Z, or the output of date -R or date +%s';

export type DateOrder = 'dmy' | 'mdy';

export type DateTimeReading =
  | {
      readonly kind: 'time';
      /** What the clock shows, in milliseconds since 1970 as if it were UTC. */
      readonly localMs: number;
      /** Undefined for a local time. */
      readonly offsetMs: number | undefined;
      /** Whether digits below a millisecond were dropped. */
      readonly isTruncated: boolean;
    }
  | { readonly kind: 'unknown-format' | 'unknown-order' | 'no-colon' | 'no-such-time' }
  | { readonly kind: 'no-such-day' | 'no-such-offset'; readonly part: string };

const MONTHS =
  'january february march april may june july august september october november december'.split(
    ' ',
  );
const DATES = [
  // 2026-12-27
  /^(?<year>\d{4})[-/.](?<month>\d\d?)[-/.](?<day>\d\d?)/,
  // 01/02/2026. Only this form is ambiguous, and only it captures `separator`.
  /^(?<day>\d\d?)(?<separator>[-/.])(?<month>\d\d?)\k<separator>(?<year>\d{4})/,
  // 27 Dec 2026
  /^(?<day>\d\d?)[ -](?<month>[a-z]{3,9})[ -](?<year>\d{4})/i,
  // December 27, 2026
  /^(?<month>[a-z]{3,9}) (?<day>\d\d?),? (?<year>\d{4})/i,
];
/**
 * Matches the time of day after a date. Captures the hour, minute, second, fraction, the A or P of
 * AM or PM, and the remaining text, which should be an offset.
 */
const TIME_OF_DAY =
  /^(?:T|,?\s+)(\d\d?)(?::(\d\d)(?::(\d\d)(?:[.,](\d+))?)?)?(?:\s?([AP])\.?M\.?)?\s?(.*)$/i;
const OFFSET = /^(?:Z|UTC|GMT|(?:UTC|GMT)?[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)$/i;
/**
 * Seconds or milliseconds from 2001 to 2033, and any seconds after an `@`. Another number may be a
 * date, such as 2026122713. Git prints the author's offset after it, which changes nothing.
 */
const UNIX_SECONDS = /^(?:@(\d{1,11})|(1\d{9}))(?:\.(\d+))?(?: [+-]\d{4})?$/;
const UNIX_MS = /^1\d{12}$/;

/** Returns milliseconds since 1970, or undefined unless the text names one instant. */
export function parseTime(given: string): number | undefined {
  const text = given.trim();
  if (UNIX_MS.test(text)) return Number(text);
  const [, marked, seconds = marked, fraction = ''] = UNIX_SECONDS.exec(text) ?? [];
  if (seconds !== undefined) return Number(seconds) * 1_000 + millisecondsOf(fraction);
  const read = readDateTime(normalizeTimestamp(text));
  return read.kind === 'time' && read.offsetMs !== undefined
    ? read.localMs - read.offsetMs
    : undefined;
}

export function isDate(text: string): boolean {
  return DATES.some((pattern) => pattern.test(text));
}

/**
 * Reads a date with an optional time of day and offset, in a form of `normalizeTimestamp`.
 * `dateOrder` is asked about a date such as 01/02/2026. With dots, the day is first by default.
 */
export function readDateTime(
  text: string,
  dateOrder?: () => DateOrder | undefined,
): DateTimeReading {
  const date = DATES.find((pattern) => pattern.test(text))?.exec(text);
  const timeOfDay = date && TIME_OF_DAY.exec(text.slice(date[0].length) || 'T00:00');
  if (!timeOfDay) return { kind: 'unknown-format' };
  const [, hour = '', minute, second = '00', fraction = '', meridiem, offset = ''] = timeOfDay;
  if (minute === undefined && meridiem === undefined) return { kind: 'no-colon' };
  const day = isoDayOf(date.groups ?? {}, dateOrder);
  if (day === undefined) return { kind: 'unknown-order' };
  // oxlint-disable-next-line no-restricted-globals -- a calendar: the clock is not read
  if (new Date(`${day}T00:00Z`).getUTCDate() !== Number(day.slice(-2)))
    return { kind: 'no-such-day', part: day };
  const clock = `${padded(to24Hour(Number(hour), meridiem))}:${minute ?? '00'}:${second}`;
  // oxlint-disable-next-line no-restricted-globals -- as above
  const localMs = Date.parse(`${day}T${clock}Z`) + millisecondsOf(fraction);
  if (Number.isNaN(localMs)) return { kind: 'no-such-time' };
  if (offset !== '' && !OFFSET.test(offset)) return { kind: 'no-such-offset', part: offset };
  return {
    kind: 'time',
    localMs,
    offsetMs: offset === '' ? undefined : offsetMsOf(offset),
    isTruncated: Number(fraction.slice(3)) > 0,
  };
}

/** Returns the date as YYYY-MM-DD. `groups` are those of a pattern in `DATES`. */
function isoDayOf(
  { year = '', month = '', day = '', separator }: Readonly<Record<string, string>>,
  dateOrder?: () => DateOrder | undefined,
): string | undefined {
  const order = separator === undefined ? 'dmy' : dateOrder?.();
  // The pattern captures the first number as `day`, but in this order that number is the month.
  if (order === 'mdy') return `${year}-${padded(day)}-${padded(month)}`;
  if (order === undefined && separator !== '.') return undefined;
  return `${year}-${padded(monthNumber(month))}-${padded(day)}`;
}

/** Converts `12`, `Dec` or `December` to 12. An unknown name gives 0, which fails to parse. */
function monthNumber(month: string): number {
  return Number(month) || MONTHS.findIndex((name) => name.startsWith(month.toLowerCase())) + 1;
}

/** `meridiem` is the A of AM, or the P of PM. Returns NaN for an hour such as 13 PM. */
function to24Hour(hour: number, meridiem: string | undefined): number {
  if (meridiem === undefined) return hour;
  if (hour > 12) return NaN;
  return (hour % 12) + (meridiem.toUpperCase() === 'P' ? 12 : 0);
}

/** Parses an offset such as `+01`, `-0330` or `+05:45`. Returns 0 for `Z` and `UTC`. */
function offsetMsOf(text: string): number {
  const [hours = 0, minutes = 0] = text.match(/\d\d/g)?.map(Number) ?? [];
  return (text.includes('-') ? -60_000 : 60_000) * (60 * hours + minutes);
}

/** `fraction` has the digits of a second after the point. */
function millisecondsOf(fraction: string): number {
  return Number(fraction.slice(0, 3).padEnd(3, '0'));
}

function padded(number: number | string): string {
  return String(number).padStart(2, '0');
}
