/**
 * Builds the data directory of a new single-node cluster from a backup. The new Raft log starts
 * after the last entry that the restored data includes. A node that joins later therefore cannot
 * replay that data from the log, and receives a snapshot.
 *
 * Invariants
 *   1. Everything is built in `restore.new`. Once durable, the result is renamed to `standalone`.
 *   2. No node starts in the data directory while `restore.new` exists. After a crash, the
 *      directory either has the complete result, or cannot be served until the restore is run
 *      again.
 *   3. Existing data is never changed.
 */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  BackupError,
  type RestoredFiles,
  restoreFiles,
  type RestoreFilesOptions,
} from '@kvstore/backup';
import {
  type Config,
  inheritBackups,
  keepDataOutOfGit,
  RECOVERED_FOLDER,
  RESTORING_FOLDER,
  STANDALONE_FOLDER,
} from '@kvstore/config';
import { NodeDisk } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { writeGitIgnore } from '@kvstore/files';
import { systemClock, systemTimers } from '@kvstore/lifecycle';
import { BACKUP_STATE_FOLDER } from '@kvstore/process';
import { acquireDirectoryLock } from '@kvstore/sqlite';
import type { NodeId } from '@kvstore/std';
import { createSingleNodeCluster } from '../new-cluster.ts';
import { copyOwnership } from '../private-copy.ts';
import { foldersWithData } from '../survivor.ts';

export interface RestoreOptions extends Omit<RestoreFilesOptions, 'store'> {
  /** An absolute path. */
  readonly dataDir: string;
  readonly cluster: string;
  readonly node: NodeId;
  /** If set, the new data is encrypted. */
  readonly keyring: Keyring | undefined;
  /** The new node remembers its options for backups. */
  readonly config: Config;
}

/** If the restore fails, the data directory serves what it would have served before. */
export async function restore(options: RestoreOptions): Promise<RestoredFiles> {
  const { dataDir } = options;
  const created = mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  if (created !== undefined) await sync(dirname(created));
  expectEmpty(dataDir);
  const workFolder = join(dataDir, RESTORING_FOLDER);
  // No node starts while `restore.new` (`RESTORING_FOLDER`) exists. A failed restore usually
  // removes that folder. But if an earlier, interrupted restore left the folder behind, it must
  // stay until a restore succeeds. Otherwise a node could start with an empty store in place of the
  // restored data.
  let mayRemoveWorkFolder = !existsSync(workFolder);
  const newNodeFolder = join(workFolder, STANDALONE_FOLDER);
  const lock = acquireDirectoryLock(workFolder);
  try {
    await writeGitIgnore(workFolder);
    await sync(dataDir);
    rmSync(newNodeFolder, { recursive: true, force: true });
    const restored = await build(newNodeFolder, options);
    // Check again, because a node may have started just before `restore.new` was created.
    expectEmpty(dataDir);
    renameSync(newNodeFolder, join(dataDir, STANDALONE_FOLDER));
    keepDataOutOfGit(dataDir);
    await sync(dataDir);
    mayRemoveWorkFolder = true;
    return restored;
  } finally {
    rmSync(mayRemoveWorkFolder ? workFolder : newNodeFolder, { recursive: true, force: true });
    lock.release();
  }
}

async function build(newNodeFolder: string, options: RestoreOptions): Promise<RestoredFiles> {
  const { dataDir, cluster, node, keyring } = options;
  const storage = { directory: 'storage/g0', label: `${cluster}/g0/${node}`, keyring };
  const store = {
    folder: newNodeFolder,
    storage,
    features: APPLY_FEATURES,
    memoryLimit: options.config.memoryLimit,
    timers: systemTimers,
    clock: systemClock,
  };
  const restored = await restoreFiles({ ...options, store });
  // Create the new cluster's identity and Raft state. `epoch` numbers the log's archive streams,
  // and starts again at 0.
  await createSingleNodeCluster(
    newNodeFolder,
    { cluster, node },
    { ...restored, epoch: 0 },
    keyring,
  );
  inheritBackups(options.config, join(newNodeFolder, BACKUP_STATE_FOLDER));
  copyOwnership(dataDir, newNodeFolder);
  await sync(
    ...['storage/g0', 'storage', 'consensus', BACKUP_STATE_FOLDER, ''].map((folder) =>
      join(newNodeFolder, folder),
    ),
  );
  return restored;
}

function expectEmpty(dataDir: string): void {
  const present = [STANDALONE_FOLDER, RECOVERED_FOLDER].filter((name) =>
    existsSync(join(dataDir, name)),
  );
  const [folder] = [...present, ...foldersWithData(dataDir)];
  if (folder === undefined) return;
  throw new BackupError(
    'NOT_EMPTY',
    `${dataDir} has the data of a node already, in ${folder}`,
    'Specify a new directory with --data-dir, or start that node and use `kvstore backup restore`.',
  );
}

async function sync(...folders: readonly string[]): Promise<void> {
  for (const folder of folders) await new NodeDisk(folder).syncDirectory('');
}
