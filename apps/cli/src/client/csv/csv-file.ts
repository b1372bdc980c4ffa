/**
 * Reads the rows of a CSV file, a chunk at a time. The start of the file can be previewed with each
 * candidate separator, so that the caller can detect the separator and the line on which the table
 * begins. Empty rows are skipped, and spaces outside of quotes are trimmed.
 *
 * After `CsvFile` come the helpers with which callers examine rows: they check a row's width,
 * recognize headers and borders, and find columns.
 */
import { Limits } from '@kvstore/contract';
import { CsvError, type Options, parse } from 'csv-parse';
import { decodeChunks } from '../import/decode-chunks.ts';
import { Unreadable } from '../import/imported.ts';
import type { Source } from '../import/source.ts';
import { quoted } from '../quoted.ts';
import { checkText } from './check-text.ts';
import { type CsvOptions, hasQuoting } from './options.ts';

export interface Row {
  /** The 1-based line on which the row begins. */
  readonly line: number;
  readonly cells: readonly string[];
  /** The columns whose cells were in quotes. Set only by `rowsWithQuotes`. */
  readonly quotedColumns?: ReadonlySet<number> | undefined;
}

export interface Preview {
  readonly separator: string;
  readonly rows: readonly Row[];
}

/** The line number assigned to a header from `--header`. */
export const GIVEN_HEADER_LINE = 0;

/**
 * The candidate separators, in order of preference. The comma is last, because files with other
 * separators often have commas in their cells.
 */
const SEPARATORS = ['\t', ';', '|', ','];
const PREVIEW_ROWS = 200;
/** Bytes parsed at a time. A preview needs little more than one piece. */
const PIECE_BYTES = 8_192;
const QUOTE_NONE_HINT = 'if quotes are plain text, add --quote none';
const ESCAPES: Readonly<Record<string, string>> = {
  0: '\0',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};
const LINE_BREAK = /\r\n|\r|\n/g;

export class CsvFile {
  readonly #source: Source;
  readonly #csvOptions: CsvOptions;

  private constructor(source: Source, options: CsvOptions) {
    this.#source = source;
    this.#csvOptions = options;
  }

  static async open(source: Source, options: CsvOptions): Promise<CsvFile> {
    await checkText(source, options.encoding);
    return new CsvFile(source, options);
  }

  /** The first rows, for each separator that the file may have. */
  async previews(): Promise<readonly Preview[]> {
    const { separator: givenSeparator, skipLines = 0, cellsMax } = this.#csvOptions;
    // The limit on cells per row reflects the available memory, so it also limits a preview's size.
    const charsMax = cellsMax;
    const previews: Preview[] = [];
    for (const separator of givenSeparator === undefined ? SEPARATORS : [givenSeparator]) {
      const rows: Row[] = [];
      let previewChars = 0;
      try {
        const lenient = { relax_quotes: true };
        for await (const parsedRows of this.#parse(separator, skipLines + 1, lenient)) {
          // With the wrong separator, a very wide row parses as one huge cell. End the preview
          // rather than keep that cell in memory.
          if (rows.length > 0 && isOneHugeCell(parsedRows[0], charsMax)) break;
          rows.push(...parsedRows.slice(0, PREVIEW_ROWS - rows.length));
          if (rows.length === PREVIEW_ROWS) break;
          for (const row of parsedRows) previewChars += charCountOf(row);
          // A preview of very long rows ends early.
          if (previewChars > charsMax && rows.length > 1) break;
        }
      } catch (error) {
        // Ignore parse errors in a preview. If this separator is chosen anyway, `rows()` hits the
        // same error and reports it.
        if (!(error instanceof Unreadable)) throw error;
      }
      previews.push({ separator, rows });
    }
    return previews;
  }

  /** Throws `Unreadable` at a malformed row, after yielding the rows before it. */
  rows(separator: string, firstLine: number): AsyncGenerator<readonly Row[], void> {
    return this.#parse(separator, firstLine, {});
  }

  /** Like `rows`, but also sets `quotedColumns`, for which the parser takes longer. */
  rowsWithQuotes(separator: string, firstLine: number): AsyncGenerator<readonly Row[], void> {
    return this.#parse(separator, firstLine, {}, hasQuoting(this.#csvOptions));
  }

  /**
   * Feeds the file to the parser piece by piece, from `firstLine` on. The parser's `on_record`
   * callback collects the parsed rows in `rows`, and they are yielded after each piece.
   */
  async *#parse(
    separator: string,
    firstLine: number,
    parserOptions: Options,
    notesQuotes = false,
  ): AsyncGenerator<readonly Row[], void> {
    const { quote, cellsMax, skipFooter = 0 } = this.#csvOptions;
    const rows: Row[] = [];
    // Holds back the last `skipFooter` rows, which may turn out to be the footer.
    const takeRows = () => rows.splice(0, rows.length - skipFooter);
    let line = firstLine;
    let quotedColumns: Set<number> | undefined;
    const noteQuotes: Options['cast'] = (cell, { quoting, index }) => {
      if (quoting) (quotedColumns ??= new Set()).add(index);
      return cell;
    };
    const parser = parse({
      ...parserOptions,
      cast: notesQuotes && noteQuotes,
      delimiter: separator,
      quote: hasQuoting(this.#csvOptions) ? '"' : null,
      escape: quote === 'backslash' ? '\\' : '"',
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      trim: true,
      max_record_size: Limits.valueBytesMax,
      // `max_record_size` ignores empty cells, so a line of nothing but separators could exhaust
      // memory. This option caps the number of cells: the rest of the line becomes one extra cell,
      // which `on_record` checks.
      ignore_last_delimiters: cellsMax + 1,
      on_record(cells) {
        if (cells.length > cellsMax) {
          const restOfLine = cells.pop() ?? '';
          if (!isPadding(restOfLine, separator)) throw tooWide(line, cellsMax);
        }
        if (cells.some((cell) => cell !== ''))
          rows.push({
            line,
            cells: quote === 'escapes' ? cells.map(unescaped) : cells,
            quotedColumns,
          });
        quotedColumns = undefined;
        // A quoted cell may span several lines.
        for (const cell of cells) line += countLineBreaks(cell);
        line += 1;
        return undefined;
      },
    });
    // Errors are handled through the callbacks of `write` and `end`. This listener only prevents an
    // unhandled error event.
    parser.on('error', () => undefined);
    let error: unknown;
    const texts = decodeChunks(inPieces(this.#source()), this.#csvOptions.encoding);
    for await (const text of skipToLine(texts, firstLine)) {
      error = await new Promise((resolve) => parser.write(text, resolve));
      if (error) break;
      yield takeRows();
    }
    if (!error) error = await new Promise((resolve) => parser.end(resolve));
    // Yield the rows before a malformed one first, and only then throw.
    yield takeRows();
    if (error instanceof CsvError) throw new Unreadable(`line ${line}`, causeOf(error));
    if (error instanceof Error) throw error;
  }
}

/** Reads a cell in the text format of PostgreSQL, MySQL and ClickHouse, in which `\N` is null. */
function unescaped(cell: string): string {
  if (cell === '\\N') return '';
  return cell.replaceAll(/\\([0bfnrtv\\'])/g, (_, char: string) => ESCAPES[char] ?? char);
}

/** Counts one separator for each cell. */
function charCountOf({ cells }: Row): number {
  return cells.reduce((sum, cell) => sum + 1 + cell.length, 0);
}

function isOneHugeCell(row: Row | undefined, charsMax: number): boolean {
  return row?.cells.length === 1 && (row.cells[0] ?? '').length > charsMax;
}

function countLineBreaks(text: string): number {
  let count = 0;
  // `LINE_BREAK` has the flag `g`, so each `test` continues after the previous match.
  while (LINE_BREAK.test(text)) count += 1;
  return count;
}

function isPadding(text: string, separator: string): boolean {
  for (const char of text) if (char !== separator && char !== ' ') return false;
  return true;
}

function tooWide(line: number, cellsMax: number): Unreadable {
  return new Unreadable(
    `line ${line}`,
    `the row has more than ${cellsMax} cells: check its line breaks and --separator, or give the command more memory`,
  );
}

async function* inPieces(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += PIECE_BYTES)
      yield chunk.subarray(at, at + PIECE_BYTES);
  }
}

/**
 * Skips lines before parsing, because the parser's own option for skipping lines would check the
 * quotes in the skipped lines.
 */
async function* skipToLine(
  texts: AsyncIterable<string>,
  firstLine: number,
): AsyncGenerator<string> {
  let linesToSkip = firstLine - 1;
  let rest = '';
  for await (const text of texts) {
    rest += text;
    while (linesToSkip > 0) {
      // A carriage return at the very end does not count yet, because it may be half of a CRLF.
      const lineBreak = /\r\n|\n|\r(?!$)/.exec(rest);
      if (lineBreak === null) break;
      rest = rest.slice(lineBreak.index + lineBreak[0].length);
      linesToSkip -= 1;
    }
    if (linesToSkip === 0) {
      yield rest;
      rest = '';
    } else {
      // The text ends within a skipped line. Keep only the last character, which may be that CR.
      rest = rest.slice(-1);
    }
  }
}

function causeOf({ code }: CsvError): string {
  if (code === 'CSV_QUOTE_NOT_CLOSED')
    return `a quote is opened and never closed: ${QUOTE_NONE_HINT}`;
  if (code === 'CSV_MAX_RECORD_SIZE') {
    return `the row has more than ${Limits.valueBytesMax} bytes, or a quote that is not closed: ${QUOTE_NONE_HINT}`;
  }
  return `a quote is misplaced: ${QUOTE_NONE_HINT}; if they are escaped as \\", add --quote backslash; otherwise put the whole cell in quotes, and double each quote within it`;
}

/** The number of cells, without the empty ones at the end. */
export function usedCellCount({ cells }: Row): number {
  return cells.findLastIndex((cell) => cell !== '') + 1;
}

/**
 * Throws `Unreadable` if the row does not have the expected number of cells, because cells are then
 * missing or in the wrong columns. The expected number is the width of `firstRow` (the header or
 * first row), but at least `widthMin`. Extra empty cells at the end are allowed.
 */
export function checkWidth(
  row: Row,
  firstRow: Row,
  { padsRows = false }: CsvOptions,
  widthMin = 0,
): void {
  const width = Math.max(usedCellCount(firstRow), widthMin);
  if (row.cells.length >= width && usedCellCount(row) <= width) return;
  const isShort = row.cells.length < width;
  // `--pad-rows` accepts a short row as if its last cells were empty. A row of one cell is still
  // refused, because it is more likely a footer than a record.
  const canPad = isShort && row.cells.length > 1;
  if (canPad && padsRows) return;
  const remedies = [
    isShort
      ? 'complete or remove the row, or leave out the last row with --skip-footer 1'
      : 'put cells that contain the separator in quotes, or leave out a title with --skip-lines',
  ];
  if (canPad) remedies.push('if its last cells are empty, add --pad-rows');
  if (row.cells.some((cell) => /[\r\n]/.test(cell))) remedies.push(QUOTE_NONE_HINT);
  const origin = rowLocation(firstRow);
  throw new Unreadable(
    `line ${row.line}`,
    `the number of cells is ${row.cells.length}, but ${width} in ${origin}: ${remedies.join('; ')}`,
  );
}

/**
 * Whether the row is a horizontal rule (a line of dashes), as Markdown and database shells put
 * below a header.
 */
export function isHorizontalRule(row: Row): boolean {
  // A row such as `-,-` holds missing values, and is not a rule.
  if (row.cells.every((cell) => cell === '-')) return false;
  return usedCellCount(row) > 1 && row.cells.every((cell) => /^(?::?-+:?)?$/.test(cell));
}

/**
 * Whether the row is not data: the header itself, the rule below it, a table border, or a repeated
 * header in concatenated files.
 */
export function isHeaderOrBorder(row: Row, header: Row): boolean {
  if (row.line === header.line) return true;
  if (row.line === header.line + 1 && isHorizontalRule(row)) return true;
  // With a single column, a row that looks like the header or a border may be data.
  if (usedCellCount(header) < 2) return false;
  return isBorder(row) || header.cells.every((name, i) => name === (row.cells[i] ?? ''));
}

/** A line such as `----+----`, as psql and mysql draw it. */
export function isBorder({ cells }: Row): boolean {
  return cells.length === 1 && /^\+?-+\+[-+]+$/.test(cells[0] ?? '');
}

/** Finds a column by exact name, or else case-insensitively. Returns -1 if there is none. */
export function indexOfColumn({ cells }: Row, name: string): number {
  if (cells.includes(name)) return cells.indexOf(name);
  const fold = (text: string): string => text.trim().normalize().toLowerCase();
  return cells.findIndex((cell) => fold(cell) === fold(name));
}

/**
 * Finds a column by name, or else by 1-based position. Throws unless exactly one column matches.
 */
export function requireColumn(header: Row, name: string): number {
  const column = indexOfColumn(header, name);
  if (column < 0 && /^[1-9]\d*$/.test(name) && Number(name) <= header.cells.length)
    return Number(name) - 1;
  const foundName = header.cells[column];
  const count = column < 0 ? 0 : header.cells.filter((cell) => cell === foundName).length;
  if (count === 1) return column;
  const cause =
    count === 0
      ? `there is no column ${quoted(name)} among ${formatCells(header)}`
      : `several columns are named ${quoted(name)}: rename one, or give its position`;
  throw new Unreadable(rowLocation(header), cause);
}

export function rowLocation({ line }: Row): string {
  return line === GIVEN_HEADER_LINE ? '--header' : `line ${line}`;
}

/** Searching the header again for each column would take minutes for a wide table. */
const repeatedNames = new WeakMap<readonly string[], ReadonlySet<string>>();

function repeatedIn(cells: readonly string[]): ReadonlySet<string> {
  return new Set(cells.toSorted().filter((cell, i, sorted) => cell === sorted[i - 1]));
}

/**
 * Returns how a user can refer to a column in a comma-separated option such as `--series-column`.
 * That is the column's name, or its 1-based position if the name is ambiguous or unsuitable there.
 */
export function columnNameOrPosition({ cells }: Row, column: number): string {
  const name = cells[column] ?? '';
  const isRepeated = repeatedNames.getOrInsertComputed(cells, repeatedIn).has(name);
  const isUsable = /^[^,=\p{Cc}]{1,60}$/u.test(name) && !isRepeated;
  return isUsable ? name : String(column + 1);
}

export function formatCells({ cells }: Row): string {
  return `${cells.slice(0, 20).map(quoted).join(', ')}${cells.length > 20 ? ', …' : ''}`;
}

/**
 * Warns if rows above the table's first row are left out as a title. Table borders do not count.
 */
export function warnOfTitle({ rows }: Preview, firstRow: Row, { warn }: CsvOptions): void {
  if (rows.find((row) => !isBorder(row))?.line === firstRow.line) return;
  warn(
    `the table begins in line ${firstRow.line}: the lines above it are left out, which --skip-lines ${firstRow.line - 1} confirms`,
  );
}
