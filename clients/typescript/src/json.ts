/**
 * `JSON.stringify` that refuses what it would lose. `toJSON`, class instances and `undefined` members are written as
 * `JSON.stringify` writes them.
 */
import { invalid, shown, typeOf } from './checks.ts';
import { KvError } from './errors.ts';

/** Undefined for `undefined`. */
export function toJson(value: unknown): string | undefined {
  try {
    // A replacer makes JSON.stringify several times slower.
    return isPlainData(value, 0) ? JSON.stringify(value) : JSON.stringify(value, refuseLoss);
  } catch (thrown) {
    if (KvError.is(thrown)) throw thrown;
    const reason = (thrown as Partial<Error> | undefined)?.message ?? shown(thrown);
    throw invalid(`the value cannot be written as JSON: ${reason}`, thrown);
  }
}

/** It also ends the walk through a cycle. */
const PLAIN_DEPTH_MAX = 32;

/** Only what `JSON.parse` could have returned, and `undefined`. */
function isPlainData(value: unknown, depth: number): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (value === null || value === undefined) return true;
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean';
  if (depth === PLAIN_DEPTH_MAX || 'toJSON' in value) return false;
  if (Array.isArray(value)) return value.every((item) => isPlainData(item, depth + 1));
  if (Object.getPrototypeOf(value) !== Object.prototype || Symbol.toStringTag in value)
    return false;
  for (const member in value) {
    if (!isPlainData((value as Record<string, unknown>)[member], depth + 1)) return false;
  }
  return true;
}

function refuseLoss(this: Record<string, unknown>, member: string, value: unknown): unknown {
  const isInvalidDate = value === null && typeOf(this[member]) === 'Date';
  if (!isInvalidDate && !isLost(value, this)) return value;
  const what = isInvalidDate ? 'an invalid Date' : shown(value);
  const where = member === '' ? '' : ` (member ${shown(member)})`;
  throw invalid(
    `JSON cannot hold ${what}${where}: convert it to a string, a finite number, an array or a plain object`,
  );
}

function isLost(value: unknown, holder: object): boolean {
  if (typeof value === 'number') return !Number.isFinite(value);
  if (typeof value === 'bigint' || typeof value === 'symbol') return true;
  // A function of a class instance is a method.
  if (typeof value === 'function') return Array.isArray(holder) || isPlain(holder);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  const type = typeOf(value);
  if (type === 'Object' || type === 'String' || type === 'Boolean') return false;
  if (type === 'Number') return !Number.isFinite(Number(value));
  if (type === 'Error' || type === 'Map' || type === 'Set' || ArrayBuffer.isView(value))
    return true;
  // Built-in objects, such as a RegExp or a Promise, have their content in no member.
  return Object.keys(value).length === 0;
}

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
