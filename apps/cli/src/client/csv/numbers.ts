/** Numbers with a decimal point or a decimal comma. A whole column decides which one it has. */
import { Unreadable } from '../import/imported.ts';
import { quoted } from '../json-scanner.ts';
import type { Decimal } from './options.ts';

function form(mark: string, group: string): RegExp {
  const whole = String.raw`\d*|[1-9]\d{0,2}(?:[${group} '’\u00a0\u202f]\d{3})+`;
  return new RegExp(
    String.raw`^([+−-]?)(?=[${mark}]?\d)(${whole})(?:[${mark}](\d*))?(e[+-]?\d+)?$`,
    'i',
  );
}

const FORMS = { point: form('.', ','), comma: form(',', '.') };

/** The number as JSON, with all its digits. Undefined: the cell is no finite number. */
export function numberText(cell: string, decimal: Decimal): string | undefined {
  const [, sign, whole, fraction, exponent = ''] = FORMS[decimal].exec(cell.trim()) ?? [];
  if (whole === undefined) return undefined;
  const minus = sign === '' || sign === '+' ? '' : '-';
  const digits = whole.replaceAll(/^0+|\D/g, '') || '0';
  const text = `${minus}${digits}${fraction ? `.${fraction}` : ''}${exponent}`;
  return Number.isFinite(Number(text)) ? text : undefined;
}

export function isNumber(cell: string): boolean {
  return (numberText(cell, 'point') ?? numberText(cell, 'comma')) !== undefined;
}

/** Describes the expected format in the error for a non-numeric cell. */
export function numberForm(decimal: Decimal): string {
  return `a number such as ${decimal === 'point' ? '21.5' : '21,5'}`;
}

export class DecimalSurvey {
  /** Locales with a decimal comma save semicolons, and there 1.234 may be a thousand. */
  #doubtsPoints: boolean;
  #decimal: Decimal | undefined;
  #hasCommas = false;
  #doubt: Unreadable | undefined;

  constructor(separator: string, given: Decimal | undefined) {
    this.#doubtsPoints = separator === ';';
    this.#decimal = given;
  }

  /** The first cell that can be read in only one way decides. */
  note(cell: string, line: number): void {
    if (this.#decimal !== undefined || !/[.,]/.test(cell)) return;
    const [point, comma] = [numberText(cell, 'point'), numberText(cell, 'comma')];
    if (point === comma) return;
    if (comma === undefined) this.#decimal = 'point';
    else if (point === undefined) this.#decimal = 'comma';
    else {
      this.#hasCommas ||= cell.includes(',');
      if (this.#doubt !== undefined) return;
      const cause = `${quoted(cell)} is ${point} with --decimal point, and ${comma} with --decimal comma: add one of them`;
      this.#doubt = new Unreadable(`line ${line}`, cause);
    }
  }

  /** The mark that was given, or that a cell has decided. */
  get mark(): Decimal | undefined {
    return this.#decimal;
  }

  /** A point is also in doubt if another column of the file has decimal commas. */
  compareWith(others: readonly DecimalSurvey[]): void {
    this.#doubtsPoints ||= others.some((other) => other.#decimal === 'comma');
  }

  /** Throws `Unreadable` if the column can be read in both ways. */
  result(): Decimal {
    const isOpen = this.#decimal === undefined && (this.#doubtsPoints || this.#hasCommas);
    if (isOpen && this.#doubt !== undefined) throw this.#doubt;
    return this.#decimal ?? 'point';
  }
}
