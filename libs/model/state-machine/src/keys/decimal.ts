/**
 * Which values are numbers, and how two of them compare. A number is written as in JSON, whatever
 * its content type, and may have leading zeros and white space around it. All its digits count.
 */

/** A longer value is no number. This bounds the work of a comparison. */
export const DECIMAL_BYTES_MAX = 256;

/** The number `sign` × 0.`digits` × 10^`exponent`. The digits neither begin nor end with 0. */
export interface Decimal {
  readonly sign: -1 | 0 | 1;
  readonly digits: string;
  readonly exponent: bigint;
}

const NUMBER = /^[ \t\r\n]*(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?[ \t\r\n]*$/;
const ZERO: Decimal = { sign: 0, digits: '', exponent: 0n };

/** Returns undefined if the value is no number. */
export function decimalOf(value: Uint8Array): Decimal | undefined {
  if (value.length > DECIMAL_BYTES_MAX) return undefined;
  // Do not decode as UTF-8, which would throw on invalid bytes.
  const match = NUMBER.exec(String.fromCharCode(...value));
  if (match === null) return undefined;
  const [, minus, whole = '', fraction = '', exponent = '0'] = match;
  const significant = (whole + fraction).replace(/^0+/, '');
  if (significant === '') return ZERO;
  return {
    sign: minus ? -1 : 1,
    digits: significant.replace(/0+$/, ''),
    exponent: BigInt(exponent) + BigInt(significant.length - fraction.length),
  };
}

/** Negative if `a` is less than `b`, 0 if they are equal, and otherwise positive. */
export function compareDecimals(a: Decimal, b: Decimal): number {
  if (a.sign !== b.sign) return a.sign - b.sign;
  if (a.exponent !== b.exponent) return a.exponent > b.exponent ? a.sign : -a.sign;
  if (a.digits === b.digits) return 0;
  return a.digits > b.digits ? a.sign : -a.sign;
}
