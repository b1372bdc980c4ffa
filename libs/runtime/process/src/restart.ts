/**
 * Restarts a process that stores no cluster data, such as a gateway, when the store that it is
 * connected to has been replaced by a new store with the same name.
 */
import type { Shutdown } from '@kvstore/lifecycle';
import { crash } from '@kvstore/std';

/**
 * Why a restart: access rules, schemas, the feature level and the cursors of jobs are cached by
 * revision or version, and those numbers mean something else in another store.
 */
export function restartForNewStore(shutdown: Shutdown): void {
  shutdown
    .restart('the store is gone, and another store with the same name is running', reExec)
    .catch(crash);
}

/**
 * Re-executes this process under the same pid, so that a service manager sees no exit. Returns only
 * on platforms where Node.js cannot re-execute. `Shutdown` then exits with 1, so that the service
 * manager restarts the process.
 */
function reExec(): void {
  if (process.platform === 'win32') return;
  // Why not `process.argv`: it lacks the flags of Node.js, and the CLI changes it.
  const { header } = process.report.getReport() as { header: { commandLine: string[] } };
  process.execve?.(process.execPath, header.commandLine, process.env);
}
