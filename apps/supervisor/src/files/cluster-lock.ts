/**
 * Locks a data directory for one supervisor, or for one command that changes the files of a stopped
 * cluster.
 */
import { DiskError } from '@kvstore/std';
import type { ClusterDirectory } from './cluster-directory.ts';
import { readClusterFile } from './cluster-file.ts';
import { CommandError } from '../command-error.ts';

/** Rejects with `CommandError`. */
export async function lockCluster(directory: ClusterDirectory): Promise<{ release(): void }> {
  const { acquireDirectoryLock, DirectoryInUseError } = await import('@kvstore/sqlite');
  try {
    return acquireDirectoryLock(directory.path);
  } catch (error) {
    if (error instanceof DiskError) throw new CommandError(error.message);
    if (!(error instanceof DirectoryInUseError)) throw error;
    const pid = readClusterFile(directory.dataDir)?.supervisor_pid;
    const who = pid === undefined ? '' : ` (pid ${pid})`;
    throw new CommandError(
      `a cluster runs on ${directory.dataDir} already${who}: stop it, or use another --data-dir`,
    );
  }
}
