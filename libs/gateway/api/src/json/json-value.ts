/**
 * A request may pass a key's value as `"json": {"a": 1}`, instead of as an escaped string in
 * `"value"`. This module turns that JSON into the text to store.
 */
import { isExactNumber } from '@kvstore/std';
import type { MessageSchema } from '../schema.ts';
import { JsonSource } from './json-source.ts';
import { NESTING_MAX } from './parse-json.ts';

export const JSON_CONTENT_TYPE = 'application/json';

/** Whether the message accepts `json` in place of its field `value`. */
export function takesJsonValue({ byName }: MessageSchema): boolean {
  return byName.get('value')?.type === 'bytes';
}

/**
 * Returns the text to store, without white space, or undefined if the value has more than
 * `NESTING_MAX` levels.
 */
export function storedJson(value: unknown): string | undefined {
  // A `JsonSource` is a part of the request's text that has not been parsed.
  if (value instanceof JsonSource) return value.compact();
  return isDeeperThan(NESTING_MAX, value) ? undefined : JSON.stringify(value);
}

function isDeeperThan(levels: number, value: unknown): boolean {
  // An exact number is an object that wraps a number's digits, and adds no level.
  if (typeof value !== 'object' || value === null || isExactNumber(value)) return false;
  return levels === 0 || Object.values(value).some((each) => isDeeperThan(levels - 1, each));
}
