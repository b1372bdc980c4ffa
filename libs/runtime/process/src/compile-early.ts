/**
 * Makes V8 optimize functions earlier.
 *
 * Most of the write path runs once for each entry of the log, a few hundred times a second. With
 * V8's thresholds it stays unoptimized for the first ten thousand entries, and takes twice the
 * time. Only the thresholds of the fast compiler (Maglev) are lowered: the slower top-tier compiler
 * would take CPU away from requests (ADR 28).
 */
import { setFlagsFromString } from 'node:v8';

const FLAGS = [
  '--invocation-count-for-maglev=40',
  '--invocation-count-for-maglev-with-delay=60',
  '--minimum-invocations-after-ic-update=50',
];

/**
 * Lowers the thresholds for all threads of this process. Call it after startup, so that no time is
 * spent optimizing startup code, which never runs again.
 */
export function compileEarly(): void {
  for (const flag of FLAGS) setFlagsFromString(flag);
}
