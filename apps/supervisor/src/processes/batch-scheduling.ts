/**
 * Runs the processes of a cluster under SCHED_BATCH (sched(7)) if `chrt` is available, so that a
 * waking process does not preempt a running one. Every log entry wakes every process; preempting
 * each time splits the work of an event loop turn into many small batches, each with cold caches.
 * No process's CPU share changes, and no privilege is needed.
 */
import { isLinux } from '@kvstore/system';
import { directoriesOf, findExecutable } from './executables.ts';
import type { Program } from './supervised-process.ts';

/**
 * Prefixes the program with `chrt`, which is looked up in `path` (the value of PATH). `chrt`
 * replaces itself with the program, so the pid stays the same. The argument 0 is the static
 * priority, which must be 0 for SCHED_BATCH.
 */
export function batchScheduled(program: Program, path: string | undefined): Program {
  const chrt = isLinux() ? findExecutable('chrt', directoriesOf(path)) : undefined;
  return chrt === undefined ? program : [chrt, '--batch', '0', ...program];
}
