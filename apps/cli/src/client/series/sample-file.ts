/**
 * The samples of a CSV file, in three passes. The first one checks the times and finds the decimal mark,
 * the second one checks the values and looks for repeated times, and the third one yields the appends.
 */
import type { Sample } from '@kvstore/client';
import { UsageError } from '@kvstore/config';
import { Limits } from '@kvstore/contract';
import { checkWidth, CsvFile, isHeader, widthOf } from '../csv/csv-file.ts';
import { DecimalSurvey, numberForm, numberText } from '../csv/numbers.ts';
import type { Decimal } from '../csv/options.ts';
import { Unreadable } from '../import/imported.ts';
import { Repeats } from '../import/repeats.ts';
import type { Source } from '../import/source.ts';
import { quoted } from '../json-scanner.ts';
import { type Layout, layoutOf, type LayoutOptions, NO_VALUE, splitPair } from './layout.ts';
import { type TimeOptions, TimeReader } from './times.ts';

export interface SampleOptions extends LayoutOptions, TimeOptions {
  readonly skipsEmpty?: boolean;
  readonly keepsLast?: boolean;
}

interface SampleRow {
  readonly line: number;
  readonly time: number;
  readonly value: string;
}

const HOUR_MS = 3_600_000;
/** Samples that are sorted together, so that a file in another order still gives large blocks. */
const SORTED_MAX = 100_000;

/** Checks the whole file before the first append. `name` is for messages. Throws `UsageError`. */
export async function* appendsIn(
  source: Source,
  name: string,
  options: SampleOptions,
): AsyncGenerator<readonly Sample[], void> {
  let hasSamples = false;
  try {
    const file = await CsvFile.open(source, options);
    const layout = layoutOf(await file.previews(), options);
    if (layout !== undefined) hasSamples = yield* new SampleFile(file, layout, options).appends();
  } catch (error) {
    const isOfFile = error instanceof Unreadable || error instanceof UsageError;
    throw isOfFile ? new UsageError(`${name}: ${error.message}`) : error;
  }
  if (!hasSamples)
    throw new UsageError(
      `${name} has no samples: write a line TIME,VALUE for each, with every quote closed`,
    );
}

class SampleFile {
  readonly #file: CsvFile;
  readonly #layout: Layout;
  readonly #options: SampleOptions;
  readonly #times: TimeReader;
  readonly #repeats = new Repeats<number>();
  #skipped = 0;

  constructor(file: CsvFile, layout: Layout, options: SampleOptions) {
    this.#file = file;
    this.#layout = layout;
    this.#options = options;
    this.#times = new TimeReader(options);
  }

  /** Returns whether there was one. */
  async *appends(): AsyncGenerator<readonly Sample[], boolean> {
    const decimal = await this.#survey();
    await this.#check(decimal);
    const samples: Sample[] = [];
    for await (const rows of this.#rows()) {
      for (const row of rows) {
        if (samples.length === SORTED_MAX) yield* appendsOf(samples.splice(0));
        samples.push({ time: row.time, value: valueOf(row, decimal) });
      }
    }
    if (samples.length > 0) yield* appendsOf(samples);
    return samples.length > 0;
  }

  async #survey(): Promise<Decimal> {
    const { decimal, warn } = this.#options;
    const decimals = new DecimalSurvey(this.#layout.separator, decimal);
    for await (const rows of this.#rows()) {
      for (const { line, time, value } of rows) {
        decimals.note(value, line);
        this.#repeats.note(String(time));
      }
    }
    const { doubt, unused, hasTruncated } = this.#times;
    if (doubt !== undefined) warn(doubt);
    if (unused !== undefined) warn(unused);
    if (hasTruncated) warn('times are cut to whole milliseconds');
    if (this.#skipped > 0) warn(`left out ${this.#skipped} rows without a value`);
    return decimals.result();
  }

  async #check(decimal: Decimal): Promise<void> {
    let isRepeatKnown = this.#options.keepsLast === true;
    if (!isRepeatKnown) await this.#repeats.narrow(() => this.#timeTexts());
    for await (const rows of this.#rows()) {
      for (const row of rows) {
        valueOf(row, decimal);
        const earlier = isRepeatKnown
          ? undefined
          : this.#repeats.earlier(String(row.time), row.line);
        if (earlier === undefined) continue;
        this.#reportRepeat(row.line, earlier);
        isRepeatKnown = true;
      }
    }
  }

  /** In plain pairs a repeated time is a correction. Otherwise the rows may be of different sensors or instants. */
  #reportRepeat(line: number, earlier: number): void {
    const cause = `line ${line} has the same millisecond as line ${earlier}`;
    if (widthOf(this.#layout.first) > 2 || this.#times.hasTruncated) {
      throw new UsageError(
        `${cause}, and would replace it: name all columns of the time in --time-column, split the file into several series, or discard the earlier sample with --keep-last`,
      );
    }
    this.#options.warn(`${cause}: of equal times, only the last sample stays`);
  }

  async *#timeTexts(): AsyncGenerator<string, void> {
    for await (const rows of this.#rows()) yield* rows.map(({ time }) => String(time));
  }

  async *#rows(): AsyncGenerator<readonly SampleRow[], void> {
    const { separator, first, hasHeader, time: timeColumns, value: valueColumn } = this.#layout;
    for await (const rows of this.#file.rows(separator, first.line)) {
      yield rows.map(splitPair).flatMap((row) => {
        if (hasHeader && isHeader(row, first)) return [];
        checkWidth(row, first, valueColumn + 1);
        const { line, cells } = row;
        const parts = timeColumns.map((column) => cells[column] ?? '');
        if (parts.length > 1 && parts.includes(''))
          throw new Unreadable(
            `line ${line}`,
            'a part of the time is empty: complete or remove the row',
          );
        const time = this.#times.read(parts.join(' '), `line ${line}: the time`);
        const value = cells[valueColumn] ?? '';
        if (this.#options.skipsEmpty !== true || !NO_VALUE.test(value))
          return { line, time, value };
        this.#skipped++;
        return [];
      });
    }
  }
}

function valueOf({ line, value }: SampleRow, decimal: Decimal): number {
  const text = numberText(value, decimal);
  if (text !== undefined) return Number(text);
  const remedy = NO_VALUE.test(value) ? ', or leave out such rows with --skip-empty' : '';
  throw new Unreadable(
    `line ${line}`,
    `the value is ${quoted(value)}: write ${numberForm(decimal)}${remedy}`,
  );
}

/** In order of time, cut at the limits of an append. Samples with the same time keep their order. */
function* appendsOf(samples: readonly Sample[]): Generator<readonly Sample[], void> {
  let [part, hours] = [[] as Sample[], new Set<number>()];
  for (const sample of samples.toSorted((a, b) => a.time - b.time)) {
    const hour = Math.floor(sample.time / HOUR_MS);
    if (part.length === Limits.seriesSamplesMax || hours.add(hour).size > Limits.seriesHoursMax) {
      yield part;
      [part, hours] = [[], new Set([hour])];
    }
    part.push(sample);
  }
  yield part;
}
