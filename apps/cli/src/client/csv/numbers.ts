/**
 * Parses numbers with a decimal point or a decimal comma. The decimal mark is detected for a whole
 * column. Also recognizes units, and the markers that stand for a missing number.
 */
import { Unreadable } from '../import/imported.ts';
import { quoted } from '../quoted.ts';
import type { DecimalMark } from './options.ts';

/**
 * Builds the pattern of a number, which captures the sign, the whole part, the fraction and the
 * exponent. Besides `thousandsSeparator`, a space or an apostrophe may separate thousands.
 */
function numberPattern(decimalMark: string, thousandsSeparator: string): RegExp {
  // The whole part: either plain digits, or groups of three digits with separators.
  const whole = String.raw`\d*|[1-9]\d{0,2}(?:[${thousandsSeparator} '’\u00a0\u202f]\d{3})+`;
  // The whole part or the fraction may be empty, as in `.5` and `5.`, but not both.
  const hasDigit = String.raw`(?=[${decimalMark}]?\d)`;
  const fraction = String.raw`(?:[${decimalMark}](\d*))?`;
  return new RegExp(String.raw`^([+−-]?)${hasDigit}(${whole})${fraction}(e[+-]?\d+)?$`, 'i');
}

const NUMBER_PATTERNS = { point: numberPattern('.', ','), comma: numberPattern(',', '.') };

/** Returns the number as JSON with all its digits, or undefined if the cell is not a finite number. */
export function toJsonNumber(cell: string, decimal: DecimalMark): string | undefined {
  const [, sign, whole, fraction, exponent = ''] = NUMBER_PATTERNS[decimal].exec(cell.trim()) ?? [];
  if (whole === undefined) return undefined;
  const minus = sign === '' || sign === '+' ? '' : '-';
  // Remove leading zeros and thousands separators.
  const digits = whole.replaceAll(/^0+|\D/g, '') || '0';
  const text = `${minus}${digits}${fraction ? `.${fraction}` : ''}${exponent}`;
  return Number.isFinite(Number(text)) ? text : undefined;
}

export function isNumber(cell: string): boolean {
  return (toJsonNumber(cell, 'point') ?? toJsonNumber(cell, 'comma')) !== undefined;
}

/** The usual spellings of a missing number. */
export const NO_VALUE = /^(?:|-|nan|null|none|#?n\/?a|\\n)$/i;

/**
 * The numbers that weather services and data loggers write for a missing value, such as `-999` and
 * `-9999.9`.
 */
const SENTINEL = /^-9{3,5}(?:[.,](?:0+|9{1,2}))?$/;

/**
 * Whether the cell looks like a sentinel, but is not among the `missingValues` that the user has
 * declared with `--missing`.
 */
export function isUndeclaredSentinel(
  cell: string,
  missingValues: readonly string[] | undefined,
): boolean {
  return (
    SENTINEL.test(cell) &&
    !equalsMissingValue(cell, cell.includes(',') ? 'comma' : 'point', missingValues)
  );
}

/**
 * Whether the cell numerically equals one of the declared missing values, as `-999.0` equals
 * `-999`. A declared value may be written with a decimal point even if the column uses commas.
 */
export function equalsMissingValue(
  cell: string,
  decimal: DecimalMark,
  missingValues: readonly string[] = [],
): boolean {
  return missingValues.some((missingValue) => {
    const missingNumber =
      toJsonNumber(missingValue, decimal) ?? toJsonNumber(missingValue, 'point');
    return missingNumber !== undefined && isSameNumber(missingNumber, toJsonNumber(cell, decimal));
  });
}

/**
 * Compares the digits as well as the values, because two different large integers can round to the
 * same double.
 */
function isSameNumber(a: string, b: string | undefined): boolean {
  return (
    b !== undefined && Number(a) === Number(b) && significantDigits(a) === significantDigits(b)
  );
}

/** Returns the digits before any exponent, without leading and trailing zeros. */
function significantDigits(text: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(text.replaceAll(/e.*|\D/gi, ''))?.[0] ?? '';
}

/** Captures a currency symbol before a number, or a unit after its last digit. */
const UNIT = /^[−-]?(\p{Sc})|\d\s?([\p{L}\p{Sc}°%‰℃℉][\p{L}/²³]{0,9})$/u;

/** Returns the unit of a cell such as `21.5 °C` or `$5`. */
export function unitOf(cell: string): string | undefined {
  const [, before, after] = UNIT.exec(cell) ?? [];
  const unit = before ?? after;
  // The match counts as a unit only if the rest of the cell is a number. `withoutUnit` tests that:
  // it returns any other cell unchanged.
  return unit !== undefined && withoutUnit(cell, unit) !== cell ? unit : undefined;
}

/** Strips `unit` from a number that has it as a prefix or suffix. Any other cell is returned unchanged. */
export function withoutUnit(cell: string, unit: string | undefined): string {
  if (unit === undefined) return cell;
  const sign = /^[−-]/.exec(cell)?.[0] ?? '';
  let number = cell;
  if (cell.endsWith(unit)) number = cell.slice(0, -unit.length).trim();
  else if (cell.startsWith(unit, sign.length))
    number = sign + cell.slice(sign.length + unit.length).trim();
  return isNumber(number) ? number : cell;
}

/** Describes the expected format in the error for a non-numeric cell. */
export function describeNumberFormat(decimal: DecimalMark): string {
  return `a number such as ${decimal === 'point' ? '21.5' : '21,5'}`;
}

/**
 * Detects the decimal mark of one column. A cell such as `1.5` or `1,5` settles the mark, whereas
 * `1.234` and `1,234` are ambiguous. If there are only ambiguous cells, the user must choose, unless
 * other columns use points and nothing suggests a decimal comma.
 */
export class DecimalMarkDetector {
  /**
   * Whether the point in 1.234 may be a thousands separator. True if the file seems to come from a
   * locale with decimal commas: semicolons separate its cells, or another column has decimal
   * commas.
   */
  #pointMayGroupThousands: boolean;
  #decimalMark: DecimalMark | undefined;
  #hasAmbiguousCommas = false;
  #otherColumnsUsePoints = false;
  /** The first cell that is a valid number with either decimal mark, such as `1,234`. */
  #firstAmbiguous: { readonly cell: string; readonly line: number } | undefined;

  constructor(separator: string, given: DecimalMark | undefined) {
    this.#pointMayGroupThousands = separator === ';';
    this.#decimalMark = given;
  }

  /** The first unambiguous cell determines the decimal mark. */
  observeCell(cell: string, line: number): void {
    if (this.#decimalMark !== undefined || !/[.,]/.test(cell)) return;
    const [withPoint, withComma] = [toJsonNumber(cell, 'point'), toJsonNumber(cell, 'comma')];
    // Equal results are no evidence. For example, both are undefined if the cell is not a number.
    if (withPoint === withComma) return;
    if (withComma === undefined) this.#decimalMark = 'point';
    else if (withPoint === undefined) this.#decimalMark = 'comma';
    else {
      this.#hasAmbiguousCommas ||= cell.includes(',');
      this.#firstAmbiguous ??= { cell, line };
    }
  }

  /** The decimal mark, as given by the user or detected from a cell. */
  get knownMark(): DecimalMark | undefined {
    return this.#decimalMark;
  }

  /** Uses the decimal marks of the file's other columns as evidence for or against a decimal point. */
  considerOtherColumns(others: { readonly hasPoints: boolean; readonly hasCommas: boolean }): void {
    this.#pointMayGroupThousands ||= others.hasCommas;
    this.#otherColumnsUsePoints = others.hasPoints;
  }

  /** Returns the column's decimal mark. Throws `Unreadable` if the mark is ambiguous. */
  resolveMark(): DecimalMark {
    if (this.#decimalMark !== undefined) return this.#decimalMark;
    if (this.#firstAmbiguous === undefined) return 'point';
    if (this.#otherColumnsUsePoints && !this.#isCommaPlausible) return 'point';
    const { cell, line } = this.#firstAmbiguous;
    throw new Unreadable(
      `line ${line}`,
      `${quoted(cell)} is ${toJsonNumber(cell, 'point')} with --decimal point, and ${toJsonNumber(cell, 'comma')} with --decimal comma: add one of them`,
    );
  }

  /** Whether anything suggests a decimal comma. Ambiguous cells then need the user's choice. */
  get #isCommaPlausible(): boolean {
    return this.#pointMayGroupThousands || this.#hasAmbiguousCommas;
  }
}
