/**
 * What signals mean to a service. In a terminal, SIGHUP says that the terminal was closed, and stops it.
 * Without one, it comes from a program such as logrotate, and asks it to reopen its files.
 */
import { isatty } from 'node:tty';

let hadTerminal: boolean | undefined;

export function stopSignals(): readonly NodeJS.Signals[] {
  return hasTerminal() ? ['SIGTERM', 'SIGINT', 'SIGHUP'] : ['SIGTERM', 'SIGINT'];
}

export function onReopenSignal(reopen: () => void): void {
  if (!hasTerminal()) process.on('SIGHUP', reopen);
}

/** Why the first answer is kept: a terminal that was closed no longer counts as one. */
function hasTerminal(): boolean {
  return (hadTerminal ??= [0, 1, 2].some((descriptor) => isatty(descriptor)));
}
