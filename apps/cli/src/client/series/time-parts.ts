/**
 * Finds the time columns of a CSV file that is imported as a time series. A timestamp may be spread
 * over several columns: the date, the time of day, and AM or PM, as in `12/27/2026,9:30,PM`.
 *
 * `findTimePartColumns` chooses the columns to read, and takes only clear cases. `checkTimeParts`
 * then tests the remaining columns more loosely, and reports one that may have been overlooked.
 *
 * Invariant: a column that looks like such a part is either read or reported.
 */
import { isDate } from '@kvstore/std';
import { usedCellCount } from '../csv/csv-file.ts';
import type { CsvOptions } from '../csv/options.ts';
import { refuseDoubts, Unreadable } from '../import/imported.ts';
import { cellsOf, nameOf, type Table } from './table.ts';

export interface TimePartOptions extends CsvOptions {
  /** A column name or 1-based position, or a comma-separated list of them. */
  readonly timeColumn?: string | undefined;
}

const STARTS_WITH_TIME_OF_DAY = /^\d\d?(?::\d\d|\s?[AP]\.?M\b)/i;
const HAS_TIME_OF_DAY = /:|\d\s?[AP]\.?M\b/i;
const ENDS_IN_TWELVE_HOUR_TIME = /(?:^|[\sT])(?:0?\d|1[0-2]):[\d:.,]+$/;
const ENDS_WITHOUT_ZONE = /(?:^|[\sT])\d\d?:[\d:.,]+(?:\s?[AP]M)?$/i;
const MIDNIGHT = /[\sT]0?0:00(?::00(?:\.0+)?)?Z?$/;
const AM_PM = /^[AP]\.?M\.?$/i;
/** Matches a date such as 20261227, or a spreadsheet's serial day number. */
const DAY_NUMBER = /^(?:\d{8}|\d{5})$/;
/** Matches the header of a column that has the time of day. */
const TIME_OF_DAY_NAME =
  /^(?:time(?:[ _]of[ _]day)?|hour|hh:?mm|(?:uhr)?zeit|heure|hora)(?: ?\(.*)?$/i;
const SECONDS_OR_ZONE_NAME = /^(?:second|ms|millis(?:econds?)?|tz|time[ _]?zone|utc[ _]?offset)$/i;

/**
 * Returns the columns that make up the time, in order: `firstColumn`, then those with the time
 * of day and with AM or PM, if there are any.
 */
export function findTimePartColumns(
  table: Table,
  firstColumn: number,
  options: TimePartOptions,
): readonly number[] {
  const timeOfDayIndex = timeOfDayColumn(table, firstColumn, options);
  const parts = timeOfDayIndex === undefined ? [firstColumn] : [firstColumn, timeOfDayIndex];
  const clockColumn = timeOfDayIndex ?? firstColumn;
  if (!fitsTwelveHourClock(table, clockColumn)) return parts;
  // AM or PM may be in a separate column. Prefer the first such column to the right of the time.
  const amPmColumns = columnsExcept(table, parts).filter((column) => hasCell(table, column, AM_PM));
  const amPmColumn = amPmColumns.find((column) => column > clockColumn) ?? amPmColumns[0];
  return amPmColumn === undefined ? parts : [...parts, amPmColumn];
}

/** Whether the column has times of day, and all of them are like `9:30`, which may be AM or PM. */
function fitsTwelveHourClock(table: Table, column: number): boolean {
  const times = cellsOf(table, column).filter((cell) => cell.includes(':'));
  return times.length > 0 && times.every((cell) => ENDS_IN_TWELVE_HOUR_TIME.test(cell));
}

/**
 * Looks for an unread column that seems to hold a part of the time. If there is one, throws
 * `Unreadable`, or only warns if the user gave `--time-column`. `timeColumns` and `valueColumn`
 * are the columns that are read.
 */
export function checkTimeParts(
  table: Table,
  timeColumns: readonly number[],
  valueColumn: number,
  options: TimePartOptions,
): void {
  const unused = columnsExcept(table, [...timeColumns, valueColumn]);
  const hasOnlyDays = timeColumns.every((column) => areDatesWithoutTime(cellsOf(table, column)));
  const lacksZone = timeColumns.some((column) => hasCell(table, column, ENDS_WITHOUT_ZONE));
  // If only dates are read, look for a column with the time of day. If times without a zone are
  // read, look for a column with seconds, milliseconds or the zone.
  const overlookedColumn = unused.find((column) => {
    const name = nameOf(table, column);
    if (hasOnlyDays)
      return TIME_OF_DAY_NAME.test(name) || hasCell(table, column, STARTS_WITH_TIME_OF_DAY);
    return lacksZone && SECONDS_OR_ZONE_NAME.test(name);
  });
  if (overlookedColumn === undefined) {
    if (hasOnlyDays && unused.length > 0)
      options.warn(
        'dates are read as 00:00: if another column has the time of day, add --time-column DATE,TIME',
      );
    return;
  }
  const chosen = timeColumns.map((column) => column + 1).join(',');
  const cause = `column ${overlookedColumn + 1} looks like a part of the time`;
  const remedy = `--time-column ${chosen},${overlookedColumn + 1} reads it`;
  if (options.timeColumn === undefined) {
    throw new Unreadable(
      `line ${table.first.line}`,
      `${cause}: ${remedy}, and --time-column ${chosen} leaves it out`,
    );
  }
  options.warn(`${cause}, and is left out: ${remedy}`);
}

/**
 * Finds the time-of-day column for a date column. The cells alone are not enough, because a
 * duration looks like a time of day. The column must also have a fitting name, or directly follow
 * the date. With `--time-column`, only the name counts.
 */
function timeOfDayColumn(
  table: Table,
  dateColumn: number,
  options: TimePartOptions,
): number | undefined {
  if (!cellsOf(table, dateColumn).some(isPlainDate)) return undefined;
  const candidates = columnsExcept(table, [dateColumn]).filter((column) =>
    hasCell(table, column, STARTS_WITH_TIME_OF_DAY),
  );
  const named = candidates.filter((column) => TIME_OF_DAY_NAME.test(nameOf(table, column)));
  if (named.length === 1) return named[0];
  const next = dateColumn + 1;
  if (!candidates.includes(next) || options.timeColumn !== undefined) return undefined;
  if (table.hasHeader) {
    refuseDoubts([
      `column ${next + 1} may be the time of day: --time-column ${dateColumn + 1},${next + 1} reads it, and --time-column ${dateColumn + 1} leaves it out`,
    ]);
  }
  return next;
}

function isPlainDate(cell: string): boolean {
  return isDate(cell) && !HAS_TIME_OF_DAY.test(cell);
}

/**
 * Whether the cells are dates without a time of day. Spreadsheets and databases may write such a
 * date with the time 00:00.
 */
function areDatesWithoutTime(cells: readonly string[]): boolean {
  if (cells.every((cell) => MIDNIGHT.test(cell))) return true;
  return cells.some((cell) => isPlainDate(cell) || DAY_NUMBER.test(cell));
}

function hasCell(table: Table, column: number, pattern: RegExp): boolean {
  return cellsOf(table, column).some((cell) => pattern.test(cell));
}

function columnsExcept({ first }: Table, used: readonly number[]): readonly number[] {
  const all = Array.from({ length: usedCellCount(first) }, (_, column) => column);
  return all.filter((column) => !used.includes(column));
}
