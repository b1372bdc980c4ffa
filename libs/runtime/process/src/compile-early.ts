/**
 * Makes V8 optimize functions earlier, and with less memory.
 *
 * Most of the write path runs once for each entry of the log, a few hundred times a second. With
 * V8's thresholds it stays unoptimized for the first ten thousand entries, and takes twice the
 * time. Only the thresholds of the fast compiler (Maglev) are lowered: the slower top-tier compiler
 * would take CPU away from requests (ADR 28).
 */
import { setFlagsFromString } from 'node:v8';

const THRESHOLDS = [
  '--invocation-count-for-maglev=40',
  '--invocation-count-for-maglev-with-delay=60',
  '--minimum-invocations-after-ic-update=50',
];
/**
 * By default, Maglev's threads free finished jobs only when no function waits to be compiled. The
 * first burst of one kind of request makes hundreds of functions hot at once, and their graphs then
 * add up to 100 MiB. With this flag, a job is freed when its code is installed.
 */
const FREE_FINISHED_JOBS = '--no-maglev-destroy-on-background';

/**
 * Sets the flags for all threads of this process. Call it after startup, so that no time is spent
 * optimizing startup code, which never runs again.
 */
export function compileEarly(): void {
  for (const flag of [...THRESHOLDS, FREE_FINISHED_JOBS]) setFlagsFromString(flag);
}
