/**
 * Our own `enum` and `uniqueItems`. When ajv compares values, it mistakes members such as
 * `constructor` and `valueOf` for those that every JavaScript object inherits. It then throws, or
 * accepts a value that does not match.
 */
import { isObject, type Json } from '../json.ts';
import type { Check, Fault } from './replace-keyword.ts';

export function enumCheck(allowed: readonly Json[]): Check {
  const texts = new Set(allowed.map(canonical));
  const fault = { message: `must be one of ${JSON.stringify(allowed)}` };
  return (value) => (texts.has(canonical(value)) ? undefined : fault);
}

export function duplicateIn(value: Json): Fault | undefined {
  const firstIndexByText = new Map<string, number>();
  for (const [index, item] of (Array.isArray(value) ? (value as readonly Json[]) : []).entries()) {
    const text = canonical(item);
    const first = firstIndexByText.get(text);
    if (first !== undefined) {
      return { message: `must have unique items, but ${first} and ${index} are equal` };
    }
    firstIndexByText.set(text, index);
  }
  return undefined;
}

/** Returns the same text for equal values, whatever the order of their members. */
export function canonical(json: Json | undefined): string {
  if (Array.isArray(json)) return `[${json.map(canonical).join()}]`;
  if (!isObject(json)) return JSON.stringify(json);
  const members = Object.keys(json).map(
    (name) => `${JSON.stringify(name)}:${canonical(json[name])}`,
  );
  return `{${members.sort().join()}}`;
}
