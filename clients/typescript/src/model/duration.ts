/** Durations as the store writes them: `'500ms'`, `'30s'`, `'15m'`, `'24h'`, `'7d'`; a number is seconds. */
import { invalid, describeValue } from './checks.ts';

export type Duration = number | `${number}${'ms' | 's' | 'm' | 'h' | 'd'}`;

const UNIT_MS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;
const FORM = /^(\d+)(ms|s|m|h|d)$/;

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
    throw invalid(
      `${given()} is not a duration: write '500ms', '30s', '15m', '24h', '7d', or a number of seconds`,
    );
  }
  // Reject a duration that rounds to 0, which would mean that a key never expires.
  if (ms > 0 && Math.round(ms) === 0) throw invalid(`${given()} is less than a millisecond`);
  return Math.round(ms);
}

export function checkTimeout(duration: unknown, name: string): void {
  const ms = checkDuration(duration, name);
  if (ms > 0 && ms <= TIMEOUT_DAYS_MAX * UNIT_MS.d) return;
  throw invalid(`${name} must be 1 ms to ${TIMEOUT_DAYS_MAX} days, not ${describeValue(duration)}`);
}

/** Converts a time to live for operations that accept only whole seconds. */
export function wholeSeconds(ttl: Duration): number {
  const ms = checkDuration(ttl, 'ttl');
  if (ms % 1_000 === 0) return ms / 1_000;
  throw invalid(`${ttl} is not a valid time to live: this operation needs whole seconds`);
}

function parsed(duration: unknown): number {
  if (typeof duration === 'number') return duration * 1_000;
  const [, count, unit] = (typeof duration === 'string' && FORM.exec(duration)) || [];
  return unit === undefined ? NaN : Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
}
