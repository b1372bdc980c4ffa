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

export function isOutage({ code }: Failure): boolean {
  return OUTAGES.has(code);
}
