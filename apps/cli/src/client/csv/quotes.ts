/** Finds quotes that may have another meaning than the one that the parser gave them. */
import { type Row, widthOf } from './csv-file.ts';
import { type CsvOptions, hasQuoting } from './options.ts';

const LINES_EXAMINED_MAX = 100;
const NONE = new Uint8Array();

/** In a file without quoting, `"Weird title` and a later `Vinyl 12"` enclose the rows between them. */
export class SwallowedRows {
  /** The warning about the first such cell. */
  warning: string | undefined;
  readonly #separator: string;
  readonly #widthMin: number;
  readonly #widthMax: number;
  readonly #isStyleGiven: boolean;

  constructor(first: Row, separator: string, { quote }: CsvOptions) {
    this.#separator = separator;
    this.#widthMin = widthOf(first);
    this.#widthMax = first.cells.length;
    this.#isStyleGiven = quote !== undefined;
  }

  note({ cells, line }: Row): void {
    if (this.#isStyleGiven || this.warning !== undefined) return;
    if (!cells.some((cell) => /[\r\n]/.test(cell))) return;
    const widthMax = Math.max(this.#widthMax, cells.length);
    const rows = cells
      .join(this.#separator)
      .split(/[\r\n]+/, LINES_EXAMINED_MAX)
      .filter((text) => {
        const { length } = text.split(this.#separator, widthMax + 1);
        return length >= this.#widthMin && length <= widthMax;
      });
    if (rows.length < 2) return;
    this.warning = `a quote in line ${line} encloses lines that look like rows, and they are read as one cell: --quote none reads them as rows, and --quote double confirms the cell`;
  }
}

/**
 * Has 1 at the position of each cell that was in quotes. The row is one of `rawRows`.
 * Why not the parser's `cast`, which knows this: it builds several objects for every cell.
 */
export function quotedCells(
  { raw = '', cells }: Row,
  separator: string,
  options: CsvOptions,
): Uint8Array {
  if (!hasQuoting(options) || !raw.includes('"')) return NONE;
  // The parser's raw text has only the first byte of a separator.
  const mark = Buffer.from(separator).toString('utf8', 0, 1);
  const flags = new Uint8Array(cells.length);
  let column = 0;
  let isInQuotes = false;
  for (let at = 0; at < raw.length; at++) {
    if (raw[at] === '"') {
      isInQuotes = !isInQuotes;
      flags[column] = 1;
    } else if (!isInQuotes && raw[at] === mark) column++;
    else if (isInQuotes && options.quote === 'backslash' && raw[at] === '\\') at++;
  }
  return flags;
}
