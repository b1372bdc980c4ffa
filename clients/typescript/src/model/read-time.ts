/** The times that a program passes: to reads and watches, and to series. */
import { rule, typeOf } from './checks.ts';

/** A `Date`, a `Temporal.Instant` or a `Temporal.ZonedDateTime`. */
export type Instant = Date | { readonly epochMilliseconds: number };

/** An instant, or a timestamp with a time zone, such as `2026-12-23T02:10:00Z`. */
export type ReadTime = Instant | string;

/** Returns milliseconds since 1970, or NaN for what is no valid `Instant`. */
export function epochMsOf(time: unknown): number {
  const type = typeOf(time);
  if (type === 'Date') return Number(time);
  const isInstant = type === 'Temporal.Instant' || type === 'Temporal.ZonedDateTime';
  return isInstant ? (time as Exclude<Instant, Date>).epochMilliseconds : NaN;
}

export function isoTimeOf(time: Instant): string {
  return new Date(epochMsOf(time)).toISOString();
}

/** The store checks the syntax of a timestamp, but would take an empty one for the present. */
export const checkReadTime = rule(
  'a valid Date, a Temporal.Instant, or a timestamp such as "2026-12-23T02:10:00Z"',
  (value) => (typeof value === 'string' ? value !== '' : !Number.isNaN(epochMsOf(value))),
);

export function timeField(time: ReadTime | undefined): { readonly time?: string } {
  if (time === undefined) return {};
  return { time: typeof time === 'string' ? time : isoTimeOf(time) };
}
