import { typeOf } from '../../model/checks.ts';

/** Returns a text that is equal for equal data, whatever the order of its members. */
export function canonicalText(data: unknown): string {
  return JSON.stringify(data, canonical);
}

function canonical(_name: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (typeOf(value) !== 'Object') return value;
  return Object.fromEntries(Object.entries(value as object).sort(([a], [b]) => (a < b ? -1 : 1)));
}
