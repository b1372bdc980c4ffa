/**
 * Keeps a command that runs one program after another from losing a signal to stop.
 *
 * `runProgram` listens for signals only while its program runs. Node.js drops a caught signal if its
 * last listener is removed before the event loop delivers it, so one listener has to stay.
 */

/** Signals that ask this process to exit. */
export const TERMINATING: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'];

/** Until the result is disposed, a signal that no program takes has its default action. */
export function exitOnSignals(): Disposable {
  const listener = (signal: NodeJS.Signals): void => {
    if (process.listenerCount(signal) > 1) return;
    process.off(signal, listener);
    process.kill(process.pid, signal);
  };
  for (const signal of TERMINATING) process.on(signal, listener);
  return {
    [Symbol.dispose]() {
      for (const signal of TERMINATING) process.off(signal, listener);
    },
  };
}
