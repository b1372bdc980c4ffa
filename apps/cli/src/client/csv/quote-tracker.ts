/**
 * Finds which CSV cells are in quotes. The caller feeds each piece of text first to this tracker,
 * then to the CSV parser, and calls `takeRow` for each parsed row. Both split valid input in the
 * same way.
 *
 * The parser could report quotes itself, but too slowly: its option `cast` builds several objects
 * for every cell, and `raw` copies each row twice.
 */
import type { CsvOptions } from './options.ts';

const NO_QUOTED_CELLS = new Uint8Array();

export class QuoteTracker {
  readonly #separator: string;
  readonly #options: CsvOptions;
  /**
   * Complete rows that the parser has not reported yet. A row is an array of flags: 1 for each cell
   * in quotes. Cells beyond the end of the array are not quoted.
   */
  readonly #rows: Uint8Array[] = [];
  #currentRowFlags = NO_QUOTED_CELLS;
  #column = 0;
  /**
   * `escaped` is the state after a backslash within quotes. A doubled quote needs no state: it
   * leaves `quoted`, and enters it again.
   */
  #state: 'plain' | 'quoted' | 'escaped' = 'plain';
  #previous = '';

  constructor(separator: string, options: CsvOptions) {
    this.#separator = separator;
    this.#options = options;
  }

  write(text: string): void {
    for (const char of text) {
      if (this.#state === 'plain') this.#readPlain(char);
      else if (this.#state === 'escaped') this.#state = 'quoted';
      else if (char === '"') this.#state = 'plain';
      else if (char === '\\' && this.#options.quote === 'backslash') this.#state = 'escaped';
      this.#previous = char;
    }
  }

  /**
   * Returns the flags of the next row: 1 for each cell in quotes. If no row is complete, returns
   * the row in progress, because the last row of a file may have no line break.
   */
  takeRow(): Uint8Array {
    return this.#rows.shift() ?? this.#currentRowFlags;
  }

  #readPlain(char: string): void {
    if (char === this.#separator) {
      this.#column += 1;
    } else if (char === '"') {
      this.#state = 'quoted';
      this.#markCell();
    } else if (char === '\r' || (char === '\n' && this.#previous !== '\r')) {
      this.#rows.push(this.#currentRowFlags);
      this.#currentRowFlags = NO_QUOTED_CELLS;
      this.#column = 0;
    }
  }

  #markCell(): void {
    if (this.#column >= this.#options.cellsMax) return;
    if (this.#column >= this.#currentRowFlags.length) {
      const longer = new Uint8Array(2 * (this.#column + 1));
      longer.set(this.#currentRowFlags);
      this.#currentRowFlags = longer;
    }
    this.#currentRowFlags[this.#column] = 1;
  }
}
