/**
 * Backup errors for operators, each with a remedy.
 *
 * A target is the backup destination: a folder or a bucket. A history is the archive of one
 * continuous log, together with the backups made from that log.
 */

export type BackupErrorCode =
  /** The target does not answer. May be transient. */
  | 'TARGET_UNREACHABLE'
  /** The target refuses the credentials, or lacks a permission. */
  | 'TARGET_DENIED'
  /** No such folder or bucket, or an invalid address. */
  | 'TARGET_INVALID'
  | 'TARGET_FULL'
  /** The target has lost the backups that this service had written. */
  | 'ARCHIVE_LOST'
  /** A target lacks writes that were committed before a verification began. */
  | 'ARCHIVE_BEHIND'
  /** Another service has claimed the history that this one writes to. */
  | 'SECOND_WRITER'
  /** No history in the target matches this cluster's log, so a new one begins. */
  | 'NEW_HISTORY'
  | 'NOT_FOUND'
  /** An object is truncated, or fails its checksum. */
  | 'DAMAGED'
  /** An object is encrypted, and the key is missing or wrong. */
  | 'WRONG_KEY'
  /** The service that holds the master key is sealed or unreachable, or refuses the request. */
  | 'KEY_UNAVAILABLE'
  /** An object was written by a later version. */
  | 'NEWER_FORMAT'
  /** No storage can provide a snapshot now. May be transient. */
  | 'NO_SOURCE'
  | 'INVALID_SCHEDULE'
  /** The options of the target or its keys are incomplete, or contradict each other. */
  | 'INVALID_SETTINGS'
  /** The requested time or revision is not in the backups, or the log lacks entries before it. */
  | 'OUT_OF_RANGE'
  /** An entry of the log does not continue the backup: it is damaged, or belongs to another cluster. */
  | 'FOREIGN_LOG'
  /** The local scratch folder of a restore is full, damaged or in use. */
  | 'SCRATCH_FAILED'
  /** The target has backups of several clusters, and none was named. */
  | 'SEVERAL_CLUSTERS'
  /** The range to be restored already has keys in the cluster. */
  | 'NOT_EMPTY'
  /** Neither the cluster nor the backup has keys in the range to be restored. */
  | 'NO_KEYS'
  /** The backup has no keys in the range, so a restore would only delete. */
  | 'EMPTY_SOURCE'
  /** A restore would make other changes than the dry run that was confirmed. */
  | 'PLAN_CHANGED'
  /** The job would take disk space that the store needs. */
  | 'NO_SPACE'
  /** The state to restore is that of an unfinished restore. */
  | 'HALF_RESTORED'
  | 'CANCELLED'
  /** A restore is already running. */
  | 'BUSY'
  /** Some keys were not restored, because clients have written to them meanwhile. */
  | 'CHANGED'
  /** The cluster does not accept what a restore writes. */
  | 'REFUSED';

export class BackupError extends Error {
  override readonly name = 'BackupError';
  readonly code: BackupErrorCode;
  /** What an operator can do, as a sentence. */
  readonly remedy: string;

  constructor(code: BackupErrorCode, message: string, remedy: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
    this.remedy = remedy;
  }

  /** Whether the operation may succeed later without a change. */
  get retryable(): boolean {
    return (
      this.code === 'TARGET_UNREACHABLE' || this.code === 'NO_SOURCE' || this.code === 'TARGET_FULL'
    );
  }
}

/** Entries are missing from an archived log, which `log` names. */
export class ArchiveGapError extends BackupError {
  constructor(log: string, first: number, last: number) {
    super(
      'OUT_OF_RANGE',
      `${log} does not have the entries ${first} to ${last}`,
      'Choose a time before them, or a backup that was made after them.',
    );
  }
}

/** For `catch`: ignores a `BackupError`, and rethrows anything else. */
export function ignoreBackupError(error: unknown): undefined {
  if (error instanceof BackupError) return undefined;
  throw error;
}
