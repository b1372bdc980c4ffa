/** Writes integers and times as JSON into reserved bytes. Each function returns the end offset. */
import { literal, LITERAL_SLACK_BYTES, putLiteral } from '../literal.ts';
import { isoTime } from './iso-time.ts';

export const INT_BYTES_MAX = String(Number.MIN_SAFE_INTEGER).length;
/** Includes slack, because `putLiteral` writes whole words and may run past the end of the text. */
export const TIME_BYTES_MAX = '"+000000-00-00T00:00:00.000Z"'.length + LITERAL_SLACK_BYTES;

const INT32_MAX = 0x7fff_ffff;
const DAY_MS = 86_400_000;
/** From then on, years have more than four digits. */
const YEAR_10000_MS = Date.UTC(10_000, 0);
const ZERO = 0x30;
const TIME_TEMPLATE = literal('"0000-00-00T00:00:00.000Z"');
/** Where each part begins in `TIME_TEMPLATE`. The year 2024 is the century 20 and the year 24. */
const CENTURY_AT = 1;
const YEAR_AT = 3;
const MONTH_AT = 6;
const DAY_AT = 9;
const HOUR_AT = 12;
const MINUTE_AT = 15;
const SECOND_AT = 18;
const MS_AT = 21;
/** The two ASCII digits of each number below 100, with the first digit in the low byte. */
const PAIRS = Uint16Array.from(
  { length: 100 },
  (_, n) => (ZERO + Math.floor(n / 10)) | ((ZERO + (n % 10)) << 8),
);

/** Writes a safe integer (within 2^53-1 of 0). */
export function putInt(view: DataView, at: number, value: number): number {
  if (value < 0 || value > INT32_MAX) return putAscii(view, at, String(value));
  // Count the digits first, and then write them from the right, two at a time.
  let end = at + 1;
  for (let bound = 10; bound <= value; bound *= 10) end++;
  let rest = value | 0;
  for (let pairAt = end - 2; rest >= 100; pairAt -= 2) {
    putTwoDigits(view, pairAt, rest % 100);
    rest = (rest / 100) | 0;
  }
  if (rest >= 10) putTwoDigits(view, at, rest);
  else view.setUint8(at, ZERO + rest);
  return end;
}

/** Writes milliseconds since 1970 as an ISO 8601 string. */
export function putTime(view: DataView, at: number, timeMs: number): number {
  if (timeMs < 0 || timeMs >= YEAR_10000_MS) return putAscii(view, at, `"${isoTime(timeMs)}"`);
  // Write the template, and then overwrite its zeros.
  const end = putLiteral(view, at, TIME_TEMPLATE);
  const day = (timeMs / DAY_MS) | 0;
  const msOfDay = (timeMs - day * DAY_MS) | 0;
  // Each of these four counts from midnight: at 02:05, `minutes` is 125.
  const seconds = (msOfDay / 1_000) | 0;
  const minutes = (seconds / 60) | 0;
  const hours = (minutes / 60) | 0;
  const tenths = (msOfDay / 100) | 0;
  // One byte for each part, from the highest: century, year, month, day.
  const date = packedDateOf(day);
  putTwoDigits(view, at + CENTURY_AT, date >> 24);
  putTwoDigits(view, at + YEAR_AT, (date >> 16) & 0xff);
  putTwoDigits(view, at + MONTH_AT, (date >> 8) & 0xff);
  putTwoDigits(view, at + DAY_AT, date & 0xff);
  putTwoDigits(view, at + HOUR_AT, hours);
  putTwoDigits(view, at + MINUTE_AT, minutes - 60 * hours);
  putTwoDigits(view, at + SECOND_AT, seconds - 60 * minutes);
  // The three digits of the milliseconds are written as one digit (tenths of a second) and a pair.
  view.setUint8(at + MS_AT, ZERO + tenths - 10 * seconds);
  putTwoDigits(view, at + MS_AT + 1, msOfDay - 100 * tenths);
  return end;
}

function putTwoDigits(view: DataView, at: number, value: number): void {
  view.setUint16(at, PAIRS[value] as number, true);
}

function putAscii(view: DataView, at: number, text: string): number {
  for (let i = 0; i < text.length; i++) view.setUint8(at + i, text.charCodeAt(i));
  return at + text.length;
}

/** The size of the date cache, which is indexed by the low bits of the day number. */
const DATE_CACHE_SIZE = 1_024;
const cachedDays = new Int32Array(DATE_CACHE_SIZE).fill(-1);
const cachedDates = new Int32Array(DATE_CACHE_SIZE);

/** Converts a day since 1970 to a date of four bytes: 2024-03-09 is 20, 24, 3, 9. */
function packedDateOf(day: number): number {
  const slot = day & (DATE_CACHE_SIZE - 1);
  if (cachedDays[slot] !== day) {
    cachedDays[slot] = day;
    cachedDates[slot] = computeDate(day);
  }
  return cachedDates[slot] as number;
}

function computeDate(day: number): number {
  const date = new Date(day * DAY_MS);
  const year = date.getUTCFullYear();
  const century = Math.floor(year / 100);
  return (
    (century << 24) | ((year % 100) << 16) | ((date.getUTCMonth() + 1) << 8) | date.getUTCDate()
  );
}
