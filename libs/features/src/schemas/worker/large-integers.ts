/**
 * Preserves integers that a double would round. In schemas and values they are `ExactNumber`s,
 * which keep the JSON text. The validator, ajv, knows only doubles, so it gets a copy of the
 * document: the rounded twin. Our own schema keywords then look up the original: the exact twin.
 *
 * Invariant: each integer has one representation. An integer that keeps its digits when parsed as a
 * double and printed again, such as 9007199254740992, is a plain number. Any other integer, such as
 * 9007199254740993, is an `ExactNumber`.
 */
import { type ExactNumber, isExactNumber, parseExactJson } from '@kvstore/std';
import { decimalOf } from './keywords/multiple-of.ts';

/** Detects integers of 16 or more digits. It may also match inside a string. */
const LONG_INTEGER = /(?:^|[:,[])\s*-?\d{16}/;
const INTEGER = /^(-?\d{16,})(?:\.0+)?$/;

/** Maps objects and arrays to their rounded twins, and back. */
const roundedTwins = new WeakMap<object, unknown>();
const exactTwins = new WeakMap<object, unknown>();

/**
 * Restores the large integers that parsing rounded. `parsed` is the result of
 * `parseJsonText(text)`, and must have finite numbers and a limited depth.
 */
export function withLargeIntegers<Value>(parsed: Value, text: string): Value {
  return LONG_INTEGER.test(text)
    ? (restoreLargeIntegers(parsed, parseExactJson(text)) as Value)
    : parsed;
}

/** Returns the rounded twin of a result of `withLargeIntegers`, or of a part of such a result. */
export function roundLargeIntegers<Value>(json: Value): Value {
  if (typeof json !== 'object' || json === null) return json;
  return (isExactNumber(json) ? Number(json.rawJSON) : (roundedTwins.get(json) ?? json)) as Value;
}

/**
 * Returns the exact original of the rounded value `json`, which is `parent[name]`. A number cannot
 * be a `WeakMap` key, so its original is read from the parent's exact twin.
 */
export function exactOriginalOf<Value>(
  json: Value,
  parent: object | undefined,
  name: string | number,
): Value {
  if (typeof json === 'object' && json !== null) return (exactTwins.get(json) ?? json) as Value;
  if (typeof json !== 'number' || parent === undefined) return json;
  return ((exactTwins.get(parent) ?? parent) as Record<string, Value>)[name] ?? json;
}

/**
 * Converts a number so that `<` and `>` between converted numbers are exact. A large double becomes
 * the integer that it prints as.
 */
export function toComparableNumber(number: number | ExactNumber): number | bigint {
  if (typeof number === 'number' && Math.abs(number) <= Number.MAX_SAFE_INTEGER) return number;
  const { digits, exponent } = decimalOf(number);
  return digits * 10n ** BigInt(exponent);
}

/** Whether the document has an integer of at least 2^53 that JSON writes without an exponent. */
export function hasLargeInteger(json: unknown): boolean {
  if (typeof json === 'number') return !Number.isSafeInteger(json) && INTEGER.test(String(json));
  if (typeof json !== 'object' || json === null) return false;
  return isExactNumber(json) || Object.values(json).some(hasLargeInteger);
}

/**
 * `parsed` and `written` are the same JSON value: `parsed` has rounded numbers, and `written` has
 * them as in the text. Returns `parsed` with its large integers made exact, and records the twins
 * of each container that changed.
 */
function restoreLargeIntegers(parsed: unknown, written: unknown): unknown {
  if (isExactNumber(written)) {
    const [, digits] = INTEGER.exec(written.rawJSON) ?? [];
    // Keep the plain number if the text is not a long integer, or if the double prints as that same
    // integer.
    if (digits === undefined || BigInt(digits) === BigInt(toComparableNumber(parsed as number)))
      return parsed;
    // Drop a trailing `.0`, so that the integer has only one representation.
    return digits === written.rawJSON ? written : parseExactJson(digits);
  }
  if (typeof parsed !== 'object' || parsed === null) return parsed;
  const before = Object.entries(parsed);
  const after = before.map(
    ([name, each]) =>
      [name, restoreLargeIntegers(each, Reflect.get(written as object, name))] as const,
  );
  if (after.every(([, each], i) => each === before[i]?.[1])) return parsed;
  const exact = Array.isArray(parsed) ? after.map(([, each]) => each) : Object.fromEntries(after);
  roundedTwins.set(exact, parsed);
  exactTwins.set(parsed, exact);
  return exact;
}
