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
const CONTAINS_LONG_INTEGER = /(?:^|[:,[])\s*-?\d{16}/;
/** Matches the whole text of one such integer, and captures it without a trailing `.0`. */
const LONG_INTEGER = /^(-?\d{16,})(?:\.0+)?$/;

/** Maps objects and arrays to their rounded twins, and back. */
const roundedTwins = new WeakMap<object, unknown>();
const exactTwins = new WeakMap<object, unknown>();

/**
 * Restores the large integers that parsing rounded. `parsed` is the result of
 * `JSON.parse(text)`, and must have finite numbers and a limited depth.
 */
export function withLargeIntegers<Value>(parsed: Value, text: string): Value {
  return CONTAINS_LONG_INTEGER.test(text)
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

/**
 * Whether the document has an integer of at least 2^53 that JSON writes without an exponent. It
 * need not be an `ExactNumber`: a plain number of that size counts too.
 */
export function hasLargeInteger(json: unknown): boolean {
  if (typeof json === 'number')
    return !Number.isSafeInteger(json) && LONG_INTEGER.test(String(json));
  if (typeof json !== 'object' || json === null) return false;
  return isExactNumber(json) || Object.values(json).some(hasLargeInteger);
}

/**
 * `parsed` and `asWritten` are the same JSON value: `parsed` has rounded numbers, and `asWritten`
 * has them as in the text. Returns a copy of `parsed` with its large integers made exact, or
 * `parsed` itself if none was rounded. Records the twins of each container that is copied.
 */
function restoreLargeIntegers(parsed: unknown, asWritten: unknown): unknown {
  if (isExactNumber(asWritten)) return restoreNumber(parsed as number, asWritten);
  if (typeof parsed !== 'object' || parsed === null) return parsed;
  const members: [string, unknown][] = Object.entries(parsed);
  let hasChanged = false;
  for (const member of members) {
    const [name, rounded] = member;
    const restored = restoreLargeIntegers(rounded, Reflect.get(asWritten as object, name));
    if (restored !== rounded) hasChanged = true;
    member[1] = restored;
  }
  if (!hasChanged) return parsed;
  const exact = Array.isArray(parsed)
    ? members.map(([, value]) => value)
    : Object.fromEntries(members);
  roundedTwins.set(exact, parsed);
  exactTwins.set(parsed, exact);
  return exact;
}

/** Chooses the one representation of a number (see the invariant). */
function restoreNumber(double: number, asWritten: ExactNumber): unknown {
  const digits = LONG_INTEGER.exec(asWritten.rawJSON)?.[1];
  if (digits === undefined) return double;
  const doubleKeepsDigits = BigInt(digits) === BigInt(toComparableNumber(double));
  if (doubleKeepsDigits) return double;
  const hasTrailingPointZero = digits !== asWritten.rawJSON;
  return hasTrailingPointZero ? parseExactJson(digits) : asWritten;
}
