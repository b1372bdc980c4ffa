/**
 * Parses times in common formats. A plain number needs `--time-unit`, unless its digits show the
 * unit. A local time needs `--time-zone`. A date such as 01/02/2026 needs `--date-order`,
 * but with dots (01.02.2026) the day is first by default.
 */
import { UsageError } from '@kvstore/config';
import { Limits } from '@kvstore/contract';
import { assertNever, type DateTimeReading, normalizeTimestamp, readDateTime } from '@kvstore/std';
import { quoted } from '../quoted.ts';
import type { TimeZone } from './time-zone.ts';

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

const NUMBER = /^(\d+)(?:[.,](\d+))?$/;
/** YYYYMMDD, optionally followed by hh, hhmm or hhmmss. */
const COMPACT_DATE = /^((?:19|20)\d\d)(0[1-9]|1[0-2])([0-3]\d)(?:(\d\d)(\d\d)?(\d\d)?)?$/;
const COMPACT_DATE_AND_TIME = /^(\d{4})(\d\d)(\d\d)[ T](.+)$/;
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
    const read = readDateTime(text, () => this.#useOption('dateOrder'));
    if (read.kind !== 'time') throw new InvalidTimeError(remedyFor(read, text));
    const { localMs, offsetMs, isTruncated } = read;
    this.hasTruncated ||= isTruncated;
    return offsetMs === undefined ? this.#resolveLocal(localMs) : [localMs - offsetMs];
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

function remedyFor(fault: Exclude<DateTimeReading, { kind: 'time' }>, text: string): string {
  switch (fault.kind) {
    case 'unknown-format':
      return formatRemedyFor(text);
    case 'unknown-order':
      return 'say whether the day or the month is first, with --date-order dmy or --date-order mdy';
    case 'no-colon':
      return 'write the time of day with a colon, as in 13:00';
    case 'no-such-day':
      return `the calendar has no day ${fault.part} (year-month-day)`;
    case 'no-such-time':
      return 'there is no such time of day';
    case 'no-such-offset':
      return `${quoted(fault.part)} is not an offset such as Z or +01:00: replace it, or remove it and add --time-zone`;
    default:
      return assertNever(fault);
  }
}

function formatRemedyFor(text: string): string {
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
