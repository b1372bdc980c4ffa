/** The state of a backup service. */
import type { RestoreRange } from '@kvstore/contract';
import type { LogIndex } from '@kvstore/std';
import type { BackupError } from '../backup-error.ts';
import type { CopyState } from '../copy/backup-copier.ts';
import type { HealthState } from '../health/destination-health.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import type { Job } from './jobs.ts';

export interface BackupState {
  /**
   * Id of the history (a line of backups with their archived log) that the service writes to.
   * Undefined until one is chosen.
   */
  readonly history: string | undefined;
  /**
   * Log time at which a new history last branched off, whether this service or a clone of the
   * cluster started it.
   */
  readonly forkedAtMs: number | undefined;
  readonly running: Job | undefined;
  /** Log time of the next backup. Undefined if there is no schedule. */
  readonly nextAtMs: number | undefined;
  /** The newest backup that has not failed verification. */
  readonly newest: BackupRecord | undefined;
  /** The log is archived up to this entry in the target (the backup destination). */
  readonly archived: LogIndex | undefined;
  /** Why the log is not archived: the last attempt has failed, or the target hangs. */
  readonly archiveError: BackupError | undefined;
  /** The committed entries that are not archived yet: their number, and the age of the oldest. */
  readonly lag: { readonly entries: number; readonly ms: number };
  /** Number of backups made since the service started. */
  readonly made: number;
  /**
   * Number of errors since the service started. An error counts once, even if both a job and the
   * archive fail with it.
   */
  readonly failed: number;
  readonly sentBytes: number;
  /** The newest error that a later success of the same job has not cleared. */
  readonly error: BackupError | undefined;
  /** Undefined if verification is off. */
  readonly health: HealthState | undefined;
  /** The time ranges that can be restored. Undefined if the target was not read yet, or cannot be read. */
  readonly ranges: readonly RestoreRange[] | undefined;
  /** True while `verifyAll` is running. */
  readonly isVerifyingAll: boolean;
  /** The state of copying the backups to a second target. Undefined if there is none. */
  readonly copy: (CopyState & Pick<BackupState, 'ranges'>) | undefined;
}
