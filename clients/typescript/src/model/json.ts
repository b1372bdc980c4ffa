/**
 * Converts values to and from JSON. Both built-in functions can change data silently:
 * `JSON.stringify` turns a Map into `{}`, and `JSON.parse` rounds large integers and has a bug in
 * some versions of Node.js.
 *
 * Invariant: an integer is written back with the digits that it was read with. One that a number
 * would change is a `bigint`.
 */
import { invalid, describeValue, typeOf } from './checks.ts';
import { KvError } from './errors.ts';

/**
 * Like `JSON.stringify`, but throws on data that JSON would lose, such as a Map or NaN. `toJSON`,
 * class instances and `undefined` members behave as usual, and a `bigint` is written as a number.
 * Returns undefined if the value is undefined.
 */
export function toJson(value: unknown): string | undefined {
  try {
    // A replacer makes `JSON.stringify` several times slower, so plain data is written without one.
    return isPlainData(value, 0) ? JSON.stringify(value) : JSON.stringify(value, refuseLoss);
  } catch (thrown) {
    if (KvError.is(thrown)) throw thrown;
    const reason = (thrown as Partial<Error> | undefined)?.message ?? describeValue(thrown);
    throw invalid(`the value cannot be written as JSON: ${reason}`, thrown);
  }
}

/** The depth limit also stops the walk on a cycle. */
const PLAIN_DEPTH_MAX = 32;

/**
 * Whether the value certainly contains only what `JSON.parse` could have returned, and `undefined`.
 */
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

/**
 * A replacer for `JSON.stringify`. `value` has already passed through `toJSON`, which turns an
 * invalid Date into null. `this[member]` is the original.
 */
function refuseLoss(this: Record<string, unknown>, member: string, value: unknown): unknown {
  if (typeof value === 'bigint') return rawJsonFor(value)(String(value));
  const isInvalidDate = value === null && typeOf(this[member]) === 'Date';
  if (!isInvalidDate && !isLostInJson(value, this)) return value;
  const what = isInvalidDate ? 'an invalid Date' : describeValue(value);
  const where = member === '' ? '' : ` (member ${describeValue(member)})`;
  throw invalid(
    `JSON cannot hold ${what}${where}: convert it to a string, a finite number, an array or a plain object`,
  );
}

/** Returns `JSON.rawJSON`, without which `integer` cannot be written. */
function rawJsonFor(integer: bigint | string): (text: string) => unknown {
  const { rawJSON } = JSON as { readonly rawJSON?: (text: string) => unknown };
  if (rawJSON !== undefined) return rawJSON;
  throw invalid(
    `the integer ${describeValue(String(integer))} needs JSON.rawJSON, which this runtime lacks: upgrade it, or use entry.text() and patch()`,
  );
}

/** `holder` is the object or array that contains the value. */
function isLostInJson(value: unknown, holder: object): boolean {
  if (typeof value === 'number') return !Number.isFinite(value);
  if (typeof value === 'symbol') return true;
  // On a class instance, a function is a method and may be dropped. Anywhere else it counts as lost
  // data.
  if (typeof value === 'function') return Array.isArray(holder) || isPlainObject(holder);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  // `typeOf` returns the name of the built-in type. 'String', 'Boolean' and 'Number' are boxed
  // primitives, which JSON unwraps.
  const type = typeOf(value);
  if (type === 'Object' || type === 'String' || type === 'Boolean') return false;
  if (type === 'Number') return !Number.isFinite(Number(value));
  if (type === 'Error' || type === 'Map' || type === 'Set' || ArrayBuffer.isView(value))
    return true;
  // Any other type is lost if it would be written as `{}`, like a RegExp or a Promise.
  return Object.keys(value).length === 0;
}

/**
 * Tests the length of the prototype chain, which also works for objects from another realm, such as
 * an iframe.
 */
function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** Matches a member name that contains an escape. There are rare false positives. */
const ESCAPED_NAME = /\\.[^"\\]*"\s*:/;

/** 2^53 has 16 digits. Written out, the pattern lets V8 skip most characters of a text. */
const MANY_DIGITS = new RegExp('\\d'.repeat(16));
/** Also matches within some strings, which only makes them slower to parse. */
const LONG_INTEGERS = /(?:^|[\s,:[])(-?\d{16,})(?![\d.eE])/g;

/**
 * `JSON.parse`, with exact integers, and a workaround for a bug of some versions of V8: a member name
 * that contains an escape may be replaced with a name from previously parsed text (nodejs/node#63785).
 */
export function fromJson(text: string): unknown {
  // This call always runs, because it also checks the syntax for `parseManually`.
  const value: unknown = JSON.parse(text);
  const hasEscapedName = text.includes('\\') && ESCAPED_NAME.test(text);
  return hasEscapedName || mayHaveBigInt(text) ? parseManually(text) : value;
}

function mayHaveBigInt(text: string): boolean {
  if (!MANY_DIGITS.test(text)) return false;
  for (const [, digits = ''] of text.matchAll(LONG_INTEGERS)) if (isBigInt(digits)) return true;
  return false;
}

export function isBigInt(token: string): boolean {
  return /^-?\d{16,}$/.test(token) && String(Number(token)) !== token;
}

/**
 * Parses a text that is known to be valid. The brackets are handled here, and `JSON.parse` gets
 * only single strings and other scalars, which its bug does not affect.
 */
function parseManually(text: string): unknown {
  // Matches a bracket, the opening quote of a string, or a number, `true`, `false` or `null`.
  // Commas, colons and spaces are skipped.
  const tokens = /[[\]{}"]|[\w.+-]+/g;
  // `items` collects the content of the innermost open bracket: for an object, alternating names
  // and values. `outer` is the stack of such lists for the brackets around it.
  const outer: unknown[][] = [];
  let items: unknown[] = [];
  for (let match = tokens.exec(text); match !== null; match = tokens.exec(text)) {
    const [token] = match;
    if (token === '{' || token === '[') {
      outer.push(items);
      items = [];
    } else if (token === '}' || token === ']') {
      const value = token === '}' ? objectOf(items) : items;
      items = outer.pop() as unknown[];
      items.push(value);
    } else if (isBigInt(token)) {
      // A value that could not be written back is not handed out.
      rawJsonFor(token);
      items.push(BigInt(token));
    } else {
      if (token === '"') tokens.lastIndex = stringEnd(text, match.index);
      items.push(JSON.parse(text.slice(match.index, tokens.lastIndex)));
    }
  }
  return items[0];
}

export function stringEnd(text: string, start: number): number {
  let at = start + 1;
  while (text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at + 1;
}

/** Avoids assignment, because a member may be named `__proto__`. */
function objectOf(items: readonly unknown[]): object {
  const members: [string, unknown][] = [];
  for (let at = 0; at < items.length; at += 2) members.push([items[at] as string, items[at + 1]]);
  return Object.fromEntries(members);
}
