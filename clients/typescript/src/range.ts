/** Which keys a listing, a watch or a removal is of. */
import { checkMembers, checkText, rule, typeOf } from './checks.ts';

/** A text is a prefix; '' is that of every key. */
export type KeyRange = string | Range;

export interface Range {
  readonly prefix?: string;
  /** From it on. */
  readonly start?: string;
  /** Before it. */
  readonly end?: string;
}

const checkIsRange = rule(
  'a prefix, or { prefix, start, end }',
  (value) => typeOf(value) === 'Object',
);

export function rangeOf(range: KeyRange): Range {
  if (typeof range === 'string') return rangeOf({ prefix: range });
  checkIsRange(range, 'a range');
  checkMembers(range, 'a range', { prefix: checkText, start: checkText, end: checkText });
  const { prefix, start, end } = range;
  return {
    ...(prefix !== undefined && { prefix }),
    ...(start !== undefined && { start }),
    ...(end !== undefined && { end }),
  };
}
