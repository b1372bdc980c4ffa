/**
 * Finds the header row of a CSV file, or builds the header from the options. The header is
 * recognized by the name of the key column, since titles may precede it. Finding it also decides
 * the separator.
 *
 * A header may leave its first column unnamed, with an empty cell or with one cell fewer than the
 * rows. `--first-column` names that column. If it is the key column, the header is recognized by
 * that gap instead.
 */
import { UsageError } from '@kvstore/config';
import { refuseDoubts, Unreadable } from '../import/imported.ts';
import { quoted } from '../quoted.ts';
import {
  indexOfColumn,
  GIVEN_HEADER_LINE,
  isHeaderOrBorder,
  formatCells,
  type Preview,
  type Row,
  warnOfTitle,
  usedCellCount,
} from './csv-file.ts';
import { isNumber } from './numbers.ts';
import { formatOption, type CsvOptions } from './options.ts';

export interface HeaderOptions extends CsvOptions {
  readonly keyColumn: string;
  /** The names of the columns, for a file without a header. */
  readonly header?: readonly string[] | undefined;
  /** The name to give the first column, if the file's header leaves that column unnamed. */
  readonly firstColumn?: string | undefined;
}

/** The header row, together with the separator and starting line needed to parse the file. */
export interface HeaderLayout {
  readonly separator: string;
  /** The names of all columns. */
  readonly header: Row;
  /** The header as written in the file, without `firstColumn`. The file may repeat this row further down. */
  readonly headerInFile: Row;
  /** The line at which parsing starts, counted from 1. */
  readonly firstLine: number;
}

const NO_HEADER_HINT = 'if the file has no header, name its columns with --header A,B';
const SPACE_SEPARATOR_HINT = "if spaces separate the cells, add --separator ' '";
const JSON_START = /^(?:\[$|\[?\s*[{])/;
const WORDS_MAX = 1_000;
/** Years and dates are common names of columns. */
const YEAR = /^(?:19|20)\d\d$/;
const ADDRESS = /^[\w.+-]+@[\w-]+\.\w|^https?:\/\//;

/**
 * Each preview holds the first rows of the file, split at a different separator. In each, the first
 * row that names the key column is a candidate for the header. The candidate with the most cells
 * wins. Empty cells at the end do not count.
 */
export function findHeader(previews: readonly Preview[], options: HeaderOptions): HeaderLayout {
  if (options.header !== undefined) return layoutFromOptions(previews, options.header, options);
  const { keyColumn, firstColumn } = options;
  const candidates = previews.flatMap((preview) => {
    const headerInFile = preview.rows.find((row) => hasKeyColumn(row, preview, options));
    return headerInFile === undefined ? [] : { preview, headerInFile };
  });
  const best = candidates
    .toSorted((a, b) => usedCellCount(a.headerInFile) - usedCellCount(b.headerInFile))
    .at(-1);
  if (best === undefined) throw noHeaderError(previews, keyColumn);
  const { preview, headerInFile } = best;
  const header = withFirstColumn(headerInFile, preview, firstColumn);
  checkHeaderIsNoData(headerInFile, preview, options);
  return {
    separator: preview.separator,
    header,
    headerInFile,
    firstLine: headerInFile.line,
  };
}

function hasKeyColumn(row: Row, preview: Preview, options: HeaderOptions): boolean {
  const { keyColumn, firstColumn } = options;
  if (keyColumn !== firstColumn) return indexOfColumn(row, keyColumn) >= 0;
  // The key column gets its name from `--first-column`, so the file's header leaves it unnamed.
  return row.cells[0] === '' || isMissingFirstCell(row, preview);
}

/**
 * Builds the layout from the names in `--header`. Chooses the first separator that gives every row
 * one cell for each name. If there is none, chooses the separator that splits the first row into
 * the most cells.
 */
function layoutFromOptions(
  previews: readonly Preview[],
  cells: readonly string[],
  { skipLines = 0 }: HeaderOptions,
): HeaderLayout {
  const firstRowWidth = ({ rows }: Preview): number => rows[0]?.cells.length ?? 0;
  const fitting = previews.filter(
    ({ rows }) => rows.length > 0 && rows.every((row) => row.cells.length === cells.length),
  );
  const widest = previews.toSorted((a, b) => firstRowWidth(a) - firstRowWidth(b)).at(-1);
  const separator = (fitting[0] ?? widest)?.separator ?? ',';
  if (cells.length > 1 && fitting[1] !== undefined) {
    refuseDoubts([
      `${formatOption('separator', separator === '\t' ? 'tab' : separator)} and ${formatOption('separator', fitting[1].separator)} both fit --header: add one of them`,
    ]);
  }
  const header = { line: GIVEN_HEADER_LINE, cells };
  return { separator, header, headerInFile: header, firstLine: skipLines + 1 };
}

/**
 * Whether the header has one cell fewer than the rows. R's `write.table` writes no header cell for
 * its row names.
 */
function isMissingFirstCell(header: Row, { rows }: Preview): boolean {
  const body = rows.filter((row) => row.line > header.line && !isHeaderOrBorder(row, header));
  const width = header.cells.length + 1;
  // A cell with a backslash-escaped quote may have been split in two, so the extra cell proves
  // nothing. The full parse reports such quotes later.
  if (body.some(({ cells }) => cells.some((cell) => cell.endsWith('\\') || cell.includes('\\"'))))
    return false;
  return (
    body.every(({ cells }) => cells.length === width) &&
    body.some((row) => usedCellCount(row) === width)
  );
}

/** Applies `--first-column`: puts `name` in place of the header's missing or empty first cell. */
function withFirstColumn(headerInFile: Row, preview: Preview, name: string | undefined): Row {
  const { line, cells } = headerInFile;
  if (isMissingFirstCell(headerInFile, preview)) {
    if (name !== undefined) return { line, cells: [name, ...cells] };
    throw new Unreadable(
      `line ${line}`,
      `the number of cells is ${cells.length}, but ${cells.length + 1} in the rows below: if they begin with their name or number, add --first-column row; if this is a title, add --skip-lines ${line}; otherwise put cells that contain the separator in quotes`,
    );
  }
  if (name === undefined) return headerInFile;
  if (cells[0] === '') return { line, cells: cells.with(0, name) };
  throw new UsageError(
    `--first-column has no effect: that column is named ${quoted(cells[0] ?? '')}`,
  );
}

/**
 * The header is found by the key column's name, but a data row may contain the same text: `id` is
 * also the country code of Indonesia. This function refuses the file at any of these signs that the chosen row
 * is data:
 *   - an earlier row is at least as wide
 *   - a cell of the chosen row looks like a value
 *   - a cell of the chosen row recurs in the next row
 */
function checkHeaderIsNoData(header: Row, preview: Preview, options: HeaderOptions): void {
  const { line, cells } = header;
  const { keyColumn, skipLines } = options;
  // The user has confirmed this header with `--skip-lines`.
  if (skipLines === line - 1) return;
  const headerNotice = `line ${line} may be the header, because it has ${quoted(keyColumn)}`;
  const confirmation = `--skip-lines ${line - 1} confirms this header`;
  const earlierRow = preview.rows.find(
    (row) => row.line < line && usedCellCount(row) >= usedCellCount(header),
  );
  if (earlierRow !== undefined) {
    refuseDoubts([
      `${headerNotice}, but there are full rows above it: if line ${earlierRow.line} is the header, choose --key-column among ${formatCells(earlierRow)}; ${NO_HEADER_HINT}; ${confirmation}`,
    ]);
  }
  warnOfTitle(preview, header, options);
  const next = preview.rows.find((row) => row.line > line && !isHeaderOrBorder(row, header));
  const valueLikeCell = cells.find(
    (cell, i) =>
      (isNumber(cell) && !YEAR.test(cell)) ||
      ADDRESS.test(cell) ||
      (cell !== '' && cell === next?.cells[i]),
  );
  if (valueLikeCell !== undefined)
    refuseDoubts([
      `${headerNotice}, but ${quoted(valueLikeCell)} looks like a value: ${NO_HEADER_HINT}; ${confirmation}`,
    ]);
}

/**
 * Explains why no row names the key column. The causes are tried in order: the file is JSON, spaces
 * separate its cells, no row could be parsed, or the column is unnamed or absent.
 */
function noHeaderError(previews: readonly Preview[], keyColumn: string): Unreadable {
  const jsonRow = previews[0]?.rows.find(({ cells }) => JSON_START.test(cells[0] ?? ''));
  if (jsonRow !== undefined)
    return new Unreadable(
      `line ${jsonRow.line}`,
      'JSON cannot have comments or other text before it',
    );
  const spacedError = spacedHeaderError(previews, keyColumn);
  if (spacedError !== undefined) return spacedError;
  const [widest] = previews
    .flatMap(({ rows }) => rows)
    .toSorted((a, b) => usedCellCount(b) - usedCellCount(a));
  // A first line such as `"id" "name"`, from R's `write.table`, fails to parse with every candidate
  // separator. All previews are then empty.
  if (widest === undefined) {
    return new Unreadable(
      'line 1',
      `there is no column ${quoted(keyColumn)}: the file is empty, or its first row has a misplaced quote; ${SPACE_SEPARATOR_HINT}`,
    );
  }
  const hasUnnamed =
    widest.cells[0] === '' ||
    previews.some((each) => each.rows[0] !== undefined && isMissingFirstCell(each.rows[0], each));
  const remedy = hasUnnamed
    ? `if it is the unnamed first column, add ${formatOption('first-column', keyColumn)}`
    : NO_HEADER_HINT;
  return new Unreadable(
    `line ${widest.line}`,
    `there is no column ${quoted(keyColumn)} among ${formatCells(widest)}: check --key-column and --separator; ${remedy}`,
  );
}

/**
 * Returns an error with advice if the header seems to be separated by spaces. A space is never
 * detected as the separator automatically, because titles and names contain spaces too.
 */
function spacedHeaderError(
  previews: readonly Preview[],
  keyColumn: string,
): Unreadable | undefined {
  for (const { rows } of previews) {
    const row = rows.find(({ cells }) =>
      (cells[0] ?? '').split(/[ "]+/, WORDS_MAX).includes(keyColumn),
    );
    if (row === undefined || /[\t;|,]/.test(row.cells.join())) continue;
    const cause = row.cells.join().includes('  ')
      ? 'the columns are aligned with spaces, which cells may contain too: export the table again with a separator, such as a comma'
      : `there is no column ${quoted(keyColumn)}: ${SPACE_SEPARATOR_HINT}`;
    return new Unreadable(`line ${row.line}`, cause);
  }
  return undefined;
}
