/** The options that make a watch a live query: an index, a limit, or the reverse order. */
import { checkBoolean, checkName, invalid, rule, type Rules } from '../../model/checks.ts';
import { checkedEq, checkValue, type FieldRange, rangeRequestFields } from '../../queries/match.ts';

export interface LiveQueryOptions extends FieldRange {
  /**
   * Watches the keys that `find` gives for this index with `eq`, `from` and `to`. A key that enters the result or changes in it
   * is a put, and one that leaves it is a delete.
   */
  readonly index?: string;
  /**
   * Watches only the first keys, 1 to 5,000. When a key leaves them, the next one is a put in the
   * same revision. A key that is pushed out is a delete with `left`.
   */
  readonly limit?: number;
  /** Descending order, so `limit` keeps the last keys. */
  readonly reverse?: boolean;
}

export const LIVE_QUERY_RULES: Rules = {
  index: checkName,
  eq: checkedEq,
  from: checkValue,
  to: checkValue,
  limit: rule(
    'an integer from 1 to 5000',
    (value) => Number.isInteger(value) && (value as number) > 0,
  ),
  reverse: checkBoolean,
};

/** The fields of the request. Undefined if the watch is not a live query. */
export function liveQueryFields(options: LiveQueryOptions): object | undefined {
  const { limit, reverse = false } = options;
  const index = indexFields(options);
  if (limit === undefined && !reverse) return index;
  return { ...index, limit, reverse };
}

function indexFields(options: LiveQueryOptions): object | undefined {
  const given = Object.entries(options).filter(([name]) => ['eq', 'from', 'to'].includes(name));
  const { index, to } = options;
  if (index === undefined) {
    if (given.every(([, value]) => value === undefined)) return undefined;
    throw invalid('eq, from and to need the option index: to resume a watch, use fromRevision');
  }
  // The store would read an empty `to` as no bound.
  if (to === '') throw invalid('to is empty, so no key can ever match: leave it out for no bound');
  return { index, ...rangeRequestFields(Object.fromEntries(given)) };
}
