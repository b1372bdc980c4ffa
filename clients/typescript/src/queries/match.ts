/**
 * What an index query matches. Invariant: data that `JSON.parse` or a query string parser can
 * produce matches only entries that equal it. So `find('token', body.token)` never becomes a range,
 * whatever the body holds. A range needs `indexRange`, which marks it with a symbol.
 */
import { checkMembers, checkObject, invalid, rule, typeOf } from '../model/checks.ts';

/** A value of the field's type. A `Date` stands for its ISO string, as in stored JSON. */
export type FieldValue = string | number | bigint | boolean | Date;

/** The value of the index's first field, or an array with the values of its leading fields. */
export type ExactMatch =
  | FieldValue
  | readonly FieldValue[]
  | { readonly eq: FieldValue | readonly FieldValue[]; readonly from?: never; readonly to?: never };

export type Match = ExactMatch | IndexRange;

export interface FieldRange {
  /** The values of the index's leading fields. `from` and `to` apply to the next field. */
  readonly eq?: FieldValue | readonly FieldValue[];
  /** The inclusive lower bound. */
  readonly from?: FieldValue;
  /** The exclusive upper bound. */
  readonly to?: FieldValue;
}

/** Registered, so that another copy of this package accepts the range too. */
const IS_RANGE: unique symbol = Symbol.for('kvstore.indexRange');

/** It can also be spread into the options of a watch or a view. */
export interface IndexRange extends FieldRange {
  readonly [IS_RANGE]: true;
}

/** A range for `find`, such as `indexRange({ from: 18 })`. Without bounds, it is the whole index. */
export function indexRange(bounds: FieldRange = {}): IndexRange {
  checkObject(bounds, 'the range to find');
  return { ...bounds, [IS_RANGE]: true };
}

interface MatchFields {
  readonly eq: string[];
  readonly from?: string;
  readonly to?: string;
}

export function matchRequestFields(match: Match): MatchFields {
  if (isIndexRange(match)) return rangeRequestFields(match);
  if (isExact(match)) return exactRequestFields(match);
  throw invalid(
    'a plain object cannot be a range, because it might come from a request: wrap it, as in indexRange({ from, to })',
  );
}

/** For `findOne`, which must not return a neighbour of the value that it was given. */
export function checkExact(match: ExactMatch): void {
  if (!isIndexRange(match) && isExact(match)) return;
  throw invalid(
    'findOne takes only values: for the first entry of a range, use findPage(index, indexRange({ from, to }), { limit: 1 })',
  );
}

export function rangeRequestFields(range: FieldRange): MatchFields {
  checkMembers(range, 'the range to find', { eq: checkedEq, from: checkValue, to: checkValue });
  return {
    // An explicit `eq: undefined` must throw. Otherwise `{ eq: user.mail }` would match every key
    // when `mail` is missing.
    eq: 'eq' in range ? checkedEq(range.eq, 'eq') : [],
    ...(range.from !== undefined && { from: textOf(range.from) }),
    ...(range.to !== undefined && { to: textOf(range.to) }),
  };
}

function exactRequestFields(match: ExactMatch): MatchFields {
  if (typeOf(match) === 'Object') return rangeRequestFields(match as FieldRange);
  if (Array.isArray(match) && match.length === 0)
    throw invalid('the array of values to find is empty: for the whole index, pass indexRange()');
  return { eq: checkedFieldTexts(match, 'the value to find') };
}

function isIndexRange(match: unknown): match is IndexRange {
  return typeOf(match) === 'Object' && IS_RANGE in (match as object);
}

/** Whether `match` has the shape of an `ExactMatch`. Its values are checked later. */
function isExact(match: unknown): boolean {
  if (typeOf(match) !== 'Object') return true;
  const range = match as FieldRange;
  return 'eq' in range && range.from === undefined && range.to === undefined;
}

/** Refuses an empty array, which would drop the filter. */
export function checkedEq(values: unknown, name: string): string[] {
  const texts = checkedFieldTexts(values, name);
  if (texts.length === 0)
    throw invalid(`${name} is an empty array: leave it out to match any value`);
  return texts;
}

export const checkValue = rule(
  'a string, a finite number, a BigInt, a boolean or a valid Date',
  (value) =>
    ['string', 'bigint', 'boolean'].includes(typeof value) ||
    Number.isFinite(isDate(value) ? value.getTime() : value),
);

function isDate(value: unknown): value is Date {
  return typeOf(value) === 'Date';
}

function textOf(value: unknown): string {
  return isDate(value) ? value.toISOString() : String(value);
}

export function checkedFieldTexts(values: unknown, name: string): string[] {
  return Array.from(Array.isArray(values) ? values : [values], (value: unknown) => {
    checkValue(value, name);
    return textOf(value);
  });
}
