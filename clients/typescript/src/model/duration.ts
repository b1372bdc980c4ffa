/** Durations: a text such as `'500ms'` or `'1h30m'`, a `Temporal.Duration`, or a number of seconds. */
import { DURATION_FORMS, parseDuration } from '../gen/duration-text.ts';
import { invalid, describeValue, typeOf } from './checks.ts';

type Unit = 'ms' | 's' | 'm' | 'h' | 'd' | 'w';

export type Duration =
  | number
  | `${number}${Unit}`
  | `${number}${Unit}${string}${Unit}`
  | { readonly [Symbol.toStringTag]: 'Temporal.Duration'; toString(): string };

const DAY_MS = 86_400_000;
/** Timers fire at once above 2^31 ms. */
const TIMEOUT_DAYS_MAX = 24;

export function millisecondsOf(duration: Duration): number {
  return checkDuration(duration);
}

/** Returns the duration in milliseconds. `name` is the option's name, for errors. */
export function checkDuration(duration: unknown, name?: string): number {
  const ms = parsed(duration);
  const given = (): string => `${name === undefined ? '' : `${name}: `}${describeValue(duration)}`;
  if (!(ms >= 0 && ms <= Number.MAX_SAFE_INTEGER)) {
    throw invalid(`${given()} is not a duration: write ${DURATION_FORMS}, in whole milliseconds`);
  }
  // Reject a duration that rounds to 0, which would mean that a key never expires.
  if (ms > 0 && Math.round(ms) === 0) throw invalid(`${given()} is less than a millisecond`);
  return Math.round(ms);
}

export function checkTimeout(duration: unknown, name: string): void {
  const ms = checkDuration(duration, name);
  if (ms > 0 && ms <= TIMEOUT_DAYS_MAX * DAY_MS) return;
  throw invalid(`${name} must be 1 ms to ${TIMEOUT_DAYS_MAX} days, not ${describeValue(duration)}`);
}

/** Converts a time to live for operations that accept only whole seconds. */
export function wholeSeconds(ttl: Duration): number {
  const ms = checkDuration(ttl, 'ttl');
  if (ms % 1_000 === 0) return ms / 1_000;
  throw invalid(`${ms}ms is not a valid time to live: this operation needs whole seconds`);
}

function parsed(duration: unknown): number {
  if (typeof duration === 'number') return duration * 1_000;
  const isText = typeof duration === 'string' || typeOf(duration) === 'Temporal.Duration';
  return isText ? (parseDuration(String(duration)) ?? NaN) : NaN;
}
