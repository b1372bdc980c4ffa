/**
 * What signals mean to a service. In a terminal, SIGHUP says that the terminal was closed, and
 * stops the service. Without a terminal, it comes from a program such as logrotate, and asks the
 * service to reopen its files.
 */
import { isatty } from 'node:tty';

let hadTerminal: boolean | undefined;

export function stopSignals(): readonly NodeJS.Signals[] {
  return hasTerminal() ? ['SIGTERM', 'SIGINT', 'SIGHUP'] : ['SIGTERM', 'SIGINT'];
}

export function onReopenSignal(reopen: () => void): void {
  if (!hasTerminal()) process.on('SIGHUP', reopen);
}

/** The first result is cached, because a closed terminal is no longer detected as a terminal. */
function hasTerminal(): boolean {
  return (hadTerminal ??= [0, 1, 2].some((descriptor) => isatty(descriptor)));
}
