/**
 * Index queries: the types that describe a match, and paging through the results. All pages read
 * the same revision.
 */
import type { Call, ReplyOf, RequestOf } from '../http/operation-call.ts';
import {
  checkMembers,
  checkName,
  checkOptions,
  checkText,
  invalid,
  rule,
  typeOf,
} from '../model/checks.ts';
import { lacksField } from '../model/earlier-release.ts';
import type { JsonEntry } from '../model/entry.ts';
import {
  type CallOptions,
  callOptionsOf,
  LIST_RULES,
  type ListOptions,
  READ_RULES,
  type ReadOptions,
  readRequestFields,
} from '../model/options.ts';
import { type JsonPage, PAGE_MAX } from '../model/page.ts';

/** A value of the field's type. A `Date` stands for its ISO string, as in stored JSON. */
export type FieldValue = string | number | bigint | boolean | Date;

/**
 * A condition on the ordered fields of an index. A single value must equal the first field. An
 * array holds the values of the leading fields. A `FieldRange` can also bound the field after
 * those.
 */
export type Match = FieldValue | readonly FieldValue[] | FieldRange;

export interface FieldRange {
  /** The values of the index's leading fields. `from` and `to` apply to the next field. */
  readonly eq?: FieldValue | readonly FieldValue[];
  /** The inclusive lower bound. */
  readonly from?: FieldValue;
  /** The exclusive upper bound. */
  readonly to?: FieldValue;
}

export interface FindOptions extends ListOptions {
  /** Finds only keys with this prefix. Permissions are needed only for those keys. */
  readonly prefix?: string;
}

export type CountMatchesOptions = ReadOptions & Pick<FindOptions, 'prefix'>;

const COUNT_RULES = { ...READ_RULES, prefix: checkText };
const FIND_RULES = { ...LIST_RULES, prefix: checkText };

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

export function matchRequestFields(match: Match): { eq: string[]; from?: string; to?: string } {
  if (typeOf(match) !== 'Object') return { eq: checkedFieldTexts(match, 'the value to find') };
  checkMembers(match, 'the range to find', {
    eq: checkedFieldTexts,
    from: checkValue,
    to: checkValue,
  });
  const range = match as FieldRange;
  return {
    // An explicit `eq: undefined` must throw. Otherwise `{ eq: user.mail }` would match every key
    // when `mail` is missing.
    eq: 'eq' in range ? checkedFieldTexts(range.eq, 'eq') : [],
    ...(range.from !== undefined && { from: textOf(range.from) }),
    ...(range.to !== undefined && { to: textOf(range.to) }),
  };
}

/**
 * Rejects a match that has neither a value nor a bound, because it matches every key. Otherwise
 * `findOne('token', body.token)` would return the first user to an attacker who sends `{}` as the
 * token.
 */
export function checkSelective(match: Match): void {
  const { eq, from, to } = matchRequestFields(match);
  // An empty `from` excludes nothing, so it does not count as a bound. An empty `to` does count: it
  // excludes everything.
  if (eq.length > 0 || Boolean(from) || to !== undefined) return;
  throw invalid(
    'findOne needs a value or a bound to match: for the first entry of an index, use find(index, {}, { limit: 1 })',
  );
}

export async function* indexQueryPages(
  call: Call,
  name: string,
  match: Match,
  options: FindOptions,
): AsyncGenerator<JsonPage, void, undefined> {
  checkName(name, 'the name of the index');
  checkOptions(options, FIND_RULES);
  const { reverse = false, limit = Infinity, prefix = '' } = options;
  const fields = { name, ...matchRequestFields(match), ...readRequestFields(options), reverse };
  // An empty upper bound matches nothing, but the store would read it as no bound.
  if (fields.to === '') return;
  let remaining = limit;
  let cursor: string | undefined = options.cursor ?? '';
  while (cursor !== undefined && remaining > 0) {
    const request = { ...fields, limit: Math.min(limit, PAGE_MAX), cursor };
    const page: ReplyOf<'IndexQuery'> = await queryTryingPrefix(
      call,
      request,
      prefix,
      callOptionsOf(options),
    );
    const entries = (page.entries ?? []) as readonly JsonEntry[];
    // Filter by prefix here too, because a 0.2.0 gateway cannot, and is asked for all keys instead.
    const wanted = entries.filter(({ key }) => key.startsWith(prefix)).slice(0, remaining);
    yield { entries: wanted, nextCursor: page.next_cursor, revision: page.revision ?? 0 };
    remaining -= wanted.length;
    cursor = page.next_cursor;
  }
}

export async function countMatches(
  call: Call,
  name: string,
  match: Match,
  options: CountMatchesOptions,
): Promise<number> {
  checkName(name, 'the name of the index');
  checkOptions(options, COUNT_RULES);
  const { prefix = '' } = options;
  const request = {
    name,
    ...matchRequestFields(match),
    ...readRequestFields(options),
    prefix,
    count_only: true,
  };
  // An empty upper bound matches nothing, as in `indexQueryPages`.
  if (request.to === '') return 0;
  return (await call('IndexQuery', request, callOptionsOf(options))).count ?? 0;
}

/**
 * A 0.2.0 gateway does not support `prefix`. It is asked for all keys instead, so the caller
 * filters the page.
 */
async function queryTryingPrefix(
  call: Call,
  request: RequestOf<'IndexQuery'>,
  prefix: string,
  options: CallOptions,
): Promise<ReplyOf<'IndexQuery'>> {
  if (prefix === '') return call('IndexQuery', request, options);
  try {
    return await call('IndexQuery', { ...request, prefix }, options);
  } catch (error) {
    if (!lacksField(error, 'prefix')) throw error;
    return call('IndexQuery', request, options);
  }
}
