/**
 * Helpers for plain data: objects and arrays like those that `JSON.parse` returns, including those
 * from another realm.
 */
import { typeOf } from './checks.ts';

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeOf(value) !== 'Object') return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** Deep equality of plain data and dates. Instances of other classes are compared by identity. */
export function isSame(one: unknown, other: unknown): boolean {
  if (Object.is(one, other)) return true;
  if (Array.isArray(one) && Array.isArray(other)) {
    return one.length === other.length && one.every((item, i) => isSame(item, other[i]));
  }
  if (typeOf(one) === 'Date' && typeOf(other) === 'Date') return Number(one) === Number(other);
  if (!isRecord(one) || !isRecord(other)) return false;
  const names = Object.keys(one);
  if (names.length !== Object.keys(other).length) return false;
  return names.every((name) => Object.hasOwn(other, name) && isSame(one[name], other[name]));
}
