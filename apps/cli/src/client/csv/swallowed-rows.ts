/** Finds quotes that the parser may have misinterpreted. */
import { type Row, usedCellCount } from './csv-file.ts';
import type { CsvOptions } from './options.ts';

const LINES_EXAMINED_MAX = 100;

/**
 * Detects rows that were merged into one cell by stray quotes. In a file without quoting, the
 * parser reads everything between `"Weird title` and a later `Vinyl 12"` as one quoted cell.
 */
export class SwallowedRows {
  /** The warning about the first cell that seems to enclose rows. */
  warning: string | undefined;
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
    if (this.#isQuoteStyleGiven || this.warning !== undefined) return;
    if (!cells.some((cell) => /[\r\n]/.test(cell))) return;
    const widthMax = Math.max(this.#widthMax, cells.length);
    // Split the row again as if it had no quotes. A line as wide as the first row looks like a row.
    const rowLikeLines = cells
      .join(this.#separator)
      .split(/[\r\n]+/, LINES_EXAMINED_MAX)
      .filter((text) => {
        const { length } = text.split(this.#separator, widthMax + 1);
        return length >= this.#widthMin && length <= widthMax;
      });
    // One such line may be the row itself. A second one suggests a swallowed row.
    if (rowLikeLines.length < 2) return;
    this.warning = `a quote in line ${line} encloses lines that look like rows, and they are read as one cell: --quote none reads them as rows, and --quote double confirms the cell`;
  }
}
