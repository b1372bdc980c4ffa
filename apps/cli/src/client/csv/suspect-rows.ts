/**
 * Finds rows that parse as records but are probably mistakes: the header of another table, a row of
 * totals, or a key rounded by a spreadsheet.
 */
import { Unreadable } from '../import/imported.ts';
import { quoted } from '../quoted.ts';
import { looksLikeRoundedId } from './column.ts';
import { columnNameOrPosition, rowLocation, type Row } from './csv-file.ts';
import { isNumber } from './numbers.ts';
import { formatOption } from './options.ts';

export interface SuspectOptions {
  readonly skipFooter?: number | undefined;
  /** `--all-rows`: rows that look like a header or like totals are records. */
  readonly keepsAllRows?: boolean;
}

const TOTAL = /^(?:(?:grand |sub)?totals?|sum|summe|gesamt):?$/i;

export class SuspectRows {
  readonly #header: Row;
  readonly #keyIndex: number;
  readonly #keyName: string;
  readonly #names: readonly string[];
  #otherHeaderLine: number | undefined;
  #lastRow: Row | undefined;
  /** The doubt about the first key that looks rounded. */
  roundedKeyDoubt: string | undefined;

  constructor(header: Row, keyIndex: number) {
    this.#header = header;
    this.#keyIndex = keyIndex;
    this.#keyName = foldCase(header.cells[keyIndex] ?? '');
    this.#names = header.cells.filter((name) => name !== '').map(foldCase);
  }

  /** The doubts about rows that may not be records. Call it after the last row. */
  *rowDoubts({ skipFooter, keepsAllRows = false }: SuspectOptions): Generator<string> {
    if (keepsAllRows) return;
    if (this.#otherHeaderLine !== undefined) {
      yield `line ${this.#otherHeaderLine} may be a header: import each table separately, or store it as a record with --all-rows`;
    }
    const { cells = [], line } = this.#lastRow ?? {};
    const isTotals = cells.some((cell) => TOTAL.test(cell)) && /\d/.test(cells.join());
    // An explicit `--skip-footer 0` also says that the last row is data.
    if (isTotals && skipFooter !== 0) {
      yield `line ${line} looks like a row of totals: --skip-footer ${(skipFooter ?? 0) + 1} leaves it out, and --all-rows stores it as a record`;
    }
  }

  /**
   * Examines one data row. Throws `Unreadable` if the row contains all column names, because it is
   * then the header of a table with another column order or spelling.
   */
  checkRow(row: Row): void {
    const { cells, line } = row;
    const isAfterGap = line > (this.#lastRow?.line ?? line) + 1;
    this.#lastRow = row;
    const key = cells[this.#keyIndex] ?? '';
    if (looksLikeRoundedId(key)) {
      const asText = formatOption(
        'text-columns',
        columnNameOrPosition(this.#header, this.#keyIndex),
      );
      this.roundedKeyDoubt ??= `the key ${quoted(key)} in line ${line} looks rounded by a spreadsheet: save the column with all its digits, or keep it with ${asText}`;
    }
    const texts = cells.map(foldCase);
    if (!texts.includes(this.#keyName)) return;
    // With only one column name, a match is too weak a sign of a header to refuse the row.
    if (this.#names.length > 1 && this.#names.every((name) => texts.includes(name))) {
      throw new Unreadable(
        `line ${line}`,
        `this header differs from that of ${rowLocation(this.#header)} in order or spelling: import each table separately`,
      );
    }
    // The row contains the key column's name, but may still be data: `id` is also the country code
    // of Indonesia, and `email` a way to contact someone. So it takes a second sign of a header.
    const hasSecondSign =
      isAfterGap ||
      texts[this.#keyIndex] === this.#keyName ||
      this.#names.filter((name) => texts.includes(name)).length > 1;
    if (hasSecondSign && !cells.some(isNumber)) this.#otherHeaderLine ??= line;
  }
}

function foldCase(text: string): string {
  return text.trim().toLowerCase();
}
