/**
 * Turns a file of times and values into appends to time series. A bad row must stop the import
 * before anything is written, and the file is not held in memory. So it is read in three passes:
 *   1. Check the times, and find the decimal mark (point or comma).
 *   2. Check the values, and look for duplicate times.
 *   3. Yield the appends.
 *
 * The first pass also collects what the second needs:
 *   - The order of the rows. At the end of summer time, one local hour occurs twice, so a time in
 *     it stands for two instants. The order decides between them, but only after the first pass.
 *   - A hash of each row's series and time. Equal hashes are suspected duplicates. If there are too
 *     many suspects to hold in memory, extra passes narrow them down before the second.
 */
import type { Sample } from '@kvstore/client';
import { UsageError } from '@kvstore/config';
import { Limits } from '@kvstore/contract';
import { plural } from '@kvstore/std';
import { describeSentinel, remedyForText } from '../csv/column.ts';
import type { Row } from '../csv/csv-file.ts';
import {
  DecimalMarkDetector,
  equalsMissingValue,
  isUndeclaredSentinel,
  NO_VALUE,
  describeNumberFormat,
  toJsonNumber,
  withoutUnit,
} from '../csv/numbers.ts';
import type { DecimalMark } from '../csv/options.ts';
import { SwallowedRows } from '../csv/swallowed-rows.ts';
import { refuseDoubts, Unreadable } from '../import/imported.ts';
import { DuplicateFinder } from '../import/repeats.ts';
import type { Source } from '../import/source.ts';
import { quoted } from '../quoted.ts';
import { type LabelOptions, Labels } from './labels.ts';
import type { LayoutOptions } from './layout.ts';
import { RepeatedHours } from './repeated-hours.ts';
import { type SampleRows, sampleRows } from './sample-rows.ts';
import { type Instants, type TimeOptions, TimeReader } from './times.ts';

export interface SampleOptions extends LayoutOptions, LabelOptions, TimeOptions {
  readonly skipsEmpty?: boolean;
  /** `--missing`: markers for missing data, such as `-999`. Rows with such a value are left out. */
  readonly missing?: readonly string[];
  readonly valueUnit?: string | undefined;
  /** `--no-missing`: numbers such as `-999` are values. */
  readonly hasNoMissing?: boolean;
  /** `--keep-last`: of several samples with the same time, the last one is kept. */
  readonly keepsLast?: boolean;
}

export interface Append {
  readonly series: string;
  readonly samples: readonly Sample[];
}

interface SampleRow {
  readonly line: number;
  readonly series: string;
  readonly time: number;
  readonly value: string;
}

type SeriesSample = Sample & { readonly series: string };

/**
 * Matches a cell that could be a time: it has a digit with no `(` before it. Headings and footers
 * such as `UTC`, `Total` or `(3 rows)` do not match.
 */
const MAY_BE_TIME = /^[^(]*\d/;
const HOUR_MS = 3_600_000;
/**
 * Samples are sorted in batches of this size. The store packs samples that are close in time into
 * blocks, and unsorted appends would make those blocks small.
 */
const SORT_BATCH_SIZE = 100_000;

/** Checks the whole file before the first append. `name` is for messages. Throws `UsageError`. */
export async function* readAppends(
  source: Source,
  name: string,
  options: SampleOptions,
): AsyncGenerator<Append, void> {
  let hasSamples = false;
  try {
    const table = await sampleRows(source, options);
    if (table !== undefined) hasSamples = yield* new SampleFile(table, options).appends();
  } catch (error) {
    const isFileError = error instanceof Unreadable || error instanceof UsageError;
    throw isFileError ? new UsageError(`${name}: ${error.message}`) : error;
  }
  if (!hasSamples)
    throw new UsageError(
      `${name} has no samples: write a line TIME,VALUE for each, with every quote closed`,
    );
}

class SampleFile {
  readonly #table: SampleRows;
  readonly #options: SampleOptions;
  readonly #timeReader: TimeReader;
  /** Determines the series to which a row belongs. */
  readonly #labels: Labels;
  readonly #repeatedHours = new RepeatedHours();
  readonly #duplicateTimes = new DuplicateFinder<number>();
  /** The first line whose time was resolved by `#repeatedHours`. */
  #firstLineResolvedByOrder: number | undefined;

  constructor(table: SampleRows, options: SampleOptions) {
    this.#table = table;
    this.#options = options;
    this.#timeReader = new TimeReader(options);
    this.#labels = new Labels(table.layout, options);
  }

  /** Returns whether any append was yielded. */
  async *appends(): AsyncGenerator<Append, boolean> {
    const { decimalMark, rowCount } = await this.#checkTimes();
    const sampleCount = await this.#checkValues(decimalMark);
    const skipped = rowCount - sampleCount;
    if (skipped > 0) this.#options.warn(`left out ${plural(skipped, 'row')} without a value`);
    this.#warnOfTimes();
    // The third pass. A full batch is flushed only before another sample is added, so this array
    // ends up empty only if the file has no samples.
    const samples: SeriesSample[] = [];
    for await (const rows of this.#readRowsWithValue(decimalMark)) {
      for (const row of rows) {
        if (samples.length === SORT_BATCH_SIZE) yield* appendsOf(samples.splice(0));
        samples.push({
          series: row.series,
          time: row.time,
          value: this.#parseValue(row, decimalMark),
        });
      }
    }
    yield* appendsOf(samples);
    return samples.length > 0;
  }

  /**
   * The first pass: checks and records the times, and detects the decimal mark. `rowCount` is the
   * number of rows that `--where` selects, including those without a value.
   */
  async #checkTimes(): Promise<{ readonly decimalMark: DecimalMark; readonly rowCount: number }> {
    const {
      decimal: declaredMark,
      missing,
      hasNoMissing = false,
      where = [],
      warn,
    } = this.#options;
    const { layout, isCsv } = this.#table;
    const decimalDetector = new DecimalMarkDetector(layout.separator, declaredMark);
    const otherCellsDetector = new DecimalMarkDetector(layout.separator, undefined);
    // Detects rows that stray quotes have merged into one cell.
    const mergedRowDetector = new SwallowedRows(layout.first, layout.separator, this.#options);
    // The doubt about the first value that looks like a marker for missing data, but was not
    // declared with `--missing`.
    let sentinelDoubt: string | undefined;
    let rowNumber = 0;
    for await (const rows of this.#table.read()) {
      for (const row of rows) {
        mergedRowDetector.inspectRow(row);
        if (!layout.matchesWhere(row)) continue;
        rowNumber += 1;
        const instants = this.#instantsOf(row, rowNumber);
        const series = this.#labels.seriesOf(row);
        this.#repeatedHours.recordRow(series, instants, rowNumber);
        const value = this.#valueTextOf(row);
        if (value === undefined) continue;
        decimalDetector.observeCell(value, row.line);
        if (decimalDetector.knownMark === undefined && /[.,]/.test(value))
          for (const cell of row.cells) otherCellsDetector.observeCell(cell, row.line);
        if (!hasNoMissing && isUndeclaredSentinel(value, missing))
          sentinelDoubt ??= describeSentinel({ cell: value, line: row.line }, '--no-missing');
        // A row without a value is left out or refused, whatever its labels are.
        if (!NO_VALUE.test(value)) this.#labels.recordRow(series, row);
        // When summer time ends, a local time stands for two instants, and the right one is not
        // known yet. Record both: the second pass rules out false duplicates.
        for (const time of instants)
          if (time !== undefined) this.#duplicateTimes.record(identityOf({ series, time }));
      }
    }
    if (rowNumber === 0 && where.length > 0)
      throw new UsageError('no row matches --where, which compares whole cells case-sensitively');
    refuseDoubts([
      isCsv ? mergedRowDetector.doubt : undefined,
      sentinelDoubt,
      this.#labels.doubt,
      this.#timeReader.unitDoubt,
    ]);
    // The numbers of JSON have decimal points.
    const hasPoints = !isCsv || otherCellsDetector.knownMark === 'point';
    decimalDetector.considerOtherColumns({ hasPoints, hasCommas: false });
    if (this.#timeReader.hasTruncated) warn('times are truncated to whole milliseconds');
    return { decimalMark: decimalDetector.resolveMark(), rowCount: rowNumber };
  }

  /**
   * The second pass: validates the values, and refuses a duplicate time. Returns the number
   * of samples.
   */
  async #checkValues(decimalMark: DecimalMark): Promise<number> {
    let count = 0;
    const seeksDuplicate = this.#options.keepsLast !== true;
    if (seeksDuplicate)
      await this.#duplicateTimes.narrowSuspects(() => this.#identities(decimalMark));
    for await (const rows of this.#readRowsWithValue(decimalMark)) {
      for (const row of rows) {
        // Called only to throw if the value is not a number.
        this.#parseValue(row, decimalMark);
        count += 1;
        if (!seeksDuplicate) continue;
        const earlierLine = this.#duplicateTimes.findEarlier(identityOf(row), row.line);
        if (earlierLine === undefined) continue;
        throw new UsageError(
          `line ${row.line} has the same millisecond as line ${earlierLine}, and would replace it: name all columns of the time in --time-column, separate sensors with --series-column or --where, or discard the earlier sample with --keep-last`,
        );
      }
    }
    return count;
  }

  #warnOfTimes(): void {
    const { warn } = this.#options;
    const { unusedOptionWarning } = this.#timeReader;
    if (unusedOptionWarning !== undefined) warn(unusedOptionWarning);
    if (this.#firstLineResolvedByOrder !== undefined) {
      warn(
        `the clocks repeat the hour of line ${this.#firstLineResolvedByOrder}: the order of the rows decides which of its samples are summer time`,
      );
    }
  }

  async *#identities(decimalMark: DecimalMark): AsyncGenerator<string, void> {
    for await (const rows of this.#readRowsWithValue(decimalMark)) yield* rows.map(identityOf);
  }

  /**
   * Reads the selected rows that have a value, in the second and later passes. The decimal mark is
   * known by then, so `equalsMissingValue` can also match the `--missing` markers numerically:
   * `-999.0` equals `-999`.
   */
  async *#readRowsWithValue(decimalMark: DecimalMark): AsyncGenerator<readonly SampleRow[], void> {
    let rowNumber = 0;
    for await (const rows of this.#table.read()) {
      yield [...rows].filter(this.#table.layout.matchesWhere).flatMap((row) => {
        rowNumber += 1;
        const value = this.#valueTextOf(row);
        if (value === undefined || equalsMissingValue(value, decimalMark, this.#options.missing))
          return [];
        const series = this.#labels.seriesOf(row);
        return { line: row.line, series, time: this.#timeOf(row, series, rowNumber), value };
      });
    }
  }

  /**
   * Returns the row's instant. A local time that occurs twice is resolved by the order of the rows
   * or, failing that, by `--repeated-hour`. Throws if the time remains ambiguous.
   */
  #timeOf(row: Row, series: string, rowNumber: number): number {
    const instants = this.#instantsOf(row, rowNumber);
    if (instants[1] === undefined) return instants[0];
    const time = this.#repeatedHours.instantOf(series, instants, rowNumber);
    if (time === undefined)
      return this.#timeReader.chooseInstant(
        instants,
        this.#timeText(row),
        `line ${row.line}: the time`,
      );
    this.#firstLineResolvedByOrder ??= row.line;
    return time;
  }

  /**
   * Returns the instant of a row's time, or two instants if that local time occurs twice.
   * `rowNumber` is the row's number among the selected rows, counted from 1.
   */
  #instantsOf(row: Row, rowNumber: number): Instants {
    const text = this.#timeText(row);
    if (!this.#table.isCsv || MAY_BE_TIME.test(text))
      return this.#timeReader.readInstants(text, `line ${row.line}: the time`);
    const remedy =
      rowNumber === 1
        ? `if the samples begin below it, add --skip-lines ${row.line} and name columns by position`
        : 'if it is the last row, leave it out with --skip-footer 1';
    throw new Unreadable(
      `line ${row.line}`,
      `the time is ${quoted(text)}: correct the row, or check --time-column; ${remedy}`,
    );
  }

  #timeText({ line, cells }: Row): string {
    const parts = this.#table.layout.timeIndexes.map((column) => cells[column] ?? '');
    if (parts.length === 1 || !parts.includes('')) return parts.join(' ');
    throw new Unreadable(`line ${line}`, 'a part of the time is empty: complete or remove the row');
  }

  /**
   * Returns undefined if the row is skipped. Compares the `--missing` markers only as text, because
   * the first pass does not know the decimal mark.
   */
  #valueTextOf({ cells }: Row): string | undefined {
    const { skipsEmpty = false, missing = [], valueUnit } = this.#options;
    const cell = cells[this.#table.layout.valueIndex] ?? '';
    if ((skipsEmpty && NO_VALUE.test(cell)) || missing.includes(cell)) return undefined;
    return withoutUnit(cell, valueUnit);
  }

  #parseValue({ line, value }: SampleRow, decimalMark: DecimalMark): number {
    const text = toJsonNumber(value, decimalMark);
    if (text !== undefined) return Number(text);
    const remedy = NO_VALUE.test(value)
      ? 'leave out such rows with --skip-empty'
      : remedyForText(value, this.#options.valueUnit);
    const cause = `the value is ${quoted(value)}: write ${describeNumberFormat(decimalMark)}`;
    throw new Unreadable(`line ${line}`, remedy === undefined ? cause : `${cause}, or ${remedy}`);
  }
}

/** A sample replaces an earlier one with the same identity. */
function identityOf({ series, time }: Pick<SampleRow, 'series' | 'time'>): string {
  return `${time} ${series}`;
}

function* appendsOf(all: readonly SeriesSample[]): Generator<Append, void> {
  for (const [series, seriesSamples] of Map.groupBy(all, (sample) => sample.series)) {
    for (const part of splitAtAppendLimits(seriesSamples))
      yield { series, samples: part.map(({ time, value }) => ({ time, value })) };
  }
}

/**
 * Sorts the samples by time, and splits them at the limits of an append. Samples with the same time
 * keep their order. An append is limited in its samples, and in the distinct hours that they touch.
 */
function* splitAtAppendLimits(samples: readonly Sample[]): Generator<readonly Sample[], void> {
  let part: Sample[] = [];
  let hours = new Set<number>();
  for (const sample of samples.toSorted((a, b) => a.time - b.time)) {
    const hour = Math.floor(sample.time / HOUR_MS);
    hours.add(hour);
    if (part.length === Limits.seriesSamplesMax || hours.size > Limits.seriesHoursMax) {
      yield part;
      part = [];
      hours = new Set([hour]);
    }
    part.push(sample);
  }
  yield part;
}
