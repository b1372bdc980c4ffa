/** Restores a backup into a temporary folder. */
import { rm } from 'node:fs/promises';
import { wholeOf } from '../objects/parts.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import type { Repository } from '../repository/repository.ts';
import { ScratchStore, type ScratchStoreOptions } from './scratch-store.ts';
import type { ReadFile } from './snapshot-files.ts';

export interface RestoredBackupOptions extends ScratchStoreOptions {
  readonly repository: Repository;
  readonly backup: Pick<BackupRecord, 'manifest'>;
  /** Ends the download with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** Reads every file again, regardless of what an earlier call left in the folder. Throws `BackupError`. */
export async function withRestored<Result>(
  options: RestoredBackupOptions,
  use: (scratch: ScratchStore) => Promise<Result>,
): Promise<Result> {
  const { files, folder } = options.repository;
  // Errors are ignored, because opening the store reports a folder that cannot be used.
  const clear = () => rm(options.folder, { recursive: true, force: true }).catch(() => undefined);
  await clear();
  const scratch = await ScratchStore.open({ ...options, backupKeys: folder.keys });
  try {
    await installBackup(scratch, files, options.backup, (sha256, from) => {
      options.signal?.throwIfAborted();
      return files.getSegment(sha256, from);
    });
    return await use(scratch);
  } finally {
    await scratch.close();
    await clear();
  }
}

export async function installBackup(
  scratch: ScratchStore,
  files: Repository['files'],
  { manifest }: Pick<BackupRecord, 'manifest'>,
  read: ReadFile,
): Promise<void> {
  await scratch.installSnapshot(await wholeOf(files.get(manifest)), read);
}
