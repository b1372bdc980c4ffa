/**
 * Normalizes the timestamp formats of email, HTTP, logs and programming languages to a date, a time
 * of day and an offset.
 */

/** Matches times without month, day or zone names, which is the common case. */
const ONLY_DIGITS = /^[\d\s:.+TZ-]*$/;
/** `20261227T120000Z`, the basic format of ISO 8601, with its zone. */
const ISO_BASIC = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d(?:[.,]\d+)?)?(?=[Z+-])/;
const WEEKDAY = /^(?:mon|tues?|wed(?:nes)?|thu(?:rs)?|fri|sat(?:ur)?|sun)(?:day)?(?:,\s*|\s+|$)/i;
/** `Dec 27 12:00:00 UTC 2026`, as `date`, git and Java print it after the weekday. */
const YEAR_LAST = /^([a-z]{3}) +(\d\d?) (\d\d:\d\d:\d\d(?: [AP]M)?(?: \S+)?) (\d{4})\b/i;
/** `[27/Dec/2026:12:00:00 +0100]`, as in a web server's access log. */
const ACCESS_LOG = /^\[?(\d\d)\/([a-z]{3})\/(\d{4}):([\d:]{8} [+-]\d{4})\]?$/i;
/** The name of a zone adds nothing to an offset: `+0100 (CET)`, `+0100 CET`, `+01:00[Europe/Berlin]`. */
const NAME_AFTER_OFFSET =
  /(:\d\d(?:\.\d{1,9})? ?(?:GMT)?[+-]\d\d:?\d\d)(?: \([^()]{1,60}\)| [A-Z]{3,5}|\[[\w/+-]{1,60}\])$/;
/** `Sun, 27 Dec 2026 12:00:00 EST`: an email or HTTP date that ends in the name of a zone. */
const RFC_2822_WITH_NAME = /^([A-Z][a-z]{2}, +\d\d? [A-Z][a-z]{2} \d{4} [\d:]{5,8}) ([A-Z]{2,3})$/;
/** RFC 2822, section 4.3. In other formats these names are ambiguous. */
const RFC_2822_ZONES: Readonly<Record<string, string>> = {
  UT: '+0000',
  EDT: '-0400',
  EST: '-0500',
  CDT: '-0500',
  CST: '-0600',
  MDT: '-0600',
  MST: '-0700',
  PDT: '-0700',
  PST: '-0800',
};

/** Rewrites the formats above to the form `27 Dec 2026 12:00:00 +0100`. A numeric date stays numeric. */
export function normalizeTimestamp(time: string): string {
  const [basic, year, month, day, hour, minute, second = '00'] = ISO_BASIC.exec(time) ?? [];
  if (basic !== undefined)
    return `${year}-${month}-${day}T${hour}:${minute}:${second}${time.slice(basic.length)}`;
  if (ONLY_DIGITS.test(time)) return time;
  return time
    .replace(
      RFC_2822_WITH_NAME,
      (_, start: string, zone: string) => `${start} ${RFC_2822_ZONES[zone] ?? zone}`,
    )
    .replace(WEEKDAY, '')
    .replace(YEAR_LAST, '$2 $1 $4 $3')
    .replace(ACCESS_LOG, '$1 $2 $3 $4')
    .replace(NAME_AFTER_OFFSET, '$1');
}

export function isWeekday(cell: string): boolean {
  return WEEKDAY.exec(cell)?.[0] === cell;
}
