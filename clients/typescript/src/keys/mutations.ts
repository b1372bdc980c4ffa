/** Refuses a function of `update` that changes its argument in place, and does not return it. */
import { describeValue, invalid } from '../model/checks.ts';
import { toJson } from '../model/json.ts';
import { encodeValue, isBytes, jsonBytesOf } from '../model/value.ts';

/**
 * Catches `(list) => { list.push(item) }`, which would write nothing, and `(list) => list.push(item)`
 * or `(user) => (user.name = name)`, which would write that result. `original` returns the
 * `fingerprintOf` the argument before the call.
 */
export function refuseMutation(argument: unknown, result: unknown, original: () => unknown): void {
  if (!isObject(argument) || isObject(result) || fingerprintOf(argument) === original()) return;
  const returned = result === undefined ? 'nothing' : describeValue(result);
  throw invalid(
    `the function of update has changed its argument, and returned ${returned}: return the new value`,
  );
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
