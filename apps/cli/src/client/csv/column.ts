/**
 * One column of a CSV file. The column has a single JSON type. Unless an option gives it, the type
 * is number if all its cells are numbers, boolean if all are booleans, and otherwise text.
 *
 * The file is therefore read twice. The first pass calls `examineRow` to detect the type, and the
 * second calls `toJsonMember`. The detection is cautious: a cell such as `007` can be read as a
 * number (`isNumber`), but is detected as text (`typeOf`). Where a cell has two plausible
 * readings, the doubts below name the option for each, and the file is refused.
 */
import { Unreadable } from '../import/imported.ts';
import { quoted } from '../quoted.ts';
import { columnNameOrPosition, type Row } from './csv-file.ts';
import {
  DecimalMarkDetector,
  equalsMissingValue,
  isNumber,
  isUndeclaredSentinel,
  NO_VALUE,
  describeNumberFormat,
  toJsonNumber,
  unitOf,
  withoutUnit,
} from './numbers.ts';
import { formatOption, type CsvOptions, type DecimalMark } from './options.ts';

export interface CellOptions extends CsvOptions {
  readonly separator: string;
  /** In the key column, no cell stands for a missing value. */
  readonly isKey?: boolean;
  /** Cells that count as empty. In a column of numbers, so does any equal number. */
  readonly missing?: readonly string[] | undefined;
  /** Units, such as `kg`, that are stripped from cells so that they can be read as numbers. */
  readonly units?: readonly string[] | undefined;
}

interface CellExample {
  readonly cell: string;
  readonly line: number;
}

export type ColumnType = 'text' | 'number' | 'boolean';

/**
 * Matches cells that are certainly numbers. Other numeric-looking cells may be codes that must stay
 * text: `007`, `+4930123`, `555 123 456`, `12e3`, or an id of 16 digits.
 */
const PLAIN_NUMBER = /^[−-]?(?:0|[1-9]\d{0,14})(?:[.,]\d+)?(?:e[+-]\d+)?$/i;
/**
 * Matches a cell that ends in a fraction, and may have thousands separators before it, such as
 * `1,234.5`.
 */
const GROUPED_FRACTION = /^[^.]*[.]\d+$|^[^,]*,\d+$/;
/** Distinguishes `5 kg` and `$5` from codes such as `12a`. */
const UNIT_SIGN = /[\p{Sc}%°\s]/u;
const NULL_MARKER = /^(?:NULL|null|NA|#N\/A|\\N)$/;
/** Among numbers or booleans, these can only mean that the value is missing. */
const NO_NUMBER = /^(?:nan|null|#?n\/?a|\\n)$/i;
/** A list of ids has no sign, no leading zero, and no thousands separator. */
const NOT_A_LIST = /^[−-]|^0,|,0\d|[.]/;
/** `1 002` may be a code, but beside plain numbers it may also have a thousands separator. */
const SPACED_THOUSANDS = /^[−-]?[1-9]\d{0,2}(?:[\s'’]\d{3})+$/;
const SPREADSHEET_ERROR = /^#.+[!?]$/;
const ESCAPE = /\\[nrt\\']/;
/** The longest text that may be a marker for a missing value, such as `unavailable`. */
const MISSING_MARKER_CHARS_MAX = 30;

export class Column {
  readonly name: string;
  readonly index: number;
  readonly decimalDetector: DecimalMarkDetector;
  readonly #header: Row;
  readonly #options: CellOptions;
  /** True if the type was passed to the constructor, and so is not detected from the cells. */
  readonly #isTypeGiven: boolean;
  #type: ColumnType | undefined;
  /** A column has one unit: 5 g and 5 kg must not become the same number. */
  #unit: string | undefined;
  /** Whether some cell looks like a number, perhaps with a unit, even if the column is text. */
  #hasNumbers = false;
  /**
   * Whether some unquoted cell holds text, as opposed to a number or a marker for a missing value.
   * Such a cell suggests that the program that wrote the file does not quote text.
   */
  #hasUnquotedText = false;
  /** Whether some cell is not in quotes. If all cells of a file are, quotes say nothing about types. */
  hasUnquotedCell = false;
  /** Whether some cell has digits but is no quantity, such as `007` or `12a`. */
  #hasCodes = false;
  /** The number of quantities, such as `5` or `5 kg`, minus the number of other cells. */
  #quantityLead = 0;
  #hasPlainNumbers = false;
  #hasSpacedThousands = false;
  #mayBeLists = true;
  #firstNonNumber: CellExample | undefined;
  #firstWithEscape: CellExample | undefined;
  #firstNullMarker: CellExample | undefined;
  /** The first number that may stand for a missing value, such as -999. */
  #firstSentinel: CellExample | undefined;
  #firstRoundedId: CellExample | undefined;
  #firstWithComma: CellExample | undefined;
  #firstNeedlesslyQuoted: CellExample | undefined;

  constructor(header: Row, index: number, type: ColumnType | undefined, options: CellOptions) {
    this.name = header.cells[index] ?? '';
    this.index = index;
    this.decimalDetector = new DecimalMarkDetector(options.separator, options.decimal);
    this.#header = header;
    this.#options = options;
    this.#isTypeGiven = type !== undefined;
    this.#type = type;
  }

  /**
   * Examines this column's cell of a row, during the first pass over the file. `isQuoted` says
   * whether the cell was in quotes. Detects the column's unit, decimal mark and type, and keeps the
   * first example of each kind of suspicious cell (`#first…`) for the doubts below.
   */
  examineRow(row: Row, isQuoted: boolean): void {
    const { line } = row;
    const rawCell = this.#cellOf(row);
    if (rawCell === '') return;
    this.#unit ??= this.#options.units?.find((unit) => withoutUnit(rawCell, unit) !== rawCell);
    const cell = withoutUnit(rawCell, this.#unit);
    const hadUnit = cell !== rawCell;
    this.decimalDetector.observeCell(cell, line);
    this.#examineQuoting(cell, line, isQuoted, hadUnit);
    if (this.#isTypeGiven) return;
    this.#noteIfSuspicious(cell, line, isQuoted, hadUnit);
    const isNoNumber = !isQuoted && this.#options.isKey !== true && NO_NUMBER.test(cell);
    if (!isNoNumber) this.#detectType(cell, line, hadUnit);
  }

  /** Collects the evidence for `quoteDoubt` and `describeQuotedCell`. */
  #examineQuoting(cell: string, line: number, isQuoted: boolean, hadUnit: boolean): void {
    if (isQuoted) {
      if (!hadUnit && this.#needsNoQuotes(cell)) this.#firstNeedlesslyQuoted ??= { cell, line };
      return;
    }
    this.hasUnquotedCell = true;
    this.#hasUnquotedText ||= !NO_VALUE.test(cell) && !isNumber(cell);
    if (ESCAPE.test(cell)) this.#firstWithEscape ??= { cell, line };
  }

  /** Notes cells that may not mean what they seem to: `1,2`, `-999`, `1.23457E+15` and `NULL`. */
  #noteIfSuspicious(cell: string, line: number, isQuoted: boolean, hadUnit: boolean): void {
    if (!hadUnit && cell.includes(',')) this.#firstWithComma ??= { cell, line };
    this.#mayBeLists &&= !NOT_A_LIST.test(cell);
    if (isUndeclaredSentinel(cell, this.#options.missing)) this.#firstSentinel ??= { cell, line };
    if (looksLikeRoundedId(cell)) this.#firstRoundedId ??= { cell, line };
    if (!isQuoted && NULL_MARKER.test(cell)) this.#firstNullMarker ??= { cell, line };
  }

  /** The first cell sets the column's type. A cell of another type turns the column into text. */
  #detectType(cell: string, line: number, hadUnit: boolean): void {
    const cellType = hadUnit ? 'number' : typeOf(cell);
    if (this.#type === undefined) this.#type = cellType;
    else if (this.#type !== cellType) this.#type = 'text';
    if (cellType !== 'number') this.#firstNonNumber ??= { cell, line };
    const isQuantity =
      cellType === 'number' || (UNIT_SIGN.test(cell) && unitOf(cell) !== undefined);
    this.#hasNumbers ||= isQuantity || isNumber(cell);
    this.#quantityLead += isQuantity ? 1 : -1;
    this.#hasPlainNumbers ||= cellType === 'number';
    if (isQuantity || SPREADSHEET_ERROR.test(cell)) return;
    if (SPACED_THOUSANDS.test(cell)) this.#hasSpacedThousands = true;
    else this.#hasCodes ||= /\d/.test(cell);
  }

  /** The name or the position by which an option can refer to this column. */
  get nameOrPosition(): string {
    return columnNameOrPosition(this.#header, this.index);
  }

  /** Whether the cells are mostly quantities, and the others are words such as `unavailable`. */
  get #mayBeNumbers(): boolean {
    if (this.#hasCodes || this.#options.isKey === true) return false;
    return this.#quantityLead >= 0 || (this.#hasPlainNumbers && this.#hasSpacedThousands);
  }

  /** Explains why a column of codes or words is text, although some of its cells are numbers. */
  get textWarning(): string | undefined {
    if (!this.#hasNumbers || this.#firstNonNumber === undefined || this.#mayBeNumbers)
      return undefined;
    const remedy = this.#remedyFor(this.#firstNonNumber.cell);
    return `the column ${quoted(this.name)} is stored as text, because of ${describeCell(this.#firstNonNumber)}: ${remedy}, or confirm text with ${this.#asText}`;
  }

  /** The doubts about the values of a column that is not the key. */
  *valueDoubts(): Generator<string> {
    const asNumbers = formatOption('number-columns', this.nameOrPosition);
    if (this.#hasNumbers && this.#firstNonNumber !== undefined && this.#mayBeNumbers) {
      yield `the column ${quoted(this.name)} has numbers, but also ${describeCell(this.#firstNonNumber)}: ${this.#remedyFor(this.#firstNonNumber.cell)}, or store text with ${this.#asText}`;
    }
    if (this.#firstNullMarker !== undefined && (this.#type ?? 'text') === 'text') {
      yield `${describeCell(this.#firstNullMarker)} may stand for no value: ${this.#remedyFor(this.#firstNullMarker.cell)}, or store text with ${this.#asText}`;
    }
    if (this.#firstSentinel !== undefined && this.#type === 'number')
      yield describeSentinel(this.#firstSentinel, asNumbers);
    if (this.#firstRoundedId !== undefined) {
      yield `${describeCell(this.#firstRoundedId)} looks rounded by a spreadsheet: save the column with all its digits, or keep it with ${this.#type === 'number' ? asNumbers : this.#asText}`;
    }
  }

  get #asText(): string {
    return formatOption('text-columns', this.nameOrPosition);
  }

  /**
   * The doubt about quotes and backslashes in tab-separated text. Many programs write that format
   * without quoting, so `\n` may be a line break, and the quotes in `"Heroes"` may be part of the
   * value. There is none if `--quote` was given, or if all text in the column is quoted.
   */
  get quoteDoubt(): string | undefined {
    const { separator, quote } = this.#options;
    if (separator !== '\t' || quote !== undefined || !this.#hasUnquotedText) return undefined;
    if (this.#firstWithEscape !== undefined) {
      return `${describeCell(this.#firstWithEscape)} has backslashes: --quote escapes decodes them, and --quote double keeps them`;
    }
    if (this.#firstNeedlesslyQuoted === undefined) return undefined;
    return `${describeCell(this.#firstNeedlesslyQuoted)} is in quotes: --quote none keeps them, and --quote double removes them`;
  }

  /**
   * Describes the first needlessly quoted cell, such as `"12"`, whose quotes suggest that it was
   * meant as text. Returns undefined unless the column was detected to be of `type`.
   */
  describeQuotedCell(type: ColumnType): string | undefined {
    if (this.#isTypeGiven || this.#type !== type) return undefined;
    return this.#firstNeedlesslyQuoted && describeCell(this.#firstNeedlesslyQuoted);
  }

  /**
   * Checks a column of numbers with decimal commas, because a cell such as `1,2` may really be a
   * list. That is plausible if another column (`columnWithDecimalPoints`) uses decimal points, or if
   * commas also separate the cells.
   */
  commaDoubt(columnWithDecimalPoints: Column | undefined): string | undefined {
    if (this.#firstWithComma === undefined || !this.hasDecimalMark('comma')) return undefined;
    const isPlausible = this.#options.separator === ',' && this.#mayBeLists;
    if (columnWithDecimalPoints === undefined && !isPlausible) return undefined;
    return `${describeCell(this.#firstWithComma)} may be a list or a number: add ${this.#asText} or ${formatOption('number-columns', this.nameOrPosition)}`;
  }

  hasDecimalMark(mark: DecimalMark): boolean {
    return this.#type === 'number' && this.decimalDetector.knownMark === mark;
  }

  /** Returns the cell as `"name":value`, or undefined if it is empty. Throws `Unreadable`. */
  toJsonMember(row: Row): string | undefined {
    const cell = this.#cellOf(row);
    if (cell === '' || this.#isMissingNumber(cell)) return undefined;
    if (this.#isDetectedAsNonText && NO_NUMBER.test(cell)) return undefined;
    if (this.name !== '')
      return `${JSON.stringify(this.name)}:${this.#toJsonValue(cell, row.line)}`;
    throw new Unreadable(
      `line ${row.line}`,
      `column ${this.index + 1} has no name: choose the others with --columns, or name all with --skip-lines ${this.#header.line} --header A,B`,
    );
  }

  get #isDetectedAsNonText(): boolean {
    return !this.#isTypeGiven && (this.#type === 'number' || this.#type === 'boolean');
  }

  #cellOf({ cells }: Row): string {
    const cell = cells[this.index] ?? '';
    return this.#options.missing?.includes(cell) === true ? '' : cell;
  }

  /** Whether the cell is numerically equal to one of the `missing` markers, as `-999.0` is to `-999`. */
  #isMissingNumber(cell: string): boolean {
    const { missing } = this.#options;
    return (
      this.#type === 'number' &&
      equalsMissingValue(withoutUnit(cell, this.#unit), this.decimalDetector.resolveMark(), missing)
    );
  }

  #needsNoQuotes(cell: string): boolean {
    const { separator } = this.#options;
    // Excel also quotes commas in tab-separated text.
    if (separator === '\t' && cell.includes(',')) return false;
    return !cell.includes(separator) && !/["\r\n]|^\s|\s$/.test(cell);
  }

  #toJsonValue(cell: string, line: number): string {
    if (this.#type === 'boolean') return cell.toLowerCase();
    if (this.#type !== 'number') return JSON.stringify(cell);
    const decimal = this.decimalDetector.resolveMark();
    const number = withoutUnit(cell, this.#unit);
    const text = toJsonNumber(number, decimal);
    if (text !== undefined) return text;
    const remedy = isNumber(number)
      ? `write ${describeNumberFormat(decimal)}`
      : this.#remedyFor(cell);
    throw new Unreadable(
      `line ${line}`,
      `${quoted(this.name)} is ${quoted(cell)}: ${remedy}, or name the column in --text-columns`,
    );
  }

  /** Returns advice on how to store the column as numbers despite this cell. */
  #remedyFor(cell: string): string {
    if (isNumber(cell))
      return `store numbers with ${formatOption('number-columns', this.nameOrPosition)}`;
    return remedyForText(cell, this.#unit) ?? 'correct the cell';
  }
}

/**
 * Suggests the option that handles a non-numeric cell in a numeric column. `unitInUse` is the unit
 * of the other cells.
 */
export function remedyForText(cell: string, unitInUse: string | undefined): string | undefined {
  const unit = unitOf(cell);
  if (unit !== undefined) {
    return unitInUse === undefined
      ? `drop the unit with ${formatOption('unit', unit)}`
      : `convert it to ${quoted(unitInUse)}`;
  }
  // A short text without control characters or the digits 1 to 9 may stand for a missing value.
  const mayMeanMissing =
    cell.length <= MISSING_MARKER_CHARS_MAX && !/[1-9\p{Cc}]/u.test(cell) && !isNumber(cell);
  return mayMeanMissing ? `leave out such values with ${formatOption('missing', cell)}` : undefined;
}

export function describeSentinel(example: CellExample, asNumber: string): string {
  return `${describeCell(example)} may stand for no value: ${formatOption('missing', example.cell)} leaves it out, and ${asNumber} stores the number`;
}

function describeCell({ cell, line }: CellExample): string {
  return `${quoted(cell)} in line ${line}`;
}

/**
 * Whether the cell looks like a long id that has lost digits. Spreadsheets save an integer of
 * twelve or more digits as `1.23457E+15`.
 */
export function looksLikeRoundedId(cell: string): boolean {
  return /^\d(?:[.,]\d+)?E\+(?:1[1-9]|2\d)$/.test(cell);
}

function typeOf(cell: string): ColumnType {
  if (/^(?:true|false)$/i.test(cell)) return 'boolean';
  if (PLAIN_NUMBER.test(cell)) return 'number';
  const startsWithNonZeroDigit = /^[−-]?[1-9]/.test(cell);
  const isGroupedNumber = startsWithNonZeroDigit && GROUPED_FRACTION.test(cell) && isNumber(cell);
  return isGroupedNumber ? 'number' : 'text';
}
