/**
 * Formats times in ISO 8601, as UTC with milliseconds. The output equals that of `toISOString`, but
 * takes a fifth of the time while the day stays the same.
 */
const DAY_MS = 86_400_000;
const TWO_DIGITS = Array.from({ length: 100 }, (_, number) => String(number).padStart(2, '0'));

let lastDay = NaN;
/** The cached date, including the trailing `T`. */
let lastDate = '';

export function isoTime(timeMs: number): string {
  const day = Math.floor(timeMs / DAY_MS);
  if (day !== lastDay) {
    lastDate = new Date(day * DAY_MS).toISOString().slice(0, -'00:00:00.000Z'.length);
    lastDay = day;
  }
  const msOfDay = timeMs - day * DAY_MS;
  const seconds = Math.floor(msOfDay / 1_000);
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  const millis = msOfDay - seconds * 1_000;
  const fraction = millis < 100 ? `0${TWO_DIGITS[millis]}` : millis;
  return `${lastDate}${TWO_DIGITS[hours]}:${TWO_DIGITS[minutes - hours * 60]}:${TWO_DIGITS[seconds - minutes * 60]}.${fraction}Z`;
}
