/** Finds quotes that the parser may have misinterpreted. */
import { type Row, usedCellCount } from './csv-file.ts';
import type { CsvOptions } from './options.ts';

const LINES_EXAMINED_MAX = 100;

/**
 * Detects rows that were merged into one cell by stray quotes. In a file without quoting, the
 * parser reads everything between `"Weird title` and a later `Vinyl 12"` as one quoted cell.
 */
export class SwallowedRows {
  /** The doubt about the first cell that seems to enclose rows. */
  doubt: string | undefined;
  readonly #separator: string;
  /** The number of cells in the first row, without and with its trailing empty cells. */
  readonly #widthMin: number;
  readonly #widthMax: number;
  readonly #isQuoteStyleGiven: boolean;

  constructor(firstRow: Row, separator: string, { quote }: CsvOptions) {
    this.#separator = separator;
    this.#widthMin = usedCellCount(firstRow);
    this.#widthMax = firstRow.cells.length;
    this.#isQuoteStyleGiven = quote !== undefined;
  }

  inspectRow({ cells, line }: Row): void {
    if (this.#isQuoteStyleGiven || this.doubt !== undefined) return;
    if (!cells.some((cell) => /[\r\n]/.test(cell))) return;
    const widthMax = Math.max(this.#widthMax, cells.length);
    // Split the row again as if it had no quotes. A line as wide as the first row looks like a row.
    const isRowLike = (text: string): boolean => {
      const { length } = text.split(this.#separator, widthMax + 1);
      return length >= this.#widthMin && length <= widthMax;
    };
    const lines = cells.join(this.#separator).split(/[\r\n]+/, LINES_EXAMINED_MAX);
    // The reading without quotes is plausible only if every line is a row.
    if (!lines.every(isRowLike)) return;
    this.doubt = `a quote in line ${line} encloses lines that look like rows: --quote none reads them as rows, and --quote double as one cell`;
  }
}
