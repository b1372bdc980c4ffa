/** `if_unchanged` of a transaction: conditions that ranges are as they were read. */
import type { RangeCondition as RangeConditionMessage } from '@kvstore/api';
import type { FailedCompare, RangeCondition } from '@kvstore/state-machine';
import { type Phrase, phrase, plural } from '@kvstore/std';
import { refuseField } from '../fields.ts';
import { boundsOf } from '../keys/bounds.ts';

const NO_BOUND = new Uint8Array(0);

/** Throws `FailureException`. */
export function rangeConditionOf(message: RangeConditionMessage, index: number): RangeCondition {
  const { revision, count } = message;
  if (revision === undefined || count === undefined) {
    const missing = revision === undefined ? 'revision' : 'count';
    return refuseField(
      `if_unchanged[${index}].${missing}`,
      'is missing: give the revision of the listing, and its number of keys',
    );
  }
  const { from, to = NO_BOUND } = boundsOf(message);
  return { key: from, end: to, revision, count };
}

/** Says why a range is not as it was read. `current` is the revision of the store. */
export function describeChangedRange(
  { revision = 0, count = 0 }: RangeConditionMessage,
  { place, version: actualCount, modRevision: newest }: FailedCompare,
  current: number,
): Phrase {
  const name = { field: `if_unchanged[${place}]` };
  if (revision > current)
    return phrase`${name} names revision ${revision}, but the store is at ${current}`;
  if (newest > revision)
    return phrase`a key in the range of ${name} was written at revision ${newest}, after ${revision}`;
  return phrase`the range of ${name} has ${plural(actualCount, 'key')}, not ${count}`;
}
