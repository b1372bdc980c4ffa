/** A member that is only busy should not be reported as down. */
const PATIENCE_MS = 5_000;

/**
 * How long a report waits for the members. A frozen member takes all of that time, and a first login without a quorum adds
 * about a second. So a long timeout is not used up, or the caller would give up just before the answer.
 */
export function memberWaitMs(timeoutMs: number): number {
  if (timeoutMs <= PATIENCE_MS) return timeoutMs;
  return Math.max(PATIENCE_MS, Math.floor(timeoutMs / 2));
}
