/** A column of records. It has one JSON type: number or boolean if all its cells are, otherwise text. */
import { Unreadable } from '../import/imported.ts';
import { quoted } from '../json-scanner.ts';
import type { Row } from './csv-file.ts';
import { type DecimalSurvey, isNumber, numberForm, numberText } from './numbers.ts';
import type { Decimal } from './options.ts';

export type ColumnType = 'text' | 'number' | 'boolean';

/** Numbers in other forms may be codes: `007`, `+4930123`, `555 123 456`, `12e3`, or an id of 16 digits. */
const PLAIN_NUMBER = /^[−-]?(?:0|[1-9]\d{0,14})(?:[.,]\d+)?(?:e[+-]\d+)?$/i;
const GROUPED_FRACTION = /^[^.]*[.]\d+$|^[^,]*,\d+$/;
const UNIT_SIGN = /[\p{Sc}%]/u;

export class Column {
  readonly name: string;
  readonly decimals: DecimalSurvey;
  readonly #index: number;
  readonly #isTypeGiven: boolean;
  #type: ColumnType | undefined;
  #hasNumbers = false;
  #firstText: string | undefined;
  #firstRounded: string | undefined;
  #firstComma: { readonly cell: string; readonly line: number } | undefined;

  constructor(name: string, index: number, decimals: DecimalSurvey, type: ColumnType | undefined) {
    this.name = name;
    this.#index = index;
    this.decimals = decimals;
    this.#isTypeGiven = type !== undefined;
    this.#type = type;
  }

  /** For the first pass over the file. */
  note({ cells, line }: Row): void {
    const cell = cells[this.#index] ?? '';
    if (cell === '') return;
    this.decimals.note(cell, line);
    if (this.#isTypeGiven) return;
    if (cell.includes(',')) this.#firstComma ??= { cell, line };
    if (isRoundedCode(cell)) this.#firstRounded ??= `${quoted(cell)} in line ${line}`;
    const type = typeOf(cell);
    this.#type = (this.#type ?? type) === type ? type : 'text';
    this.#hasNumbers ||= isNumber(cell.replace(UNIT_SIGN, ''));
    if (type !== 'number') this.#firstText ??= `${quoted(cell)} in line ${line}`;
  }

  /** Says why numbers are stored as text, if some are. */
  get warning(): string | undefined {
    if (!this.#hasNumbers || this.#firstText === undefined) return undefined;
    return `the column ${quoted(this.name)} is stored as text, because of ${this.#firstText}: --text-columns or --number-columns sets its type`;
  }

  get roundingWarning(): string | undefined {
    if (this.#firstRounded === undefined) return undefined;
    return `${this.#firstRounded} looks rounded by a spreadsheet: save the column with all its digits, or confirm it with --number-columns`;
  }

  /**
   * `1,2` may be a list. Throws `Unreadable` if another column has decimal points, and returns a warning if
   * commas also separate the cells.
   */
  checkCommas(columns: readonly Column[], separator: string): string | undefined {
    if (this.#firstComma === undefined || !this.#hasMark('comma')) return undefined;
    const { cell, line } = this.#firstComma;
    const remedy = `name ${quoted(this.name)} in --text-columns or --number-columns`;
    const other = columns.find((each) => each.#hasMark('point'));
    if (other !== undefined) {
      throw new Unreadable(
        `line ${line}`,
        `${quoted(cell)} may be a list, because ${quoted(other.name)} has decimal points: ${remedy}`,
      );
    }
    if (separator !== ',') return undefined;
    return `${quoted(cell)} in line ${line} is read as a number with a decimal comma, but may be a list: ${remedy}`;
  }

  #hasMark(mark: Decimal): boolean {
    return this.#type === 'number' && this.decimals.mark === mark;
  }

  /** `"name":value`. Undefined for an empty cell. Throws `Unreadable`. */
  member({ cells, line }: Row): string | undefined {
    const cell = cells[this.#index] ?? '';
    if (cell === '') return undefined;
    if (this.name !== '') return `${JSON.stringify(this.name)}:${this.#json(cell, line)}`;
    throw new Unreadable(
      `line ${line}`,
      `column ${this.#index + 1} has no name: give it one, or choose the others with --columns`,
    );
  }

  #json(cell: string, line: number): string {
    if (this.#type === 'boolean') return cell.toLowerCase();
    if (this.#type !== 'number') return JSON.stringify(cell);
    const decimal = this.decimals.result();
    const text = numberText(cell, decimal);
    if (text !== undefined) return text;
    throw new Unreadable(
      `line ${line}`,
      `${quoted(this.name)} is ${quoted(cell)}: write ${numberForm(decimal)}, or name the column in --text-columns`,
    );
  }
}

/** Spreadsheets save an integer of twelve or more digits as `1.23457E+15`. */
export function isRoundedCode(cell: string): boolean {
  return /^\d(?:[.,]\d+)?E\+(?:1[1-9]|2\d)$/.test(cell);
}

function typeOf(cell: string): ColumnType {
  if (/^(?:true|false)$/i.test(cell)) return 'boolean';
  if (PLAIN_NUMBER.test(cell)) return 'number';
  return /^[−-]?[1-9]/.test(cell) && GROUPED_FRACTION.test(cell) && isNumber(cell)
    ? 'number'
    : 'text';
}
