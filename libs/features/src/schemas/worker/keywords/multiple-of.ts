/**
 * `multipleOf` in decimal arithmetic, without a tolerance. A double is treated as the decimal that
 * it prints as, so 0.3 is a multiple of 0.1.
 */
import type { ExactNumber } from '@kvstore/std';

export function isMultiple(value: number | ExactNumber, divisor: number | ExactNumber): boolean {
  const arePlain = typeof value === 'number' && typeof divisor === 'number';
  if (arePlain && Number.isInteger(value) && Number.isSafeInteger(divisor)) {
    // Above 2^53, a double's exact value and its printed form can differ: 2^60 prints as
    // 1152921504606847000. The user may have written either, so the exact value is tried here, and
    // the printed form below.
    if (value % divisor === 0) return true;
    if (Number.isSafeInteger(value)) return false;
  }
  const [decimalValue, decimalDivisor] = [decimalOf(value), decimalOf(divisor)];
  const commonExponent = Math.min(decimalValue.exponent, decimalDivisor.exponent);
  const scaled = ({ digits, exponent }: Decimal): bigint =>
    digits * 10n ** BigInt(exponent - commonExponent);
  return divisor !== 0 && scaled(decimalValue) % scaled(decimalDivisor) === 0n;
}

/** digits × 10^exponent */
interface Decimal {
  readonly digits: bigint;
  readonly exponent: number;
}

/**
 * An `ExactNumber` here is always an integer that has too many digits for a double. Its `rawJSON`
 * holds those digits.
 */
export function decimalOf(value: number | ExactNumber): Decimal {
  if (typeof value !== 'number') return { digits: BigInt(value.rawJSON), exponent: 0 };
  const [mantissa = '', exponent] = value.toExponential().split('e');
  const [whole = '', fraction = ''] = mantissa.split('.');
  return { digits: BigInt(whole + fraction), exponent: Number(exponent) - fraction.length };
}
