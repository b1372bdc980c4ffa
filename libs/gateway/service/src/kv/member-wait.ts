/** The minimum wait, if the timeout allows. A member that is merely busy should not be reported as down. */
const WAIT_MS_MIN = 5_000;

/**
 * How long a status report waits for the members to answer. Only part of a long timeout is used, so
 * that the report arrives before the caller gives up. The margin is needed because a frozen member
 * uses up the whole wait, and the caller's first login adds about a second if there is no quorum.
 */
export function memberWaitMs(timeoutMs: number): number {
  if (timeoutMs <= WAIT_MS_MIN) return timeoutMs;
  return Math.max(WAIT_MS_MIN, Math.floor(timeoutMs / 2));
}
