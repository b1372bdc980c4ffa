/**
 * Assigns the rows of a file to time series. A label is a cell that tells where a sample comes
 * from, such as a sensor's name. The labels in the `--series-column` columns form the name of the
 * series. The other columns are checked for labels that the user may have overlooked: if an unused
 * column says `kitchen` in one row and `garage` in another row of the same series, two sources are
 * probably being mixed.
 */
import { crc32 } from 'node:zlib';
import { UsageError } from '@kvstore/config';
import { isDate, isWeekday, normalizeTimestamp } from '@kvstore/std';
import { columnNameOrPosition, type Row, usedCellCount } from '../csv/csv-file.ts';
import { isNumber, NO_VALUE, unitOf } from '../csv/numbers.ts';
import { formatOption } from '../csv/options.ts';
import { Unreadable } from '../import/imported.ts';
import { quoted } from '../quoted.ts';
import type { Layout } from './layout.ts';
import { nameOf } from './table.ts';

export interface LabelOptions {
  /** The name of the series, or the prefix of all series names. */
  readonly series: string;
  /** Turns off the check for overlooked labels (`--ignore-labels`). */
  readonly ignoresLabels?: boolean;
}

const SERIES_MAX = 100_000;
const NAME_BYTES_MAX = 256;
/** The search for overlooked labels covers at most this many columns, and this many series. */
const COMPARED_MAX = 500;
const LABEL_CHARS_MAX = 256;
/**
 * Matches column names that suggest labels, such as `sensor_id`. An integer counts as a label only
 * in such a column.
 */
const LABEL_COLUMN_NAME =
  /[ _./-]id$|(?:sensor|device|station|channel|node|host|meter|room|site|entity|name|field|label|cpu)[ _]?(?:id|no|nr|number)?$/i;
/**
 * A number such as `21.5`, which is never reported as an overlooked label, whatever its column is
 * called.
 */
const FRACTION = /^-?\d+[.,]\d+$/;
/**
 * Columns that only number the rows. They are no labels, even if they match `LABEL_COLUMN_NAME`.
 */
const ROW_NUMBER_NAME = /^(?:entry|row|record|event|sample)[ _]?id$/i;

export class Labels {
  readonly #layout: Layout;
  readonly #baseName: string;
  readonly #unusedColumns: readonly number[];
  /**
   * Maps each series name to the lengths of its labels. The labels `a/b`, `c` and the labels `a`,
   * `b/c` both give the name `a/b/c`, and the lengths reveal that collision.
   */
  readonly #labelLengthsBySeries = new Map<string, string>();
  /** Maps each series to the checksum of the first label in each unused column. */
  readonly #firstLabelChecksums = new Map<string, number[]>();
  /** Maps each column to the first label that differs from an earlier label of the same series. */
  readonly #firstLabelChanges = new Map<number, { readonly cell: string; readonly line: number }>();

  constructor(layout: Layout, { series, ignoresLabels = false }: LabelOptions) {
    this.#layout = layout;
    this.#baseName = series;
    const used = new Set([...layout.timeIndexes, layout.valueIndex, ...layout.labelIndexes]);
    // `layout.first` is the header, or the first sample of a file without a header.
    const length = ignoresLabels ? 0 : Math.min(usedCellCount(layout.first), COMPARED_MAX);
    this.#unusedColumns = Array.from({ length }, (_, column) => column).filter(
      (column) => !used.has(column),
    );
  }

  /**
   * Returns the name of the row's series. Throws `Unreadable` if its labels cannot name one, and
   * `UsageError` if there are too many series.
   */
  seriesOf({ cells, line }: Row): string {
    const labels = this.#layout.labelIndexes.map((column) => cells[column] ?? '');
    if (labels.length === 0) return this.#baseName;
    if (labels.includes(''))
      throw new Unreadable(
        `line ${line}`,
        'the cell of --series-column is empty: complete the row, or select other rows with --where',
      );
    const name = [this.#baseName.replace(/\/$/, ''), ...labels].join('/');
    const lengths = labels.map(({ length }) => length).join();
    const isKnownSeries = this.#labelLengthsBySeries.get(name) === lengths;
    if (!isKnownSeries) this.#addSeries(name, lengths, line);
    return name;
  }

  #addSeries(name: string, labelLengths: string, line: number): void {
    if (this.#labelLengthsBySeries.has(name)) {
      throw new Unreadable(
        `line ${line}`,
        `other labels in an earlier row also map to the series ${quoted(name)}: replace the "/" in these labels, or change the order in --series-column`,
      );
    }
    // `/@samples/` is reserved, because it follows the name in the keys of a series.
    if (Buffer.byteLength(name) > NAME_BYTES_MAX || `${name}/`.includes('/@samples/')) {
      throw new Unreadable(
        `line ${line}`,
        `${quoted(name)} cannot name a series: use at most ${NAME_BYTES_MAX} bytes, and no /@samples`,
      );
    }
    this.#labelLengthsBySeries.set(name, labelLengths);
    if (this.#labelLengthsBySeries.size <= SERIES_MAX) return;
    throw new UsageError(
      `--series-column gives more than ${SERIES_MAX} series: choose another column, or split the file`,
    );
  }

  /**
   * Checks a row's unused columns for overlooked labels, which `doubt` reports. Called during the
   * first pass over the file.
   */
  recordRow(series: string, { cells, line }: Row): void {
    if (!this.#firstLabelChecksums.has(series) && this.#firstLabelChecksums.size < COMPARED_MAX)
      this.#firstLabelChecksums.set(series, []);
    const firstChecksums = this.#firstLabelChecksums.get(series);
    if (firstChecksums === undefined) return;
    for (const column of this.#unusedColumns) {
      const cell = cells[column] ?? '';
      const hasChangedBefore = this.#firstLabelChanges.has(column);
      if (hasChangedBefore || FRACTION.test(cell)) continue;
      const checksum = crc32(cell);
      if (checksum === firstChecksums[column] || !this.#isLabel(cell, column)) continue;
      const isFirstLabel = firstChecksums[column] === undefined;
      if (isFirstLabel) firstChecksums[column] = checksum;
      else this.#firstLabelChanges.set(column, { cell, line });
    }
  }

  /**
   * The doubt about a column whose labels differ within one series. It suggests the options that
   * split the series.
   */
  get doubt(): string | undefined {
    // A row number is not a label.
    const changes = [...this.#firstLabelChanges].filter(
      ([column]) => !ROW_NUMBER_NAME.test(nameOf(this.#layout, column)),
    );
    const change = changes.find(([column]) => this.#isNamedLikeLabelColumn(column)) ?? changes[0];
    if (change === undefined) return undefined;
    const [column, { cell, line }] = change;
    const { first, hasHeader, labelIndexes } = this.#layout;
    const reference = (each: number): string =>
      hasHeader ? columnNameOrPosition(first, each) : String(each + 1);
    const splitOption = formatOption(
      'series-column',
      [...labelIndexes, column].map(reference).join(','),
    );
    const filterOption = formatOption('where', `${reference(column)}=${cell}`);
    return `column ${reference(column)} changes to ${quoted(cell)} in line ${line}: ${splitOption} makes a series for each label, ${filterOption} takes one label, and --ignore-labels makes one series`;
  }

  /**
   * Guesses whether a cell is a label. The caller has already ruled out a `FRACTION`. Overlong
   * cells and missing values are never labels. Integers, times and measurements are labels only if
   * the column's name suggests labels. Anything else is a label.
   */
  #isLabel(cell: string, column: number): boolean {
    if (/^\d{1,20}$/.test(cell)) return this.#isNamedLikeLabelColumn(column);
    if (cell.length > LABEL_CHARS_MAX || NO_VALUE.test(cell)) return false;
    if (this.#isNamedLikeLabelColumn(column)) return true;
    const isTime =
      isDate(normalizeTimestamp(cell)) || isWeekday(cell) || /^\d\d?:\d\d(?::[\d.]+)?$/.test(cell);
    // A number with a unit is a measurement, such as `21.5 °C`. But a single word such as `12b` may
    // be a name.
    const isMeasurement = isNumber(cell) || (unitOf(cell) !== undefined && !/^\w+$/.test(cell));
    return !isTime && !isMeasurement;
  }

  #isNamedLikeLabelColumn(column: number): boolean {
    return LABEL_COLUMN_NAME.test(nameOf(this.#layout, column));
  }
}
