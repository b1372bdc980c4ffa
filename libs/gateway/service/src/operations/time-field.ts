/** Parses the timestamps in requests. */
import { type LogTimeMs, parseTime, TIME_FORMS } from '@kvstore/std';
import { refuseField } from './fields.ts';

/**
 * Parses a time into milliseconds since 1970. A time without a time zone is refused, because client
 * and server may be in different zones.
 */
export function timeOf(text: string, field: string): number {
  const time = parseTime(text);
  if (time !== undefined) return time;
  const shown = `is ${JSON.stringify(text)}`;
  const date = text.trim().replace(/[t ]/, 'T');
  return refuseField(
    field,
    parseTime(`${date}Z`) === undefined
      ? `${shown}, which is not a timestamp such as ${TIME_FORMS}`
      : `${shown}, which has no time zone: write "${date}Z" for UTC, or ${date}+01:00`,
  );
}

/** Parses the `time` of a read. Log time begins in 1970, so an earlier time is as old as that. */
export function readTimeOf(text: string): LogTimeMs {
  return Math.max(timeOf(text, 'time'), 0) as LogTimeMs;
}
