/**
 * Parses times in common formats. A plain number needs `--time-unit`, unless its digits show the
 * unit. A local time needs `--time-zone`. A date such as 01/02/2026 needs `--date-order`,
 * but with dots (01.02.2026) the day is first by default.
 */
import { UsageError } from '@kvstore/config';
import { Limits } from '@kvstore/contract';
import { parseTime } from '@kvstore/options';
import { quoted } from '../quoted.ts';
import { normalizeTimestamp } from './time-spellings.ts';
import { offsetMs, type TimeZone } from './time-zone.ts';

/** `date` reads a number as YYYYMMDD, and `excel` as the day count of a spreadsheet. */
export const TIME_UNITS = ['s', 'ms', 'us', 'ns', 'date', 'excel'] as const;
export const DATE_ORDERS = ['dmy', 'mdy'] as const;
export const OCCURRENCES = ['first', 'second'] as const;

/**
 * The Unix times, in milliseconds, that a text may mean. There are two if a local time occurs twice
 * because the clocks were set back.
 */
export type Instants = readonly [earlier: number, later?: number | undefined];

export interface TimeOptions {
  readonly unit?: (typeof TIME_UNITS)[number] | undefined;
  readonly zone?: TimeZone | undefined;
  readonly dateOrder?: (typeof DATE_ORDERS)[number] | undefined;
  readonly repeatedHour?: (typeof OCCURRENCES)[number] | undefined;
}

/** The power of ten that converts each unit to milliseconds. */
const DECIMAL_SHIFT_TO_MS = { s: 3, ms: 0, us: -3, ns: -6 };
/** The serial number of 1970-01-01 in spreadsheets. */
const EXCEL_EPOCH_DAYS = 25_569;
const DAY_MS = 86_400_000;
const MONTHS =
  'january february march april may june july august september october november december'.split(
    ' ',
  );

const NUMBER = /^(\d+)(?:[.,](\d+))?$/;
/** YYYYMMDD, optionally followed by hh, hhmm or hhmmss. */
const COMPACT_DATE = /^((?:19|20)\d\d)(0[1-9]|1[0-2])([0-3]\d)(?:(\d\d)(\d\d)?(\d\d)?)?$/;
const COMPACT_DATE_AND_TIME = /^(\d{4})(\d\d)(\d\d)[ T](.+)$/;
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
/** A date such as 27/12/26. */
const SHORT_YEAR = /^\d\d?([-/. ])(?:\d\d?|[a-z]{3,9})\1\d\d(?!\d)/i;
/** A number such as 1.79E+12. */
const EXPONENT = /^\d(?:[.,]\d+)?e\+?\d+$/i;
/** A Unix time in milliseconds has this many digits for dates from 2001 to 2286. */
const MILLISECOND_DIGITS = 13;
/** Fails the range check of `readInstants`, which then words the error. */
const INVALID_TIME: Instants = [NaN];
const FORMAT_HINT =
  'write milliseconds since 1970, above 0, or a time such as 2026-12-27T12:00:00Z';

export function isDate(text: string): boolean {
  return DATES.some((pattern) => pattern.test(text));
}

/** An invalid time. The message tells the user how to fix it. */
class InvalidTimeError extends Error {}

export class TimeReader {
  /**
   * The doubt about the first number without a unit that does not look like milliseconds.
   */
  unitDoubt: string | undefined;
  /** Whether digits below a millisecond were dropped. */
  hasTruncated = false;
  readonly #options: TimeOptions;
  readonly #usedOptions = new Set<keyof TimeOptions>();

  constructor(options: TimeOptions) {
    this.#options = options;
  }

  /** Milliseconds since 1970. `inputLabel` names the text in messages. Throws `UsageError`. */
  read(text: string, inputLabel: string): number {
    return this.chooseInstant(this.readInstants(text, inputLabel), text, inputLabel);
  }

  /** Decides between two instants by `--repeated-hour`. Throws `UsageError` without it. */
  chooseInstant([earlier, later]: Instants, text: string, inputLabel: string): number {
    if (later === undefined) return earlier;
    const occurrence = this.#useOption('repeatedHour');
    if (occurrence !== undefined) return occurrence === 'first' ? earlier : later;
    throw new UsageError(
      `${inputLabel} is ${quoted(text)}: the clocks of that zone repeat this time, so add --repeated-hour first for ${isoOf(earlier)}, or --repeated-hour second for ${isoOf(later)}`,
    );
  }

  /** Like `read`, but leaves the choice between two instants to the caller. */
  readInstants(text: string, inputLabel: string): Instants {
    try {
      const [, wholePart, fraction = ''] = NUMBER.exec(text) ?? [];
      const instants =
        wholePart === undefined
          ? this.#parseDateTime(this.#withSeparators(normalizeTimestamp(text.trim())))
          : this.#parseNumber(wholePart, fraction, inputLabel);
      if (instants[0] > 0 && instants[0] < Limits.seriesTimeEndMs) return instants;
      throw new InvalidTimeError(
        wholePart === undefined
          ? 'a series holds only times after 1970-01-01T00:00Z and before the year 10000'
          : `${FORMAT_HINT}, or name its unit with --time-unit${likelyUnitSuffix(wholePart)}`,
      );
    } catch (error) {
      throw error instanceof InvalidTimeError
        ? new UsageError(`${inputLabel} is ${quoted(text)}: ${error.message}`)
        : error;
    }
  }

  /** A warning about an option that had no effect on any time. */
  get unusedOptionWarning(): string | undefined {
    const isUnused = (name: keyof TimeOptions): boolean =>
      this.#options[name] !== undefined && !this.#usedOptions.has(name);
    if (isUnused('unit')) return '--time-unit has no effect: no time is a number';
    if (isUnused('zone')) return '--time-zone has no effect: the input has no local times';
    return isUnused('dateOrder') ? '--date-order has no effect: no date needs it' : undefined;
  }

  /** Returns an option, and records for `unusedOptionWarning` that a time needed it. */
  #useOption<Name extends keyof TimeOptions>(name: Name): TimeOptions[Name] {
    this.#usedOptions.add(name);
    return this.#options[name];
  }

  /** Expands a compact date that is followed by a time of day, as in `20261227 1300`. */
  #withSeparators(text: string): string {
    const [, year, month, day, timeOfDay] = COMPACT_DATE_AND_TIME.exec(text) ?? [];
    if (timeOfDay === undefined) return text;
    if (this.#useOption('unit') !== 'date')
      throw new InvalidTimeError('if it begins with YYYYMMDD, add --time-unit date');
    const isCompact = /^(?:\d{4}|\d{6})$/.test(timeOfDay);
    const withColons = isCompact ? timeOfDay.replaceAll(/\d\d(?!$)/g, '$&:') : timeOfDay;
    return `${year}-${month}-${day} ${withColons}`;
  }

  #parseNumber(wholePart: string, fraction: string, inputLabel: string): Instants {
    const unit = this.#useOption('unit') ?? evidentUnit(wholePart);
    if (unit === undefined) {
      this.unitDoubt ??= unitDoubt(wholePart, inputLabel);
      // Without a unit, the number must be whole milliseconds.
      return Number(fraction) === 0 ? [Number(wholePart)] : INVALID_TIME;
    }
    if (unit === 'excel') {
      const days = Number(`${wholePart}.${fraction}`) - EXCEL_EPOCH_DAYS;
      return this.#resolveLocal(Math.round(days * DAY_MS));
    }
    if (unit === 'date') return this.#parseCompactDate(wholePart, fraction);
    return [this.#shiftDecimal(wholePart, fraction, DECIMAL_SHIFT_TO_MS[unit])];
  }

  #parseCompactDate(wholePart: string, fraction: string): Instants {
    const [, year, month, day, hour = '00', minute = '00', second = '00'] =
      COMPACT_DATE.exec(wholePart) ?? [];
    if (year === undefined || fraction !== '')
      throw new InvalidTimeError('write YYYYMMDD or YYYYMMDDhhmmss');
    return this.#parseDateTime(`${year}-${month}-${day} ${hour}:${minute}:${second}`);
  }

  /**
   * Moves the decimal point `shift` places to the right, and truncates: 12.3456 shifted by 3 is
   * 12345, and 12345 shifted by -3 is 12. Works on the digits as text, because a float cannot hold
   * a nanosecond timestamp exactly.
   */
  #shiftDecimal(wholePart: string, fraction: string, shift: number): number {
    const digits = wholePart + fraction.padEnd(shift, '0');
    const end = Math.max(wholePart.length + shift, 0);
    this.hasTruncated ||= Number(digits.slice(end)) > 0;
    return Number(digits.slice(0, end));
  }

  #parseDateTime(text: string): Instants {
    const date = DATES.find((pattern) => pattern.test(text))?.exec(text);
    if (!date) throw new InvalidTimeError(remedyFor(text));
    const afterDate = text.slice(date[0].length);
    const timeOfDay = TIME_OF_DAY.exec(afterDate === '' ? 'T00:00' : afterDate);
    if (!timeOfDay) throw new InvalidTimeError(remedyFor(text));
    const [, hour = '', minute, second = '00', fraction = '', meridiem, offset = ''] = timeOfDay;
    if (minute === undefined && meridiem === undefined)
      throw new InvalidTimeError('write the time of day with a colon, as in 13:00');
    const day = this.#formatDay(date.groups ?? {});
    // Parse the time as if it were UTC. The fraction of a second and the offset or zone are applied
    // below.
    const startOfSecondMs = parseTime(
      `${day}T${padded(to24Hour(Number(hour), meridiem))}:${minute ?? '00'}:${second}Z`,
    );
    if (startOfSecondMs === undefined) {
      const isDay = parseTime(`${day}T00:00:00Z`) !== undefined;
      throw new InvalidTimeError(
        isDay ? 'there is no such time of day' : `the calendar has no day ${day} (year-month-day)`,
      );
    }
    const localAsUtcMs = startOfSecondMs + this.#shiftDecimal('0', fraction, DECIMAL_SHIFT_TO_MS.s);
    if (offset === '') return this.#resolveLocal(localAsUtcMs);
    if (OFFSET.test(offset)) return [localAsUtcMs - offsetMs(offset)];
    throw new InvalidTimeError(
      `${quoted(offset)} is not an offset such as Z or +01:00: replace it, or remove it and add --time-zone`,
    );
  }

  /** Returns the date as YYYY-MM-DD. `groups` are those of a pattern in `DATES`. */
  #formatDay(groups: Readonly<Record<string, string>>): string {
    const { year = '', month = '', day = '', separator } = groups;
    const isAmbiguous = separator !== undefined;
    const order = isAmbiguous ? this.#dateOrderFor(separator) : undefined;
    // The pattern captures the first number as `day`, but in this order that number is the month.
    if (order === 'mdy') return `${year}-${padded(day)}-${padded(month)}`;
    return `${year}-${padded(monthNumber(month))}-${padded(day)}`;
  }

  /** With dots, as in 01.02.2026, the day is first by default. */
  #dateOrderFor(separator: string): (typeof DATE_ORDERS)[number] {
    const order = this.#useOption('dateOrder');
    if (order !== undefined) return order;
    if (separator === '.') return 'dmy';
    throw new InvalidTimeError(
      'say whether the day or the month is first, with --date-order dmy or --date-order mdy',
    );
  }

  /** Converts a local time to instants in the zone of `--time-zone`. */
  #resolveLocal(localAsUtcMs: number): Instants {
    if (Number.isNaN(localAsUtcMs) || localAsUtcMs >= Limits.seriesTimeEndMs) return INVALID_TIME;
    const zone = this.#useOption('zone');
    if (zone === undefined)
      throw new InvalidTimeError(
        'it has no zone, so add --time-zone, such as UTC or Europe/Berlin',
      );
    const [time, other] = zone.instantsOf(localAsUtcMs);
    if (time !== undefined) return [time, other];
    throw new InvalidTimeError(
      `the clocks of that zone skip this time, so correct it; if the input never uses summer time, use --time-zone ${zone.standardOffset(localAsUtcMs)}`,
    );
  }
}

/** Converts `12`, `Dec` or `December` to 12. An unknown name gives 0, which fails to parse. */
function monthNumber(month: string): number {
  return Number(month) || MONTHS.findIndex((name) => name.startsWith(month.toLowerCase())) + 1;
}

function remedyFor(text: string): string {
  if (SHORT_YEAR.test(text)) return 'write the year with four digits';
  if (EXPONENT.test(text))
    return 'a spreadsheet has probably rounded it, so save the column with all its digits';
  return FORMAT_HINT;
}

/**
 * The unit of a Unix time from 2001 to 2030. Later ones begin with 19 or 20, as a date such as
 * 2026122713 does.
 */
function evidentUnit(number: string): 's' | 'us' | 'ns' | undefined {
  if (!/^1[0-8]/.test(number)) return undefined;
  return ({ 10: 's', 16: 'us', 19: 'ns' } as const)[number.length];
}

function unitDoubt(number: string, inputLabel: string): string | undefined {
  if (number.length === MILLISECOND_DIGITS || Number(number) >= Limits.seriesTimeEndMs)
    return undefined;
  const read = isoOf(Number(number));
  return `${inputLabel} is ${number}, which as milliseconds is ${read}: ${unitAdvice(number)}, or confirm it with --time-unit ms`;
}

function isoOf(time: number): string {
  return new Date(time).toISOString();
}

/**
 * For a number that was refused as a time: guesses the unit of a present-day timestamp from its
 * number of digits. Returns the unit with a leading space, for appending to a message, or '' if no
 * unit fits.
 */
function likelyUnitSuffix({ length }: string): string {
  const unit = ({ 5: 'excel', 10: 's', 13: 'ms', 16: 'us', 19: 'ns' } as const)[length];
  return unit === undefined ? '' : ` ${unit}`;
}

/**
 * Suggests a unit for a number that is valid as milliseconds, but probably not meant so. Ten digits
 * may be either YYYYMMDDhh or Unix seconds. Spreadsheet dates from 2009 to 2036 have five digits,
 * and begin with 4.
 */
function unitAdvice(number: string): string {
  if (number.length === 10 && COMPACT_DATE.test(number)) {
    const date = number.replace(COMPACT_DATE, '$1-$2-$3 $4:00');
    return `add --time-unit date with --time-zone for ${date}, or --time-unit s for ${isoOf(1_000 * Number(number))}`;
  }
  if (/^\d{9,10}$/.test(number)) return 'it looks like seconds, so add --time-unit s';
  if (COMPACT_DATE.test(number)) return 'it looks like a date, so add --time-unit date';
  return /^4\d{4}$/.test(number)
    ? 'it looks like a spreadsheet date, so add --time-unit excel'
    : 'if it is a year, a month or a count, write a full date';
}

/**
 * Converts an hour to the 24-hour clock. `meridiem` is the A of AM, or the P of PM. Returns NaN for
 * an hour such as 13 PM, so that the time fails to parse.
 */
function to24Hour(hour: number, meridiem: string | undefined): number {
  if (meridiem === undefined) return hour;
  if (hour > 12) return NaN;
  return (hour % 12) + (meridiem.toUpperCase() === 'P' ? 12 : 0);
}

function padded(number: number | string): string {
  return String(number).padStart(2, '0');
}
