/** The key range of a listing, a watch or a range delete. */
import { checkMembers, checkText, rule, typeOf } from './checks.ts';

/** A string is a prefix. The empty string matches every key. */
export type KeyRange = string | Range;

export interface Range {
  readonly prefix?: string;
  /** The inclusive lower bound. */
  readonly start?: string;
  /** The exclusive upper bound. */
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

/** The half-open interval `[from, to)`, with both bounds in `sortable` form. */
export interface Interval {
  readonly from: string;
  readonly to: string;
}

/**
 * A sentinel that sorts after the first code unit of any character in `sortable` form. So `prefix +
 * MAX_CODE_UNIT` is an upper bound for all keys with that prefix.
 */
const MAX_CODE_UNIT = '\uffff';

/** Intersects the interval of keys that have the prefix with `[start, end)`. */
export function intervalOf({ prefix = '', start = '', end = '' }: Range): Interval {
  const prefixFrom = sortable(prefix);
  const prefixTo = prefixFrom + MAX_CODE_UNIT;
  const from = sortable(start);
  const to = sortable(end) || MAX_CODE_UNIT;
  return {
    from: from > prefixFrom ? from : prefixFrom,
    to: to < prefixTo ? to : prefixTo,
  };
}

export function isWithin(key: string, { from, to }: Interval): boolean {
  const text = sortable(key);
  return from <= text && text < to;
}

export function overlaps(one: Interval, other: Interval): boolean {
  return one.from < other.to && other.from < one.to;
}

/**
 * Remaps a key so that `<` matches the store's UTF-8 order, in which surrogate pairs come after all
 * other characters.
 */
export function sortable(key: string): string {
  return key.replaceAll(/[\ud800-\uffff]/g, (unit) => {
    const code = unit.charCodeAt(0);
    // Move the surrogates (D800 to DFFF) to the top, and shift E000 to FFFF down into the gap.
    return String.fromCharCode(code < 0xe000 ? code + 0x2000 : code - 0x800);
  });
}
