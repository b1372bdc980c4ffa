/**
 * Keeps a signal to stop from being lost, in two cases:
 *   - `runProgram` listens for signals only while its program runs. Node.js drops a caught signal if
 *     its last listener is removed before the event loop delivers it, so one listener has to stay.
 *   - The kernel takes no default action for process 1, the first process of a container.
 */
import { constants } from 'node:os';
import { ExitCode } from '../exit-codes.ts';

/** Signals that ask this process to exit. */
export const TERMINATING: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'];

/** From now on, such a signal ends this process, unless another listener takes it. */
export function exitOnSignals(): void {
  for (const signal of TERMINATING)
    if (!process.listeners(signal).includes(exit)) process.on(signal, exit);
}

function exit(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) > 1) return;
  if (process.pid === 1) process.exit(ExitCode.signal + constants.signals[signal]);
  process.off(signal, exit);
  process.kill(process.pid, signal);
}
