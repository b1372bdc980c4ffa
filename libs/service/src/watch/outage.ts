/** Tells the failures after which a watcher should reconnect from those that it has to act on. */
import type { ErrorCode, Failure } from '@kvstore/contract';

/** RATE_LIMITED is retryable too, but its cause is the caller, who has to learn of it. */
const OUTAGES: ReadonlySet<ErrorCode> = new Set([
  'NO_LEADER',
  'NOT_PRIMARY',
  'UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'OVERLOADED',
]);

/** For a watch whose range was accepted, so that an invalid argument is a revision of another history. */
export function isPositionLost({ code }: Failure): boolean {
  return code === 'REVISION_COMPACTED' || code === 'INVALID_ARGUMENT';
}

export function isOutage({ code }: Failure): boolean {
  return OUTAGES.has(code);
}
