/**
 * Finds rows that parse as records but are probably mistakes: the header of another table, or a key
 * rounded by a spreadsheet.
 */
import { Unreadable } from '../import/imported.ts';
import { quoted } from '../json-scanner.ts';
import { looksLikeRoundedId } from './column.ts';
import { rowLocation, type Row } from './csv-file.ts';

export class SuspectRows {
  readonly #header: Row;
  readonly #keyIndex: number;
  readonly #keyName: string;
  readonly #names: readonly string[];
  #otherHeaderWarning: string | undefined;
  #roundedKeyWarning: string | undefined;

  constructor(header: Row, keyIndex: number) {
    this.#header = header;
    this.#keyIndex = keyIndex;
    this.#keyName = foldCase(header.cells[keyIndex] ?? '');
    this.#names = header.cells.filter((name) => name !== '').map(foldCase);
  }

  /** One warning for the first suspect row of each kind. */
  get warnings(): readonly string[] {
    return [this.#otherHeaderWarning, this.#roundedKeyWarning].filter((each) => each !== undefined);
  }

  /**
   * Examines one data row. Throws `Unreadable` if the row contains all column names, because it is
   * then the header of a table with another column order or spelling.
   */
  checkRow({ cells, line }: Row): void {
    const key = cells[this.#keyIndex] ?? '';
    if (looksLikeRoundedId(key)) {
      this.#roundedKeyWarning ??= `the key ${quoted(key)} in line ${line} looks rounded by a spreadsheet: save the column with all its digits`;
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
    // The row contains the key column's name, but may still be data, so only warn. For example,
    // `id` is also the country code of Indonesia.
    this.#otherHeaderWarning ??= `line ${line} may be the header of another table, and is imported as a record: if it is a header, import each table separately`;
  }
}

function foldCase(text: string): string {
  return text.trim().toLowerCase();
}
