/** The minimum wait, if the timeout allows. A member that is merely busy should not be reported as down. */
const WAIT_MS_MIN = 5_000;

/**
 * How long a status report waits for the members to answer. A frozen member uses up the whole wait,
 * and a first login without a quorum adds about a second. So only part of a long timeout is used.
 * Otherwise the caller would give up just before the answer arrives.
 */
export function memberWaitMs(timeoutMs: number): number {
  if (timeoutMs <= WAIT_MS_MIN) return timeoutMs;
  return Math.max(WAIT_MS_MIN, Math.floor(timeoutMs / 2));
}
