/** The minimum wait, if the timeout allows. A member that is merely busy should not be reported as down. */
const WAIT_MS_MIN = 5_000;

/**
 * Returns how long a status report waits for the members to answer. If a member is frozen, the wait
 * runs to its end, and the report must still arrive before the caller gives up. So only half of a
 * long timeout is used. The rest covers other delays: for example, a caller's first login takes
 * about a second longer while the cluster has no quorum.
 */
export function memberWaitMs(timeoutMs: number): number {
  if (timeoutMs <= WAIT_MS_MIN) return timeoutMs;
  return Math.max(WAIT_MS_MIN, Math.floor(timeoutMs / 2));
}
