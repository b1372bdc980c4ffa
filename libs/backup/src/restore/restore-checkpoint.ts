/**
 * Checkpoints a restore in a small file, so that the service resumes it after a restart. The file
 * stays after the restore and records its result.
 */
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { RestoreRequest, RestoreState } from '@kvstore/contract';
import { BackupError } from '../backup-error.ts';

export interface RestoreCheckpoint {
  /** The cluster that is restored into. Absent in a checkpoint of version 0.3 or earlier. */
  readonly clusterId?: string;
  readonly request: RestoreRequest;
  readonly state: RestoreState;
  /** True once the restore may have modified the cluster. */
  readonly isChanging?: boolean;
  /**
   * A full restore, or one into a new cluster, raises the cluster's revision to this value before
   * it writes the keys. The value is saved first, so that a resumed restore uses the same one.
   */
  readonly base?: number | undefined;
  /** True once the settings are restored, and revisions and ids are skipped. */
  readonly hasSkipped?: boolean;
  /** The cluster's revision before the first change. Keys that clients create after it stay. */
  readonly startRevision?: number;
  /** Whether keys get the create revision that they have in the backup (`creation-order.ts`). */
  readonly keepsCreation?: boolean;
  /**
   * The cluster's state before this restore. To undo the restore, an operator restores `revision`
   * from the cluster's own backups. `history` is the id of the sequence of backups that has that
   * revision.
   */
  readonly undo?: { readonly history: string; readonly revision: number };
  /** Time of the last save, on the wall clock. */
  readonly savedMs: number;
}

/** Returns undefined if the file is missing or damaged. */
export async function readCheckpoint(path: string): Promise<RestoreCheckpoint | undefined> {
  try {
    const checkpoint = JSON.parse(
      await readFile(path, 'utf8'),
    ) as Partial<RestoreCheckpoint> | null;
    const isValid =
      checkpoint?.request?.kind === 'restore' && typeof checkpoint.state?.since === 'string';
    return isValid ? (checkpoint as RestoreCheckpoint) : undefined;
  } catch {
    return undefined;
  }
}

/** Throws `BackupError`. */
export async function writeCheckpoint(path: string, checkpoint: RestoreCheckpoint): Promise<void> {
  const temporaryPath = `${path}.new`;
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(temporaryPath, JSON.stringify(checkpoint), { flush: true });
    await rename(temporaryPath, path);
  } catch (error) {
    throw new BackupError(
      'SCRATCH_FAILED',
      `the restore checkpoint cannot be saved: ${(error as Error).message}`,
      `Make sure that ${dirname(path)} is writable and has free space, then restore again.`,
      error,
    );
  }
}

export const hasEnded = ({ state }: RestoreCheckpoint): boolean =>
  state.phase === 'done' || state.phase === 'failed';
