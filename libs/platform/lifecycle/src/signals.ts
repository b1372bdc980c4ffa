/**
 * What signals mean to a service. In a terminal, SIGHUP says that the terminal was closed, and
 * stops the service. Without a terminal, it comes from a program such as logrotate, and asks the
 * service to reopen its files. SIGUSR1 always asks for that.
 */
import { isatty } from 'node:tty';

let hadTerminal: boolean | undefined;

export function stopSignals(): readonly NodeJS.Signals[] {
  return hasTerminal() ? ['SIGTERM', 'SIGINT', 'SIGHUP'] : ['SIGTERM', 'SIGINT'];
}

export function onReopenSignal(reopen: (signal: NodeJS.Signals) => void): void {
  process.on('SIGUSR1', reopen);
  if (!hasTerminal()) process.on('SIGHUP', reopen);
}

/**
 * Removes the default actions of two signals: SIGUSR1 would open the debugger of Node.js to every
 * user of the machine, and SIGUSR2 would kill the process. Other listeners still get them.
 */
export function disarmUserSignals(): void {
  for (const signal of ['SIGUSR1', 'SIGUSR2']) process.on(signal, () => undefined);
}

/** The first result is cached, because a closed terminal is no longer detected as a terminal. */
function hasTerminal(): boolean {
  return (hadTerminal ??= [0, 1, 2].some((descriptor) => isatty(descriptor)));
}
