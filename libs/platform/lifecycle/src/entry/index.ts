/** What a program does before it loads its modules. This file must import none of them. */
import { enableCompileCache } from 'node:module';

/**
 * Turns on Node's cache of compiled code (NODE_COMPILE_CACHE, otherwise the temporary directory),
 * and keeps SIGUSR1 from opening the debugger to every user of the machine. Node's flag
 * `--disable-sigusr1` would not do, because it also hides the signal from listeners.
 */
export function prepareProgram(): void {
  process.on('SIGUSR1', () => undefined);
  enableCompileCache();
}
