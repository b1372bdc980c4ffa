/**
 * Kills the orphaned processes of an earlier supervisor, which would hold ports and data
 * directories. Orphans remain if the supervisor's cleanup shell (`sentinel.ts`) died with it. A
 * process is killed only if the last `cluster.json` names it and its environment shows that it
 * belongs to this data directory, so a reused pid is left alone.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { readProc } from '@kvstore/system';
import { readClusterFile } from '../files/cluster-file.ts';
import { CommandError } from '../command-error.ts';
import { signal } from './signal.ts';

const GONE_POLL_MS = 10;
const GONE_WAIT_MS = 5_000;

/**
 * Resolves with the names of the killed processes once they have exited. Throws `CommandError` if
 * they survive.
 */
export async function killLeftovers(dataDir: string): Promise<readonly string[]> {
  const processes = readClusterFile(dataDir)?.processes ?? [];
  const leftovers = processes.filter(({ pid }) => pid !== null && belongsTo(pid, dataDir));
  for (const { pid } of leftovers) signal(pid as number, 'SIGKILL');
  const deadline = performance.now() + GONE_WAIT_MS;
  for (const { name, pid } of leftovers) {
    while (belongsTo(pid as number, dataDir)) {
      if (performance.now() > deadline) {
        throw new CommandError(
          `${name} (pid ${pid}) from an earlier start has not exited: kill it`,
        );
      }
      await pause(GONE_POLL_MS);
    }
  }
  return leftovers.map(({ name }) => name);
}

/** Always false on systems that do not expose environments. */
function belongsTo(pid: number, dataDir: string): boolean {
  const environment = readProc(`${pid}/environ`)?.toString().split('\0') ?? [];
  return environment.includes(`KVSTORE_DATA_DIR=${dataDir}`);
}
