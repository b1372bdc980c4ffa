/** Compares a backup with the cluster, and marks the backup as verified if they match. */
import type { Clock } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import type { Repository } from '../repository/repository.ts';
import type { Comparison } from '../scratch/compare.ts';

export interface VerifyOptions {
  /** Compares a backup with the cluster. Undefined if automatic verification is off. */
  readonly verify:
    ((backup: BackupRecord, repository: Repository) => Promise<Comparison>) | undefined;
  readonly clock: Clock;
}

/** Throws `BackupError`: DAMAGED if the backup differs from the cluster. */
export async function verifyBackup(
  backup: BackupRecord,
  repository: Repository,
  { verify, clock }: VerifyOptions,
): Promise<Comparison> {
  if (verify === undefined) {
    throw new BackupError('SCRATCH_FAILED', 'backups are not verified here', 'Set backup_verify.');
  }
  const compared = await verify(backup, repository);
  if (compared.differing > 0) {
    throw new BackupError(
      'DAMAGED',
      `the backup ${backup.id} differs from the cluster in ${compared.differing} of ${compared.compared} keys`,
      'Keep it and the logs, and report it. Make another one: `kvstore backup now`.',
    );
  }
  const time = new Date(clock.wallMs()).toISOString();
  // `isFilesOnly` means that the backup was read in full, but its keys were not compared with the
  // cluster.
  const how = compared.isFilesOnly ? 'read' : 'restored';
  await repository.backups.recordVerified(backup.id, { time, how });
  return compared;
}
