/**
 * Reads a CSV or JSON file of time series samples as a table. The layout, which says what columns
 * hold the time and the value, is derived from the options and a preview of the first rows.
 *
 * For JSON records, each member is a column, and nested members are named by JSON pointers:
 * `{"t": 1, "cpu": {"load": 2}}` has the columns `t` and `/cpu/load`.
 */
import { UsageError } from '@kvstore/config';
import { checkWidth, CsvFile, isHeaderOrBorder, type Row } from '../csv/csv-file.ts';
import { Unreadable } from '../import/imported.ts';
import {
  isJson,
  type JsonRecord,
  jsonRecords,
  leavesOf,
  memberAt,
  pointerTo,
  unwrappingAdvice,
} from '../import/json-records.ts';
import type { Source } from '../import/source.ts';
import { quoted } from '../quoted.ts';
import {
  joinWeekday,
  type Layout,
  layoutOf,
  layoutOfTable,
  type LayoutOptions,
  splitTimeAndValue,
} from './layout.ts';

export interface SampleRows {
  readonly layout: Layout;
  readonly isCsv: boolean;
  /** Reads the rows below the header again. Throws `Unreadable`. */
  read(): AsyncIterable<Iterable<Row>>;
}

const PREVIEW_RECORDS = 200;
const PREVIEW_CHARS = 1_000_000;
/** Members beyond this number become columns only if an option names them by a pointer. */
const MEMBERS_MAX = 1_000;
const OBJECT_OR_ARRAY = /^[[{]/;

/** Returns undefined if no row looks like a sample. Throws `Unreadable`. */
export async function sampleRows(
  source: Source,
  options: LayoutOptions,
): Promise<SampleRows | undefined> {
  if (options.skipLines || !(await isJson(source))) return csvRows(source, options);
  let preview: readonly JsonRecord[];
  try {
    preview = await firstRecords(source);
  } catch (error) {
    // The file starts like JSON but does not parse. Try CSV, because a data logger may write its
    // settings as JSON above a table. Report the JSON error if no table is found, or if the table's
    // first cell looks like JSON.
    const rows = await csvRows(source, options).catch(() => undefined);
    if (rows === undefined || OBJECT_OR_ARRAY.test(rows.layout.first.cells[0] ?? '')) throw error;
    return rows;
  }
  return jsonRows(source, preview, options);
}

async function csvRows(source: Source, options: LayoutOptions): Promise<SampleRows | undefined> {
  const file = await CsvFile.open(source, options);
  const layout = layoutOf(await file.previews(), options);
  if (layout === undefined) return undefined;
  // The first row is the header, or the first sample if there is no header. A time may span several
  // columns.
  const { separator, first: firstRow, hasHeader, timeIndexes, valueIndex } = layout;
  const names = [...timeIndexes, valueIndex].map((column) => firstRow.cells[column] ?? '');
  const namesTimeAndValue = ({ cells }: Row): boolean =>
    names.every((name) => name !== '' && cells.includes(name));
  /**
   * Yields the data rows, without headers and annotations. Repairs rows that were split wrongly: a
   * time and a value in one cell, or a weekday cut off from its date by a comma.
   */
  function* dataRows(rows: readonly Row[]): Generator<Row> {
    for (const rawRow of rows.map(splitTimeAndValue)) {
      if (hasHeader && isHeaderOrBorder(rawRow, firstRow)) continue;
      if (hasHeader && isAnnotation(rawRow, firstRow)) continue;
      // A row that differs from the header, but contains the names of the time and value columns,
      // is the header of another table.
      if (hasHeader && namesTimeAndValue(rawRow)) {
        throw new Unreadable(
          `line ${rawRow.line}`,
          `this header has different columns from the header in line ${firstRow.line}: import each table separately`,
        );
      }
      const row = hasHeader ? joinWeekday(rawRow, firstRow) : rawRow;
      // The row must be as wide as the first one, and reach at least to the value column.
      checkWidth(row, firstRow, options, valueIndex + 1);
      yield row;
    }
  }
  return {
    layout,
    isCsv: true,
    async *read() {
      for await (const rows of file.rows(separator, firstRow.line)) yield dataRows(rows);
    },
  };
}

/** InfluxDB starts each table of a result with annotation rows, in a first column without a name. */
function isAnnotation({ cells }: Row, header: Row): boolean {
  return header.cells[0] === '' && /^#(?:group|datatype|default)$/.test(cells[0] ?? '');
}

async function firstRecords(source: Source): Promise<readonly JsonRecord[]> {
  const records: JsonRecord[] = [];
  let chars = 0;
  for await (const record of jsonRecords(source)) {
    chars += record.text.length;
    records.push(record);
    if (records.length === PREVIEW_RECORDS || chars > PREVIEW_CHARS) break;
  }
  return records;
}

function jsonRows(
  source: Source,
  preview: readonly JsonRecord[],
  options: LayoutOptions,
): SampleRows | undefined {
  const { csvOption, valueColumn } = options;
  if (csvOption !== undefined) throw new UsageError(`--${csvOption} is for CSV, and this is JSON`);
  const [firstRecord] = preview;
  if (firstRecord === undefined) return undefined;
  // A single object may be a wrapper around the real records, as in `{"data": [{…}, {…}]}`.
  const advice =
    preview.length === 1 && valueColumn === undefined && unwrappingAdvice(firstRecord.text);
  if (advice)
    throw new Unreadable(
      firstRecord.place,
      `this is one object: ${advice}; if it is a sample, add --value-column`,
    );
  const pointers = pointersNamedIn(options);
  const previewMembers = new Set(preview.flatMap((record) => [...membersOf(record).keys()]));
  const firstMembers = [...previewMembers].slice(0, MEMBERS_MAX);
  const names = [...new Set([...firstMembers, ...pointers])];
  const rowOf = (record: JsonRecord): Row => {
    const members = membersOf(record);
    const cells = names.map((name) =>
      cellOf(pointers.has(name) ? memberAt(record.text, name) : members.get(name)),
    );
    return { line: record.line, cells };
  };
  const table = {
    first: { line: firstRecord.line, cells: names },
    hasHeader: true,
    body: preview.map(rowOf),
  };
  return {
    // The comma is a placeholder: a layout needs a separator, but JSON has none.
    layout: layoutOfTable(table, ',', options),
    isCsv: false,
    async *read() {
      for await (const record of jsonRecords(source)) yield [rowOf(record)];
    },
  };
}

function pointersNamedIn(options: LayoutOptions): ReadonlySet<string> {
  const { timeColumn, valueColumn, seriesColumns = [], where = [] } = options;
  const namedColumns = [
    ...(timeColumn?.split(',') ?? []),
    valueColumn ?? '',
    ...seriesColumns,
    ...where.map(([name]) => name),
  ];
  return new Set(namedColumns.filter((name) => name.startsWith('/')));
}

/**
 * Maps the column name of each scalar member to its JSON text. A top-level member keeps its name,
 * and a nested one is named by its pointer.
 */
function membersOf({ place, text }: JsonRecord): ReadonlyMap<string, string> {
  const members = new Map<string, string>();
  for (const [path, json] of leavesOf(text)) {
    if (members.size === MEMBERS_MAX) break;
    const name = path.length === 1 ? path.join() : pointerTo(path);
    if (members.has(name)) throw new Unreadable(place, `${quoted(name)} is given twice`);
    if (!OBJECT_OR_ARRAY.test(json)) members.set(name, json);
  }
  return members;
}

function cellOf(json = 'null'): string {
  if (json === 'null') return '';
  return json.startsWith('"') ? (JSON.parse(json) as string) : json;
}
