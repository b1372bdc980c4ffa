/** Handles a value that a request passes as JSON instead of as text or bytes. */
import { isExactNumber } from '@kvstore/std';
import type { MessageSchema } from '../schema.ts';
import { JsonSource } from './json-source.ts';
import { NESTING_MAX } from './parse-json.ts';

export const JSON_CONTENT_TYPE = 'application/json';

export function takesJsonValue({ byName }: MessageSchema): boolean {
  return byName.get('value')?.type === 'bytes';
}

/**
 * Returns the text to store, without white space, or undefined if the value has more than
 * `NESTING_MAX` levels.
 */
export function storedJson(value: unknown): string | undefined {
  if (value instanceof JsonSource) return value.compact();
  return isDeeperThan(NESTING_MAX, value) ? undefined : JSON.stringify(value);
}

function isDeeperThan(levels: number, value: unknown): boolean {
  if (typeof value !== 'object' || value === null || isExactNumber(value)) return false;
  return levels === 0 || Object.values(value).some((each) => isDeeperThan(levels - 1, each));
}
