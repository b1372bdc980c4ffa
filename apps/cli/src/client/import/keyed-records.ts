/**
 * Records with a key column: the rows of CSV, or the objects of a JSON array or of JSON lines. Each one
 * becomes a JSON value. A first pass finds the types of columns, and the keys that may be repeated.
 */
import { UsageError } from '@kvstore/config';
import { Column, type ColumnType } from '../csv/column.ts';
import {
  checkWidth,
  columnNamed,
  CsvFile,
  isHeader,
  listOf,
  type Preview,
  requireColumn,
  type Row,
  warnOfTitle,
  widthOf,
} from '../csv/csv-file.ts';
import { DecimalSurvey } from '../csv/numbers.ts';
import type { CsvOptions } from '../csv/options.ts';
import { SuspectRows } from '../csv/suspect-rows.ts';
import { compacted, JsonScanner, quoted } from '../json-scanner.ts';
import { type Imported, Unreadable } from './imported.ts';
import { Input } from './input.ts';
import { Repeats } from './repeats.ts';
import type { Source } from './source.ts';

export interface RecordOptions extends CsvOptions {
  readonly keyColumn: string;
  readonly columns?: readonly string[] | undefined;
  readonly textColumns?: readonly string[] | undefined;
  readonly numberColumns?: readonly string[] | undefined;
  /** An option that was given, and has a meaning only for CSV. */
  readonly csvOption?: string | undefined;
}

/** Each call reads the file again. */
type Records = () => AsyncIterable<Imported>;

const contentType = 'application/json';
const TOTAL = /^(?:(?:grand |sub)?totals?|sum|summe|gesamt):?$/i;

/** Throws `Unreadable`, as do the records. */
export async function keyedRecords(source: Source, options: RecordOptions): Promise<Records> {
  const repeats = new Repeats<string>();
  const survey = (await isJson(source)) ? surveyJson : surveyCsv;
  const records = await survey(source, options, repeats);
  await repeats.narrow(async function* () {
    for await (const { key } of records()) yield key;
  });
  return async function* () {
    for await (const record of records()) {
      const { key, place } = record;
      if (key === '')
        throw new Unreadable(
          place,
          `the key ${quoted(options.keyColumn)} is empty: complete or remove the record`,
        );
      const earlier = repeats.earlier(key, place) ?? place;
      if (earlier !== place) {
        throw new Unreadable(
          place,
          `the key ${quoted(key)} is also that of ${earlier}: remove one, or choose another --key-column`,
        );
      }
      yield record;
    }
  };
}

async function isJson(source: Source): Promise<boolean> {
  const input = new Input(source());
  try {
    if (await input.takes('[')) return /^[[{\]]$/.test(await input.peek());
    return (await input.peek()) === '{';
  } catch (error) {
    // CSV has more encodings.
    if (error instanceof Unreadable) return false;
    throw error;
  } finally {
    await input.close();
  }
}

async function surveyJson(
  source: Source,
  { keyColumn, csvOption }: RecordOptions,
  repeats: Repeats<string>,
): Promise<Records> {
  if (csvOption !== undefined) throw new UsageError(`--${csvOption} is for CSV, and this is JSON`);
  const records = () => jsonRecords(new Input(source()), keyColumn);
  for await (const { key } of records()) repeats.note(key);
  return records;
}

async function* jsonRecords(input: Input, keyColumn: string): AsyncGenerator<Imported> {
  try {
    if ((await input.peek()) === '[') {
      for await (const item of input.elements(['[', ']']))
        yield await jsonRecord(input, item, keyColumn);
      await input.expect('');
    } else {
      for (let item = 1; (await input.peek()) !== ''; item++)
        yield await jsonRecord(input, item, keyColumn);
    }
  } finally {
    await input.close();
  }
}

async function jsonRecord(input: Input, item: number, keyColumn: string): Promise<Imported> {
  const place = `line ${input.line}, item ${item}`;
  const source = await input.value();
  if (!source.startsWith('{')) throw new Unreadable(place, 'this is not an object');
  const keys: string[] = [];
  for (const [name, value] of new JsonScanner(source).members()) {
    if (name === keyColumn && keys.push(value) > 1) break;
  }
  const text = keys[0] ?? '';
  if (keys.length !== 1 || !/^["\d-]/.test(text)) {
    throw new Unreadable(
      place,
      `a record needs one member ${quoted(keyColumn)}, with a string or a number`,
    );
  }
  const key = text.startsWith('"') ? (JSON.parse(text) as string) : text;
  return { place, key, value: compacted(source), contentType };
}

async function surveyCsv(
  source: Source,
  options: RecordOptions,
  repeats: Repeats<string>,
): Promise<Records> {
  const file = await CsvFile.open(source, options);
  const { separator, header } = findHeader(await file.previews(), options);
  const keyAt = requireColumn(header, options.keyColumn);
  const columns = columnsOf(header, separator, options);
  const parts = async function* () {
    for await (const rows of file.rows(separator, header.line))
      yield rows.filter((row) => !isHeader(row, header));
  };
  const suspects = new SuspectRows(header, keyAt);
  let last: Row | undefined;
  for await (const rows of parts()) {
    last = rows.at(-1) ?? last;
    for (const row of rows) {
      checkWidth(row, header);
      suspects.note(row);
      repeats.note(row.cells[keyAt] ?? '');
      for (const column of columns) column.note(row);
    }
  }
  const surveys = columns.map(({ decimals }) => decimals);
  const warnings: (string | undefined)[] = [...suspects.warnings];
  for (const column of columns) {
    column.decimals.compareWith(surveys);
    warnings.push(column.warning);
    if (column.name !== header.cells[keyAt]) warnings.push(column.roundingWarning);
    if (options.decimal === undefined) warnings.push(column.checkCommas(columns, separator));
  }
  for (const warning of warnings) if (warning !== undefined) options.warn(warning);
  if (last?.cells.some((cell) => TOTAL.test(cell)) === true) {
    options.warn(`line ${last.line} looks like a row of totals, and is imported as a record`);
  }
  return async function* () {
    for await (const rows of parts()) {
      for (const row of rows) {
        const members = columns.flatMap((column) => column.member(row) ?? []);
        const value = Buffer.from(`{${members.join(',')}}`);
        yield { place: `line ${row.line}`, key: row.cells[keyAt] ?? '', value, contentType };
      }
    }
  };
}

/** The first row that has the key column, with the separator that gives it the most cells. */
function findHeader(previews: readonly Preview[], options: RecordOptions) {
  const candidates = previews.flatMap((preview) => {
    const header = preview.rows.find((row) => columnNamed(row, options.keyColumn) >= 0);
    return header === undefined ? [] : { preview, header };
  });
  const best = candidates.toSorted((a, b) => widthOf(a.header) - widthOf(b.header)).at(-1);
  if (best === undefined) {
    const json = previews[0]?.rows.find(({ cells }) => /^(?:\[$|\[?\s*[{])/.test(cells[0] ?? ''));
    if (json !== undefined)
      throw new Unreadable(
        `line ${json.line}`,
        'JSON cannot have comments or other text before it',
      );
    const [widest] = previews
      .flatMap(({ rows }) => rows)
      .toSorted((a, b) => widthOf(b) - widthOf(a));
    const found = widest === undefined ? '' : ` among ${listOf(widest)}`;
    throw new Unreadable(
      `line ${widest?.line ?? 1}`,
      `there is no column ${quoted(options.keyColumn)}${found}: the file needs a header with it; check --key-column and --separator`,
    );
  }
  warnOfTitle(best.preview, best.header, options);
  return { separator: best.preview.separator, header: best.header };
}

function columnsOf(header: Row, separator: string, options: RecordOptions): readonly Column[] {
  const indexOf = (name: string): number => requireColumn(header, name);
  const stored = new Set(
    options.columns?.map(indexOf) ??
      header.cells.map((name, i) => (name === '' ? i : indexOf(name))),
  );
  const types = new Map<number, ColumnType>();
  for (const type of ['text', 'number'] as const) {
    for (const name of options[`${type}Columns`] ?? []) {
      const index = indexOf(name);
      if (types.has(index)) throw new UsageError(`the type of ${quoted(name)} is given twice`);
      if (!stored.has(index))
        throw new UsageError(`--${type}-columns has ${quoted(name)}, which --columns leaves out`);
      types.set(index, type);
    }
  }
  return [...stored].map((index) => {
    const decimals = new DecimalSurvey(separator, options.decimal);
    return new Column(header.cells[index] ?? '', index, decimals, types.get(index));
  });
}
