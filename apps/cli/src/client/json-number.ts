const DECIMAL = /^(?:\+|(-))?(0|[1-9]\d*)?(?:\.(\d*))?(e[+-]?\d+)?$/i;

/**
 * Spells a decimal number of YAML or TOML as JSON does, with all its digits: `+.50` is `0.50`.
 * Returns undefined for other numbers, such as `007`, `0xff` and `inf`.
 */
export function toJsonNumber(source: string): string | undefined {
  const match = DECIMAL.exec(source.replaceAll('_', ''));
  const [, sign = '', whole, fraction, exponent = ''] = match ?? [];
  if (whole === undefined && !fraction) return undefined;
  return `${sign}${whole ?? '0'}${fraction === undefined ? '' : `.${fraction || '0'}`}${exponent}`;
}
