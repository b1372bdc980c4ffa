/**
 * Below feature level 32, `increment` stored its sum as text. Such a counter cannot be told from a
 * string of digits, so it is read as one, and `count + 1` makes "51" of "5".
 *
 * A result that looks like that is computed again, from the number. If the function then returns a
 * number, it was written for one, and that result counts.
 */
import type { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';

const INTEGER_TEXT = /^-?\d{1,16}$/;

export function isIntegerText(value: unknown): value is string {
  return (
    typeof value === 'string' && INTEGER_TEXT.test(value) && Number.isSafeInteger(Number(value))
  );
}

/** Whether `result` may be the entry's integer text with a number joined to it. */
export function mayBeConcatenated(entry: Entry, result: unknown): boolean {
  if (typeof result !== 'string' || entry.contentType !== 'text/plain' || !entry.hasValue)
    return false;
  const text = entry.text();
  const isJoined = result !== text && (result.startsWith(text) || result.endsWith(text));
  return isJoined && isIntegerText(text) && /^[\d.e+-]+$/.test(result);
}

export function asCounter(entry: Entry): Entry {
  return entry.as(entry.key, Number(entry.text()));
}

/** Whether an error of the second call shows that the function, or its schema, takes only a string. */
export function needsString(thrown: unknown): boolean {
  return thrown instanceof TypeError || KvError.is(thrown, 'INVALID_ARGUMENT');
}
