/**
 * The rows of a CSV file, a chunk at a time. Its start can be previewed with any separator, so that the
 * caller can find the table. Rows without content are left out, and so are spaces outside of quotes.
 */
import { Limits } from '@kvstore/contract';
import { CsvError, type Options, parse } from 'csv-parse';
import { Unreadable } from '../import/imported.ts';
import { decoded } from '../import/input.ts';
import type { Source } from '../import/source.ts';
import { quoted } from '../json-scanner.ts';
import { encodingOf } from './encoding.ts';
import type { CsvOptions } from './options.ts';

export interface Row {
  /** Where it begins, from 1. */
  readonly line: number;
  readonly cells: readonly string[];
}

export interface Preview {
  readonly separator: string;
  readonly rows: readonly Row[];
}

/** The comma is last, because the cells of the other files often have one. */
const SEPARATORS = ['\t', ';', '|', ','];
const PREVIEW_ROWS = 200;
/** A preview of very long rows ends sooner, once its cells and their characters are this many. */
const PREVIEW_SIZE = 1_000_000;
/** An empty cell takes memory too, but the parser does not count it for the size of its row. */
const CELLS_MAX = 100_000;
/** Parsed at once. A preview needs little more. */
const PIECE_BYTES = 8_192;
const LINE_BREAK = /\r\n|\r|\n/g;

export class CsvFile {
  readonly #source: Source;
  readonly #encoding: string;
  readonly #options: CsvOptions;

  private constructor(source: Source, encoding: string, options: CsvOptions) {
    this.#source = source;
    this.#encoding = encoding;
    this.#options = options;
  }

  static async open(source: Source, options: CsvOptions): Promise<CsvFile> {
    return new CsvFile(source, await encodingOf(source, options), options);
  }

  /** The first rows, for each separator that the file may have. */
  async previews(): Promise<readonly Preview[]> {
    const { separator: given, skipLines = 0 } = this.#options;
    const previews: Preview[] = [];
    for (const separator of given === undefined ? SEPARATORS : [given]) {
      const rows: Row[] = [];
      let size = 0;
      try {
        const lenient = { delimiter: separator, relax_quotes: true };
        for await (const part of this.#parse(skipLines + 1, lenient)) {
          if (rows.push(...part.slice(0, PREVIEW_ROWS - rows.length)) === PREVIEW_ROWS) break;
          for (const { cells } of part)
            size += cells.reduce((sum, cell) => sum + 1 + cell.length, 0);
          if (size > PREVIEW_SIZE && rows.length > 1) break;
        }
      } catch (error) {
        // Either the separator is wrong, or `rows` will report the error.
        if (!(error instanceof Unreadable)) throw error;
      }
      previews.push({ separator, rows });
    }
    return previews;
  }

  /** Throws `Unreadable`, after the rows before the mistake. */
  rows(separator: string, firstLine: number): AsyncGenerator<readonly Row[], void> {
    return this.#parse(firstLine, { delimiter: separator });
  }

  async *#parse(firstLine: number, options: Options): AsyncGenerator<readonly Row[], void> {
    const rows: Row[] = [];
    let line = firstLine;
    const parser = parse({
      ...options,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      trim: true,
      max_record_size: Limits.valueBytesMax,
      // Further separators become the text of one last cell.
      ignore_last_delimiters: CELLS_MAX + 1,
      on_record(cells) {
        if (cells.length > CELLS_MAX) {
          throw new Unreadable(
            `line ${line}`,
            `the row has more than ${CELLS_MAX} cells: check its line breaks and --separator`,
          );
        }
        if (cells.some((cell) => cell !== '')) rows.push({ line, cells });
        for (const cell of cells) while (LINE_BREAK.test(cell)) line += 1;
        line += 1;
        return undefined;
      },
    });
    // The callbacks below get the same error.
    parser.on('error', () => undefined);
    let error: unknown;
    const texts = decoded(inPieces(this.#source()), this.#encoding);
    for await (const text of fromLine(texts, firstLine)) {
      error = await new Promise((resolve) => parser.write(text, resolve));
      if (error) break;
      yield rows.splice(0);
    }
    error ||= await new Promise((resolve) => parser.end(resolve));
    yield rows;
    if (error instanceof CsvError) throw new Unreadable(`line ${line}`, causeOf(error));
    if (error instanceof Error) throw error;
  }
}

async function* inPieces(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += PIECE_BYTES)
      yield chunk.subarray(at, at + PIECE_BYTES);
  }
}

/** Why not an option of the parser: it would check the quotes of the lines that it skips. */
async function* fromLine(texts: AsyncIterable<string>, firstLine: number): AsyncGenerator<string> {
  let [line, rest] = [1, ''];
  for await (const text of texts) {
    rest += text;
    for (; line < firstLine; line++) {
      const end = /\r\n|\n|\r(?!$)/.exec(rest);
      if (end === null) break;
      rest = rest.slice(end.index + end[0].length);
    }
    if (line === firstLine) yield rest;
    rest = line === firstLine ? '' : rest.slice(-1);
  }
}

function causeOf({ code }: CsvError): string {
  if (code === 'CSV_QUOTE_NOT_CLOSED') return 'a quote is opened and never closed';
  if (code === 'CSV_MAX_RECORD_SIZE') {
    return `the row has more than ${Limits.valueBytesMax} bytes, or a quote that is not closed`;
  }
  return 'a quote is misplaced: put the whole cell in quotes, and double each quote within it';
}

/** The number of cells, without the empty ones at the end. */
export function widthOf({ cells }: Row): number {
  return cells.findLastIndex((cell) => cell !== '') + 1;
}

/** A row of another width has lost cells, or has them in the wrong columns. */
export function checkWidth(row: Row, first: Row, widthMin = 0): void {
  const width = Math.max(widthOf(first), widthMin);
  if (row.cells.length >= width && widthOf(row) <= width) return;
  const remedy =
    row.cells.length < width
      ? 'complete or remove the row'
      : 'put cells that contain the separator in quotes, or leave out a title with --skip-lines';
  throw new Unreadable(
    `line ${row.line}`,
    `the number of cells is ${row.cells.length}, but ${width} in line ${first.line}: ${remedy}`,
  );
}

/** The line below a header in Markdown, or in the output of a database's shell. */
export function isRule(row: Row): boolean {
  // A row such as `-,-` has missing values.
  if (row.cells.every((cell) => cell === '-')) return false;
  return widthOf(row) > 1 && row.cells.every((cell) => /^(?::?-+:?)?$/.test(cell));
}

/** Also true for its rule, and for its repetitions in joined files. */
export function isHeader(row: Row, header: Row): boolean {
  if (row.line === header.line) return true;
  if (row.line === header.line + 1 && isRule(row)) return true;
  return widthOf(header) > 1 && header.cells.every((name, i) => name === (row.cells[i] ?? ''));
}

/** An exact match, or else one without regard to case. -1: there is none. */
export function columnNamed({ cells }: Row, name: string): number {
  if (cells.includes(name)) return cells.indexOf(name);
  const fold = (text: string): string => text.trim().normalize().toLowerCase();
  return cells.findIndex((cell) => fold(cell) === fold(name));
}

/** Throws `Unreadable` unless exactly one column has the name. */
export function requireColumn(header: Row, name: string): number {
  const column = columnNamed(header, name);
  const count = header.cells.filter((cell) => cell === header.cells[column]).length;
  if (count === 1) return column;
  const cause =
    count === 0
      ? `there is no column ${quoted(name)} among ${listOf(header)}`
      : `several columns are named ${quoted(name)}: rename one`;
  throw new Unreadable(`line ${header.line}`, cause);
}

export function listOf({ cells }: Row): string {
  return `${cells.slice(0, 20).map(quoted).join(', ')}${cells.length > 20 ? ', …' : ''}`;
}

export function warnOfTitle({ rows }: Preview, first: Row, { warn }: CsvOptions): void {
  if (rows[0]?.line === first.line) return;
  warn(`the table begins in line ${first.line}: the lines above it are left out`);
}
