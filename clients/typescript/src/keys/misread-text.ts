/**
 * Refuses a read-modify-write whose function takes text or bytes for the JSON that they spell.
 * JavaScript does not complain: `count + 1` makes "51" of "5", and `{ ...user }` spreads characters.
 *
 * If a result looks like that, the function is called again with the parsed value, only to compare.
 * One that was written for text throws then, or gives text or the same result.
 */
import { describeValue, invalid } from '../model/checks.ts';
import type { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import { isRecord, isSame } from '../model/plain-data.ts';
import { isBytes, tryParseJson } from '../model/value.ts';

/** Returns the entry as JSON, if `result` may come from taking its value for that. */
export function asJsonIfMisread(entry: Entry, result: unknown): Entry | undefined {
  if (entry.kind === 'json' || !entry.hasValue) return undefined;
  if (!looksCoerced(entry.value as string | Uint8Array, result)) return undefined;
  const parsed = tryParseJson(entry.text());
  return parsed === undefined ? undefined : entry.as(entry.key, parsed);
}

function looksCoerced(value: string | Uint8Array, result: unknown): boolean {
  if (value.length === 0) return false;
  if (Array.isArray(result) || isRecord(result)) return Reflect.get(result, 0) === value[0];
  if (typeof result !== 'string') return result === false;
  const text = String(value);
  const isJoined = result !== text && (result.startsWith(text) || result.endsWith(text));
  return isJoined && /^\[|^[\s\d.,e+-]+$/.test(result);
}

/** Whether an error of the second call shows that the function, or its schema, takes no JSON. */
export function needsText(thrown: unknown): boolean {
  return thrown instanceof TypeError || KvError.is(thrown, 'INVALID_ARGUMENT');
}

export function refuseMisreading(entry: Entry, result: unknown, resultForJson: unknown): void {
  const isForText = typeof resultForJson === 'string' || isBytes(resultForJson);
  if (isForText || resultForJson === undefined || isSame(result, resultForJson)) return;
  throw invalid(
    `${describeValue(entry.key)} holds ${entry.kind} (${entry.contentType}), but the function uses it as JSON, and would write ${describeValue(result)}: store the key as JSON, or convert the value, as in Number(entry.text()) or JSON.parse(entry.text())`,
  );
}
