/**
 * Finds rows that parse as records but are probably mistakes: the header of another table, or a key
 * rounded by a spreadsheet.
 */
import { Unreadable } from '../import/imported.ts';
import { quoted } from '../json-scanner.ts';
import { isRoundedCode } from './column.ts';
import { placeOf, type Row } from './csv-file.ts';

export class SuspectRows {
  readonly #header: Row;
  readonly #keyAt: number;
  readonly #keyName: string;
  readonly #names: readonly string[];
  #otherHeader: string | undefined;
  #roundedKey: string | undefined;

  constructor(header: Row, keyAt: number) {
    this.#header = header;
    this.#keyAt = keyAt;
    this.#keyName = folded(header.cells[keyAt] ?? '');
    this.#names = header.cells.filter((name) => name !== '').map(folded);
  }

  /** One warning for the first suspect row of each kind. */
  get warnings(): readonly string[] {
    return [this.#otherHeader, this.#roundedKey].filter((each) => each !== undefined);
  }

  /** Throws `Unreadable` at a header that has the same columns in another order. */
  note({ cells, line }: Row): void {
    const key = cells[this.#keyAt] ?? '';
    if (isRoundedCode(key)) {
      this.#roundedKey ??= `the key ${quoted(key)} in line ${line} looks rounded by a spreadsheet: save the column with all its digits`;
    }
    const texts = cells.map(folded);
    if (!texts.includes(this.#keyName)) return;
    if (this.#names.length > 1 && this.#names.every((name) => texts.includes(name))) {
      throw new Unreadable(
        `line ${line}`,
        `this header differs from that of ${placeOf(this.#header)} in order or spelling: import each table separately`,
      );
    }
    // Only warn, because the row may be a record: `id` is also the code of Indonesia.
    this.#otherHeader ??= `line ${line} may be the header of another table, and is imported as a record: if it is a header, import each table separately`;
  }
}

function folded(text: string): string {
  return text.trim().toLowerCase();
}
