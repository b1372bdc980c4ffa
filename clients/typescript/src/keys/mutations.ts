/** Refuses a function of `update` that changes its argument in place, and does not return it. */
import { describeValue, invalid } from '../model/checks.ts';
import { toJson } from '../model/json.ts';
import { encodeValue, isBytes, jsonBytesOf } from '../model/value.ts';

/**
 * Catches `(list) => { list.push(item) }`, which would write nothing, and `(list) => list.push(item)`
 * or `(user) => (user.tags = tags)`, which would write that result. `original` returns the
 * `fingerprintOf` the argument before the call.
 */
export function refuseMutation(
  argument: unknown,
  result: unknown,
  original: () => unknown,
  membersBefore: readonly unknown[],
): void {
  if (!isObject(argument) || result === argument) return;
  if (isObject(result) && !isPartOf(argument, result, membersBefore)) return;
  if (fingerprintOf(argument) === original()) return;
  const other = isObject(result) ? 'a part of it' : describeValue(result);
  const returned = result === undefined ? 'nothing' : other;
  throw invalid(
    `the function of update has changed its argument, and returned ${returned}: return the new value`,
  );
}

/**
 * Catches `(list = []) => list.push(item)` for a missing key, which would write 1. Only its source
 * tells it from `(count = 0) => count + 1`, because the default never leaves the function.
 */
export function refuseScalarForDefault(
  change: (...values: never[]) => unknown,
  result: unknown,
): void {
  if (result === undefined || isObject(result) || !hasContainerDefault(String(change))) return;
  throw invalid(
    `the function of update takes a list or an object, but has returned ${describeValue(result)}: return the new value`,
  );
}

/** Whether the first parameter gets the default `[…]` or `{…}`, by `=`, `??` or `||`. */
function hasContainerDefault(source: string): boolean {
  const [, parameter] = /^(?:async\b)?\s*(?:function\b[^(]*)?\(?\s*([\w$]+)/.exec(source) ?? [];
  const defaults = source.matchAll(/(?<![\w$.])([\w$]+)\s*(?:=|\?\?=?|\|\|=?)\s*[[{]/g);
  return [...defaults].some(([, name]) => name === parameter);
}

/** The items or member values of an argument, to be taken before the function changes it. */
export function membersOf(value: unknown): readonly unknown[] {
  return isObject(value) && !isBytes(value) ? Object.values(value as object) : [];
}

/** Whether `result` is a member of the argument, or holds just the items that have left it. */
function isPartOf(argument: unknown, result: unknown, membersBefore: readonly unknown[]): boolean {
  const members = membersOf(argument);
  if (members.includes(result) || membersBefore.includes(result)) return true;
  if (!Array.isArray(argument) || !Array.isArray(result) || result.length === 0) return false;
  if (result.length + members.length !== membersBefore.length) return false;
  const start = membersBefore.indexOf(result[0]);
  return result.every((item, i) => item === membersBefore[start + i]);
}

/** Undefined for what JSON cannot hold, which a schema may have made of the stored value. */
export function fingerprintOf(value: unknown): string | undefined {
  if (isBytes(value)) return jsonBytesOf(encodeValue(value)).value;
  try {
    return toJson(value);
  } catch {
    return undefined;
  }
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null;
}
