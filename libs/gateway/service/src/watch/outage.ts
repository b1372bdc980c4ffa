/** Distinguishes the failures after which a watcher should reconnect from those that it has to act on. */
import type { ErrorCode, Failure } from '@kvstore/contract';

/** RATE_LIMITED is excluded although it is retryable, because the caller causes it and must be notified. */
const OUTAGES: ReadonlySet<ErrorCode> = new Set([
  'NO_LEADER',
  'NOT_PRIMARY',
  'UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'OVERLOADED',
]);

/**
 * Whether the watch cannot resume at its revision. Use only after the watch's range was accepted.
 * INVALID_ARGUMENT can then only be about the revision: it does not belong to this store's history.
 */
export function isPositionLost({ code }: Failure): boolean {
  return code === 'REVISION_COMPACTED' || code === 'INVALID_ARGUMENT';
}

export function isOutage({ code }: Failure): boolean {
  return OUTAGES.has(code);
}
