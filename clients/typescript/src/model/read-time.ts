/** The option `time` of reads and watches. */
import { rule, typeOf } from './checks.ts';

/** A `Date`, or a timestamp with a time zone, such as `2026-12-23T02:10:00Z`. */
export type ReadTime = Date | string;

/** The store checks the syntax of a timestamp, but would take an empty one for the present. */
export const checkReadTime = rule(
  'a valid Date, or a timestamp such as "2026-12-23T02:10:00Z"',
  (value) =>
    typeof value === 'string'
      ? value !== ''
      : typeOf(value) === 'Date' && !Number.isNaN(Number(value)),
);

export function timeField(time: ReadTime | undefined): { readonly time?: string } {
  if (time === undefined) return {};
  return { time: typeof time === 'string' ? time : time.toISOString() };
}
