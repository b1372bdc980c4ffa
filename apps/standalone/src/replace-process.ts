/** Replaces this process with another program of the package (`execve`), keeping the pid and the options. */
import { fileURLToPath } from 'node:url';
import { StartError, stopSignals } from '@kvstore/lifecycle';

/**
 * The environment variable that a standalone node sets when it restarts because another node asked
 * to join. It has no KVSTORE_ prefix, because that prefix is for options.
 */
export const GROW_VARIABLE = 'KV_GROWS';

type Variables = Readonly<Record<string, string>>;

/** Whether `restartAtExit` works on this system. */
export const canRestart = process.execve !== undefined;

export const commandLineArgs = ({ argv }: NodeJS.Process): readonly string[] => argv.slice(2);

/** On exit, runs `kvstore start` again. A stop signal in the meantime cancels that. */
export function restartAtExit(variables: Variables, args = commandLineArgs(process)): void {
  let isStopRequested = false;
  for (const signal of stopSignals()) {
    process.once(signal, () => (isStopRequested = true));
  }
  process.once('exit', () => {
    if (!isStopRequested) execApp('standalone', variables, args);
  });
}

/** Throws `StartError` on a system without `process.execve`. */
export function execApp(app: string, variables: Variables, options: readonly string[]): never {
  if (process.execve === undefined) {
    const remedy = `Set ${Object.entries(variables)
      .map((pair) => pair.join('='))
      .join(' ')}, and run kvstore ${app}.`;
    throw new StartError('CANNOT_START', 'this system cannot replace a running process', remedy);
  }
  const program = fileURLToPath(new URL(`../../../dist/${app}/main.js`, import.meta.url));
  const args = [process.execPath, ...process.execArgv, program, ...options];
  // `GROW_VARIABLE` applies to one restart only, so the next program does not inherit it.
  const { [GROW_VARIABLE]: _, ...inherited } = process.env;
  return process.execve(process.execPath, args, { ...inherited, ...variables });
}
