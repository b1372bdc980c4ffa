/** The fields `from` and `to` of a request. */
import { refuseField, timeOf } from '@kvstore/service';
import { parseTime } from '@kvstore/std';
import { TIME_END_MS } from './block-key.ts';

export interface RangeFields {
  readonly from?: string | undefined;
  readonly to?: string | undefined;
}

/** `to` is excluded. */
export interface TimeRange {
  readonly from: number;
  readonly to: number;
}

/** Throws `FailureException`. */
export function rangeOf(request: RangeFields): TimeRange {
  const [from, to] = [boundOf(request, 'from') ?? 0, boundOf(request, 'to') ?? TIME_END_MS];
  return from < to ? { from, to } : refuseField('from', 'must be before to');
}

function boundOf(request: RangeFields, field: 'from' | 'to'): number | undefined {
  const text = request[field] ?? '';
  if (text === '') return undefined;
  // A series may begin in 1970, so a number that is no evident Unix time is milliseconds.
  const time = /^\d+$/.test(text) ? (parseTime(text) ?? Number(text)) : timeOf(text, field);
  if (time >= 0 && time < TIME_END_MS) return time;
  return refuseField(
    field,
    'must be between the years 1970 and 9999; a number is read as milliseconds',
  );
}
