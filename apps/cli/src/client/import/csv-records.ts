/**
 * Converts CSV rows to JSON records. A first pass detects the column types, and refuses a
 * file with two readings.
 */
import { UsageError } from '@kvstore/config';
import { JSON_TYPE } from '@kvstore/std';
import { type CellOptions, Column, type ColumnType } from '../csv/column.ts';
import {
  checkWidth,
  indexOfColumn,
  CsvFile,
  GIVEN_HEADER_LINE,
  isHeaderOrBorder,
  rowLocation,
  requireColumn,
  type Row,
  usedCellCount,
} from '../csv/csv-file.ts';
import { findHeader, type HeaderOptions, type HeaderLayout } from '../csv/header.ts';
import { formatOption } from '../csv/options.ts';
import { SwallowedRows } from '../csv/swallowed-rows.ts';
import { type SuspectOptions, SuspectRows } from '../csv/suspect-rows.ts';
import { quoted } from '../quoted.ts';
import { type Records, refuseDoubts, Unreadable } from './imported.ts';
import type { DuplicateFinder } from './repeats.ts';
import type { Source } from './source.ts';

export interface RecordOptions
  extends HeaderOptions, SuspectOptions, Pick<CellOptions, 'missing' | 'units'> {
  readonly columns?: readonly string[] | undefined;
  readonly textColumns?: readonly string[] | undefined;
  readonly numberColumns?: readonly string[] | undefined;
}

/**
 * One `Column` takes about as much memory as this many cells. So the limit on columns is the limit
 * on cells per row, divided by this number.
 */
const CELLS_PER_COLUMN = 8;
const COLUMNS_PER_DOUBT_MAX = 50;

/**
 * Makes the first pass, and returns a function that reads the records. Each key is noted in
 * `repeats`, which detects duplicates.
 */
export async function scanCsv(
  source: Source,
  options: RecordOptions,
  repeats: DuplicateFinder<string>,
): Promise<Records> {
  const file = await CsvFile.open(source, options);
  const tableLayout = findHeader(await file.previews(), options);
  // `header` has the final column names. `headerInFile` is the header row as the file has it, by
  // which repetitions of that row further down are recognized and skipped.
  const { separator, header, headerInFile, firstLine } = tableLayout;
  const keyIndex = keyColumnOf(header, options.keyColumn);
  const columns = columnsOf(tableLayout, keyIndex, options);
  // Detects rows that are probably mistakes, such as the header of another table.
  const suspects = new SuspectRows(header, keyIndex);
  // Detects rows that stray quotes have merged into one cell.
  const swallowed = new SwallowedRows(header, separator, options);
  const dropsFirstColumn = header.cells[0] === '' && options.columns === undefined;
  let dropsRowNumbers = false;
  let droppedDataDoubt: string | undefined;
  for await (const rows of file.rowsWithQuotes(separator, firstLine)) {
    for (const row of rows.filter((each) => !isHeaderOrBorder(each, headerInFile))) {
      checkWidth(row, header, options);
      suspects.checkRow(row);
      swallowed.inspectRow(row);
      repeats.record(row.cells[keyIndex] ?? '');
      for (const column of columns)
        column.examineRow(row, row.quotedColumns?.has(column.index) === true);
      const [first = ''] = row.cells;
      if (!dropsFirstColumn || first === '') continue;
      if (/^\d+$/.test(first)) dropsRowNumbers = true;
      else
        droppedDataDoubt ??= `the first column has no name, but has ${quoted(first)} in line ${row.line}: --first-column row stores it as "row", and --columns A,B chooses the others`;
    }
  }
  const isKeyTyped = [...(options.textColumns ?? []), ...(options.numberColumns ?? [])].some(
    (name) => requireColumn(header, name) === keyIndex,
  );
  refuseDoubts([
    swallowed.doubt,
    ...suspects.rowDoubts(options),
    isKeyTyped ? undefined : suspects.roundedKeyDoubt,
    droppedDataDoubt,
    ...doubtsOf(columns, keyIndex, options),
  ]);
  for (const { textWarning } of columns) if (textWarning !== undefined) options.warn(textWarning);
  if (dropsRowNumbers)
    options.warn(
      'the first column has no name, and is left out: --first-column row stores it as "row"',
    );
  // The second pass, now that the type of each column is known.
  return async function* () {
    for await (const rows of file.rows(separator, firstLine)) {
      for (const row of rows.filter((each) => !isHeaderOrBorder(each, headerInFile))) {
        const members = columns.flatMap((column) => column.toJsonMember(row) ?? []);
        const value = Buffer.from(`{${members.join(',')}}`);
        yield {
          place: `line ${row.line}`,
          key: row.cells[keyIndex] ?? '',
          value,
          contentType: JSON_TYPE,
        };
      }
    }
  };
}

/** Yields the doubts about the columns after the first pass, and undefined for each check that found nothing. */
function* doubtsOf(
  columns: readonly Column[],
  keyIndex: number,
  options: RecordOptions,
): Generator<string | undefined> {
  // A cell such as `1,234` is ambiguous. The decimal marks of the other columns are a clue.
  const columnWithPoints = columns.find((column) => column.hasDecimalMark('point'));
  const hasCommas = columns.some(({ decimalDetector }) => decimalDetector.knownMark === 'comma');
  for (const column of columns) {
    column.decimalDetector.considerOtherColumns({
      hasPoints: columnWithPoints !== undefined,
      hasCommas,
    });
    if (column.index !== keyIndex) yield* column.valueDoubts();
    if (options.decimal === undefined) yield column.commaDoubt(columnWithPoints);
  }
  // One option settles this doubt for all columns.
  yield columns.find((column) => column.quoteDoubt)?.quoteDoubt;
  if (columns.some((column) => column.hasUnquotedCell)) yield* quotedValueDoubts(columns, options);
}

/** Finds cells such as `"42"` or `"true"`, whose quotes suggest that they were meant as text. */
function* quotedValueDoubts(
  columns: readonly Column[],
  { quote }: RecordOptions,
): Generator<string> {
  for (const type of ['number', 'boolean'] as const) {
    if (type === 'boolean' && quote !== undefined) continue;
    const affected = columns
      .filter((column) => column.describeQuotedCell(type))
      .slice(0, COLUMNS_PER_DOUBT_MAX);
    if (affected[0] === undefined) continue;
    const names = affected.map(({ nameOrPosition }) => nameOrPosition).join(',');
    const asType = type === 'number' ? formatOption('number-columns', names) : '--quote double';
    yield `${affected[0].describeQuotedCell(type)} is a ${type} in quotes: ${formatOption('text-columns', names)} stores such cells as text, and ${asType} as ${type}s`;
  }
}

/**
 * Returns the columns to store, each with the type that `--text-columns` or `--number-columns`
 * forces on it, if any.
 */
function columnsOf(
  { header, separator }: HeaderLayout,
  keyIndex: number,
  options: RecordOptions,
): readonly Column[] {
  const indexOf = (name: string): number => requireColumn(header, name);
  const storedIndexes = new Set(
    options.columns?.map(indexOf) ?? defaultColumnIndexes(header, options),
  );
  refuseDuplicateNames(header, storedIndexes);
  const types = new Map<number, ColumnType>();
  for (const type of ['text', 'number'] as const) {
    for (const name of options[`${type}Columns`] ?? []) {
      const index = indexOf(name);
      if (types.has(index) && types.get(index) !== type)
        throw new UsageError(`the type of ${quoted(name)} is given twice`);
      if (!storedIndexes.has(index))
        throw new UsageError(`--${type}-columns has ${quoted(name)}, which --columns leaves out`);
      types.set(index, type);
    }
  }
  const valueOptions = { ...options, separator };
  // Missing-value markers do not apply to keys: the key `NA` may mean Namibia.
  const keyOptions = { ...valueOptions, missing: undefined, isKey: true };
  return Array.from(
    storedIndexes,
    (index) =>
      new Column(header, index, types.get(index), index === keyIndex ? keyOptions : valueOptions),
  );
}

/** Leaves out an unnamed first column, in which pandas and R number their rows. */
function defaultColumnIndexes(header: Row, { cellsMax }: RecordOptions): readonly number[] {
  const length = usedCellCount(header);
  const max = Math.floor(cellsMax / CELLS_PER_COLUMN);
  if (length > max) {
    throw new Unreadable(
      rowLocation(header),
      `the table has more than ${max} columns: choose some with --columns, or give the command more memory`,
    );
  }
  return Array.from({ length }, (_, index) => index).slice(header.cells[0] === '' ? 1 : 0);
}

/**
 * Returns the index of the key column, which is given by name or position. `requireColumn` would
 * refuse a repeated name too, but the error thrown here has the remedy that suits an import.
 */
function keyColumnOf(header: Row, name: string): number {
  const column = indexOfColumn(header, name);
  if (column >= 0 && header.cells.includes(header.cells[column] ?? '', column + 1))
    throw duplicateColumnError(header, name);
  return requireColumn(header, name);
}

function refuseDuplicateNames(header: Row, storedIndexes: ReadonlySet<number>): void {
  const names = new Set<string>();
  for (const index of storedIndexes) {
    const name = header.cells[index] ?? '';
    if (name !== '' && names.has(name)) throw duplicateColumnError(header, name);
    names.add(name);
  }
}

function duplicateColumnError(header: Row, name: string): Unreadable {
  const remedy =
    header.line === GIVEN_HEADER_LINE
      ? 'rename one'
      : `replace the header with --skip-lines ${header.line} --header A,B`;
  return new Unreadable(
    rowLocation(header),
    `several columns are named ${quoted(name)}: ${remedy}`,
  );
}
