/**
 * Finds the table in a file of time-series samples, and its columns of times and values. Such
 * files come from spreadsheets and other tools, so whatever the user has not specified is guessed:
 *
 *   Boiler room, December         a title, which is ignored
 *   date;time;sensor;value        the header, which may be missing
 *   2026-12-27;14:00;inlet;61.5   the first sample
 *
 * The steps: `chooseSeparator`, then `findTable` for the rows, and `layoutOfTable` for the columns.
 *
 * Several tests tell how much a row looks like a sample. `isSample` needs both a possible time and
 * a value. `hasNumberOrDate` is the loose test, which a malformed sample passes too.
 *
 * Invariant: only a title is ignored. That is the rows above the header or, without a header, above
 * the first row that may be a sample.
 */
import { isDate, isWeekday, normalizeTimestamp } from '@kvstore/std';
import {
  indexOfColumn,
  isBorder,
  isHorizontalRule,
  formatCells,
  type Preview,
  requireColumn,
  type Row,
  warnOfTitle,
  usedCellCount,
} from '../csv/csv-file.ts';
import { isNumber, NO_VALUE } from '../csv/numbers.ts';
import { Unreadable } from '../import/imported.ts';
import { cellsOf, nameOf, type Table } from './table.ts';
import { checkTimeParts, type TimePartOptions, findTimePartColumns } from './time-parts.ts';

export interface LayoutOptions extends TimePartOptions {
  /** A column name, or a 1-based position. */
  readonly valueColumn?: string | undefined;
  readonly seriesColumns?: readonly string[] | undefined;
  readonly where?: readonly (readonly [column: string, cell: string])[] | undefined;
}

export interface Layout {
  readonly separator: string;
  /** The header, or else the first sample. */
  readonly first: Row;
  readonly hasHeader: boolean;
  /**
   * The columns that make up the time, such as a date and a time of day. Their cells are joined
   * with spaces.
   */
  readonly timeIndexes: readonly number[];
  /** The index of the column that holds the values. */
  readonly valueIndex: number;
  /** The cells of these columns name the series of a row. */
  readonly labelIndexes: readonly number[];
  /** Whether `--where` selects the row. */
  readonly matchesWhere: (row: Row) => boolean;
}

const TIME_NAME = /^_?(?:time|timestamp|date|datetime|ts|epoch)(?:[ _].*)?$/i;
const VALUE_NAME = /^_?value$/i;
const POSITION = /^\d+$/;

/**
 * `all` holds one preview per candidate separator: the first rows of the file, split at that
 * separator. Returns undefined if no row looks like a sample. Throws `Unreadable`.
 */
export function layoutOf(all: readonly Preview[], options: LayoutOptions): Layout | undefined {
  const preview = chooseSeparator(all);
  if (preview === undefined) return undefined;
  const contentRows = preview.rows.filter((row) => !isBorder(row)).map(splitTimeAndValue);
  const table = findTable(contentRows, options);
  if (table === undefined) return undefined;
  const { first, hasHeader } = table;
  warnOfTitle(preview, first, options);
  if (first.cells.length < 2) {
    throw new Unreadable(
      `line ${first.line}`,
      `${formatCells(first)} is one cell: write TIME,VALUE, or add --separator`,
    );
  }
  const body = hasHeader ? table.body.map((row) => joinWeekday(row, first)) : table.body;
  return layoutOfTable({ ...table, body }, preview.separator, options);
}

/** Returns the preview whose separator splits the rows most plausibly. */
function chooseSeparator(all: readonly Preview[]): Preview | undefined {
  const previews = all.length === 1 ? all : all.filter((each) => !isAlignedByTabs(each));
  const resemblesSample = (row: Row): boolean => row.cells.length > 1 && hasNumberOrDate(row);
  return (
    previews.find(({ rows }) => rows.some(isSample)) ??
    previews.find(({ rows }) => rows.some(resemblesSample)) ??
    previews.at(-1)
  );
}

/** Gives the columns their roles: time, value, series name and filter. Throws `Unreadable`. */
export function layoutOfTable(table: Table, separator: string, options: LayoutOptions): Layout {
  const { first, hasHeader } = table;
  const labelIndexes =
    options.seriesColumns?.flatMap((name) => resolveColumn(table, name) ?? []) ?? [];
  // Group the `--where` conditions by column. A row must match one condition in each group.
  const filters = [
    ...Map.groupBy(options.where ?? [], ([name]) => resolveColumn(table, name) as number),
  ];
  const matchesWhere = ({ cells }: Row): boolean =>
    filters.every(([column, wanted]) => wanted.some(([, cell]) => cell === (cells[column] ?? '')));
  const takenColumns = [...new Set([...labelIndexes, ...filters.map(([column]) => column)])];
  const userChoice = resolveColumn(table, options.valueColumn);
  const timeIndexes = timeColumns(table, userChoice, options);
  const valueIndex = userChoice ?? guessValueColumn(table, [...timeIndexes, ...takenColumns]);
  if (timeIndexes.includes(valueIndex))
    throw new Unreadable(`line ${first.line}`, '--value-column names the column of the times');
  checkTimeParts(table, timeIndexes, valueIndex, options);
  return {
    separator,
    first,
    hasHeader,
    timeIndexes,
    valueIndex,
    labelIndexes,
    matchesWhere,
  };
}

/**
 * Rejoins a weekday with its date. Without quotes, the comma in `Sun, 27 Dec 2026` gives a row one
 * more cell than its header.
 */
export function joinWeekday(row: Row, header: Row): Row {
  if (usedCellCount(row) !== usedCellCount(header) + 1) return row;
  const { line, cells } = row;
  const at = cells.findIndex((cell, i) => isWeekday(cell) && isDate(cells[i + 1] ?? ''));
  return at < 0 ? row : { line, cells: cells.toSpliced(at, 2, `${cells[at]}, ${cells[at + 1]}`) };
}

/**
 * Splits a single-cell row into time and value: at the first comma, or else at the last space.
 * `series get` prints such lines.
 */
export function splitTimeAndValue(row: Row): Row {
  if (row.cells.length > 1) return row;
  const text = (row.cells[0] ?? '').replaceAll('\t', ' ');
  const at = text.includes(',') ? text.indexOf(',') : text.lastIndexOf(' ');
  return at < 0
    ? row
    : { line: row.line, cells: [text.slice(0, at).trim(), text.slice(at + 1).trim()] };
}

/**
 * Whether every row has two non-empty cells, padded with a varying number of tabs. Splitting at
 * tabs would put the cells into different columns, so such rows are left to `splitTimeAndValue`.
 */
function isAlignedByTabs({ separator, rows }: Preview): boolean {
  const isPair = ({ cells }: Row): boolean => cells.filter(Boolean).length === 2;
  // A row's shape says which of its cells are filled, such as `true,false,true`.
  const shapeOf = (row: Row): string => row.cells.slice(0, usedCellCount(row)).map(Boolean).join();
  return separator === '\t' && rows.every(isPair) && new Set(rows.map(shapeOf)).size > 1;
}

/**
 * Whether the cell is a number or a date. A cell that ends in a comma does not count, because it
 * comes from splitting a line such as `1,<tab>2` at the wrong separator.
 */
function isNumberOrDate(cell: string): boolean {
  return (isNumber(cell) || isDate(normalizeTimestamp(cell))) && !cell.endsWith(',');
}

function hasNumberOrDate({ cells }: Row): boolean {
  return cells.some(isNumberOrDate);
}

/** Whether the row could hold a time and a value. */
function isSample({ cells }: Row): boolean {
  return cells.filter(isNumberOrDate).length > 1 && cells.some(isNumber);
}

/**
 * Finds the first sample, and then the header. The header is the row with the column names that the
 * user gave, or else one of the rows above that sample. Without a header, the table begins at the
 * first row that may be a sample, even a malformed one.
 */
function findTable(rows: readonly Row[], options: LayoutOptions): Table | undefined {
  const sample = findFirstSample(rows);
  if (sample === undefined) return undefined;
  const above = rows.slice(0, rows.indexOf(sample));
  const header =
    findRowWithGivenNames(rows, options) ?? headerAmong(above.filter(couldBeHeader), sample);
  if (header !== undefined)
    return { first: header, hasHeader: true, body: rows.slice(rows.indexOf(header) + 1) };
  const first = above.find((row) => hasNumberOrDate(row) || hasOnlyMissingValues(row)) ?? sample;
  return { first, hasHeader: false, body: rows.slice(rows.indexOf(first)) };
}

function findFirstSample(rows: readonly Row[]): Row | undefined {
  // Whether the row has a number or a date directly below a column name such as `time`.
  const followsTimeName = ({ cells }: Row, i: number): boolean =>
    cells.some(
      (cell, column) => isNumberOrDate(cell) && TIME_NAME.test(rows[i - 1]?.cells[column] ?? ''),
    );
  const clearSample = rows.find(
    (row, i) => (isSample(row) || followsTimeName(row, i)) && !couldBeHeader(row),
  );
  return clearSample ?? rows.find(hasNumberOrDate);
}

/** Finds the row that has the names given by `--time-column` and `--value-column`. */
function findRowWithGivenNames(rows: readonly Row[], options: LayoutOptions): Row | undefined {
  const names = [options.timeColumn, options.valueColumn]
    .filter((name) => name !== undefined)
    .filter((name) => !POSITION.test(name));
  if (names.length === 0) return undefined;
  return rows.find((row) => names.every((name) => indexOfColumn(row, name) >= 0));
}

function couldBeHeader(row: Row): boolean {
  if (!hasNumberOrDate(row)) return true;
  // A row such as `time,101,102` qualifies despite its numbers, which may be the names of sensors.
  return TIME_NAME.test(row.cells[0] ?? '') && !row.cells.some(isDate);
}

/**
 * Chooses the header among the rows above the first sample. The row just above that sample may
 * itself be a malformed sample, so a row with a known column name, such as `time` or `value`, is
 * preferred.
 */
function headerAmong(possibleHeaders: readonly Row[], sample: Row): Row | undefined {
  const candidates = possibleHeaders.filter(
    (row) => usedCellCount(row) > 1 && !hasOnlyMissingValues(row) && !isHorizontalRule(row),
  );
  const isKnownName = (cell: string): boolean => TIME_NAME.test(cell) || VALUE_NAME.test(cell);
  const named = candidates.findLast(
    (row) => usedCellCount(row) >= usedCellCount(sample) && row.cells.some(isKnownName),
  );
  return named ?? candidates.at(-1);
}

/** Whether the row has only missing or error values, such as `NULL,NULL` or `#REF!,#REF!`. */
function hasOnlyMissingValues(row: Row): boolean {
  return (
    usedCellCount(row) > 1 &&
    row.cells.every((cell) => NO_VALUE.test(cell) || /^#.+[!?]$/.test(cell))
  );
}

/**
 * Returns the columns that make up the time. `--time-column` may list them all, separated by
 * commas. Otherwise one column is given or guessed, and `findTimePartColumns` adds those with the
 * time of day or AM/PM. The guess excludes `valueIndex`, the value column that the user chose.
 */
function timeColumns(
  table: Table,
  valueIndex: number | undefined,
  options: LayoutOptions,
): readonly number[] {
  const { timeColumn: userChoice } = options;
  if (userChoice?.includes(',') === true && indexOfColumn(table.first, userChoice) < 0) {
    return userChoice.split(',').flatMap((name) => resolveColumn(table, name) ?? []);
  }
  return findTimePartColumns(
    table,
    resolveColumn(table, userChoice) ?? guessTimeColumn(table, valueIndex),
    options,
  );
}

/**
 * Returns the 0-based index of a column that the user gave by name or by 1-based position. Digits
 * count as a name if the header has a column of that name.
 */
function resolveColumn({ first, hasHeader }: Table, name: string | undefined): number | undefined {
  if (name === undefined) return undefined;
  if (!POSITION.test(name) || (hasHeader && first.cells.includes(name)))
    return requireColumn(first, name);
  if (Number(name) >= 1 && Number(name) <= first.cells.length) return Number(name) - 1;
  throw new Unreadable(
    `line ${first.line}`,
    `there is no column ${name}: the columns are 1 to ${first.cells.length}`,
  );
}

/**
 * Guesses the column of the times. The candidates, from best to worst, are the columns that:
 *   1. have both dates and a name such as `time`
 *   2. have dates
 *   3. have a name such as `time`
 *   4. have a cell that starts with eight digits, like a Unix time or 20261227 (without a header:
 *      the first column)
 *   5. have dates after `normalizeTimestamp`
 *   6. are not named `value`
 */
function guessTimeColumn(table: Table, valueIndex: number | undefined): number {
  const all = candidateColumns(table).filter((column) => column !== valueIndex);
  const columnsWithCell = (holds: (cell: string) => boolean) =>
    all.filter((column) => cellsOf(table, column).some(holds));
  const named = all.filter((column) => TIME_NAME.test(nameOf(table, column)));
  const dateColumns = columnsWithCell(isDate);
  const candidateLists = [
    dateColumns.filter((column) => named.includes(column)),
    dateColumns,
    named,
    table.hasHeader ? columnsWithCell((cell) => /^\d{8}/.test(cell)) : all.slice(0, 1),
    columnsWithCell((cell) => isDate(normalizeTimestamp(cell))),
    all.filter((column) => !VALUE_NAME.test(nameOf(table, column))),
  ];
  return requireSingleCandidate(table, candidateLists, 'time');
}

function guessValueColumn(table: Table, takenColumns: readonly number[]): number {
  const all = candidateColumns(table).filter((column) => !takenColumns.includes(column));
  // Whether the cell is a word or a unit: text that starts with a letter, `°` or `%`, except
  // markers of a missing value.
  const isWordOrUnit = (cell: string): boolean => /^(?!nan$|n\/?a$|null$)[\p{L}°%]/iu.test(cell);
  const candidateLists = [
    all.filter((column) => VALUE_NAME.test(nameOf(table, column))),
    all.filter((column) => !cellsOf(table, column).every(isWordOrUnit)),
    all,
  ];
  return requireSingleCandidate(table, candidateLists, 'value');
}

/**
 * The lists of candidate columns are ordered from the strongest evidence to the weakest. The first
 * non-empty list decides. Throws unless that list has exactly one column.
 */
function requireSingleCandidate(
  { first }: Table,
  candidateLists: readonly (readonly number[])[],
  role: string,
): number {
  const [column, other] = candidateLists.find(({ length }) => length > 0) ?? [];
  if (column !== undefined && other === undefined) return column;
  throw new Unreadable(
    `line ${first.line}`,
    `it is not clear which of ${formatCells(first)} is the ${role}: add --${role}-column with a name or a position`,
  );
}

/**
 * Returns the columns that may hold the time or the value. If there are only two, both count.
 * Otherwise, without a header, every non-empty column counts. Under a header, an unnamed column
 * counts only if it holds dates, because pandas writes row numbers in such a column.
 */
function candidateColumns(table: Table): readonly number[] {
  const all = Array.from(
    { length: Math.max(usedCellCount(table.first), 2) },
    (_, column) => column,
  );
  if (all.length === 2) return all;
  const isUsed = (cell: string): boolean => (table.hasHeader ? isDate(cell) : cell !== '');
  return all.filter(
    (column) => nameOf(table, column) !== '' || cellsOf(table, column).some(isUsed),
  );
}
