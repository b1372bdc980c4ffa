/**
 * The requests that a gateway sends to the backup service over the control plane, and the service's
 * answers. The target (the configured backup destination) is the folder or bucket that holds the
 * backups. A request starts a long job without waiting for it. All kinds of request get the same
 * report, with the running job and the result of the last one, unless they have reached the service
 * of another cluster.
 */
export type BackupRequest =
  | { readonly kind: 'list' }
  /** `restore-state` does not read the target, so its answer lists no backups. */
  | { readonly kind: 'restore-state' }
  | { readonly kind: 'make' }
  | { readonly kind: 'verify'; readonly id: string }
  | { readonly kind: 'verify-all' }
  | CancelRequest
  | RestoreRequest;

/** A request as it is sent. */
export type AddressedBackupRequest = BackupRequest & {
  /**
   * The cluster that the gateway follows. Absent if the gateway has seen no leader yet, or is
   * version 0.3 or earlier.
   */
  readonly clusterTag?: number | undefined;
};

/**
 * `other-store` means that the request's `clusterTag` names a different cluster from the one that
 * the service backs up. The service has done nothing.
 */
export type BackupAnswer = BackupReport | { readonly kind: 'other-store' };

/** Stops the running restore or dry run. */
export interface CancelRequest {
  readonly kind: 'restore-cancel';
  /** Also removes the marks of unfinished restores, so that their keys count as they are. */
  readonly accepts: boolean;
}

/** Restores a range of keys to its state at an earlier point. */
export interface RestoreRequest {
  /**
   * `restore-preview` is a dry run. It is a kind of its own, because a service that does not know it
   * must not take it for a restore.
   */
  readonly kind: 'restore' | 'restore-preview';
  /**
   * The time to restore, in ISO 8601 and UTC. Set at most one of `time`, `revision` and `backup`.
   * The default is the latest point in the target.
   */
  readonly time?: string | undefined;
  readonly revision?: number | undefined;
  /** Id of a backup, which is restored without the log after it. */
  readonly backup?: string | undefined;
  /** The namespace to restore. Defaults to all namespaces. */
  readonly namespace?: string | undefined;
  /** Restores only the keys with this prefix. Requires `namespace`. */
  readonly prefix?: string | undefined;
  /** Id or name of the cluster that was backed up. */
  readonly from?: string | undefined;
  /**
   * If true, existing keys that differ are overwritten or deleted, except those of live leases.
   * Otherwise the range must be empty.
   */
  readonly replace: boolean;
  /** The `plan` of the dry run that the user has confirmed. */
  readonly expectedPlan?: string | undefined;
  /**
   * Whether the gateway's configuration requires credentials (a token, a client certificate or
   * membership of a group) even if the store has no users. Undefined if the gateway is too old to
   * report it.
   */
  readonly isProtected?: boolean | undefined;
  /** Whether the gateway has `open_access`, and so may serve keys that needed credentials. */
  readonly hasOpenAccess?: boolean | undefined;
  /** SHA-256 of the ticket with which a caller without credentials can check the restore's progress. */
  readonly ticketHash?: string | undefined;
}

export type RestorePhase =
  'waiting' | 'choosing' | 'reading' | 'replaying' | 'comparing' | 'copying' | 'done' | 'failed';

/** What was restored: the state of a cluster at a revision. */
export interface RestoreSource {
  readonly clusterId: string;
  readonly cluster: string;
  /** Id of the backup. */
  readonly backup: string;
  readonly revision: number;
  /** Time of the last restored log entry, in ISO 8601. */
  readonly time: string;
}

export interface RestoreState {
  /** When the restore was requested, in ISO 8601. Unique to each restore. */
  readonly since: string;
  readonly phase: RestorePhase;
  /**
   * The progress of the current phase: `done` is the amount completed, and the field `of` is the
   * total. The unit is bytes, log entries or keys.
   */
  readonly done: number;
  readonly of: number | undefined;
  readonly source: RestoreSource | undefined;
  /** Keys of the backup that the range has afterwards, whether or not they had to be written. */
  readonly keys: number;
  /** The changes so far. For a dry run, those that a restore would make. */
  readonly writtenKeys?: number | undefined;
  readonly deletedKeys?: number | undefined;
  /** A digest of the changes that the comparison has found. */
  readonly plan?: string | undefined;
  /** An estimate of the disk space that the changes take on each member. */
  readonly neededBytes?: number | undefined;
  /** Keys that were left out, because their time to live had passed. */
  readonly expiredKeys: number;
  /** Keys that were left out, because they belong to a lease of the old cluster. */
  readonly leasedKeys: number;
  /** The cluster's revision after the restore. */
  readonly newRevision: number | undefined;
  readonly trouble: BackupTrouble | undefined;
  /** Keys of the cluster that stayed, because they belong to live leases. */
  readonly keptKeys?: number | undefined;
  readonly settings?: RestoredSettings | undefined;
  /** Warnings for the operator, as full sentences. */
  readonly warnings?: readonly string[] | undefined;
  /**
   * The key on which the restore failed. If `trouble.code` is CHANGED, this is the first key that
   * a client has changed. If the code is REFUSED, this is the first key whose write was refused.
   * The key is kept out of `trouble.message`, because not every user may see it.
   */
  readonly changedKey?: { readonly namespace: string; readonly key: string } | undefined;
  /** The request's `ticketHash`, while the ticket is valid. */
  readonly ticketHash?: string | undefined;
}

/**
 * The result of a restore for one kind of settings, such as users. `none` means that neither the
 * backup nor the cluster has such settings.
 */
export type SettingOutcome =
  /** The cluster now has the backup's settings. */
  | 'restored'
  /** The cluster keeps its own settings, and has gained others from the backup. */
  | 'merged'
  /** The cluster keeps its own settings unchanged. */
  | 'kept'
  /** Only the backup has such settings, and they were not restored. */
  | 'skipped'
  | 'none';

export type RestoredSettings = Readonly<
  Record<'users' | 'roles' | 'limits' | 'retention', SettingOutcome> & {
    /** Absent if the backup service's version predates quotas. */
    quotas?: SettingOutcome;
    /** `indexes` and `schemas` are absent if the backup service's version predates indexes. */
    indexes?: SettingOutcome;
    schemas?: SettingOutcome;
  }
>;

export interface BackupEntry {
  /** The backup's time, followed by its revision. */
  readonly id: string;
  /** ISO 8601, in UTC. */
  readonly time: string;
  readonly revision: number;
  /** Uncompressed size of the backup's files. Most files are shared between backups. */
  readonly bytes: number;
  readonly isEncrypted: boolean;
  /** When the backup was last verified, normally by restoring and comparing it, in ISO 8601. */
  readonly verifiedAt: string | undefined;
  /** True if the last verification only read the files, without comparing keys with the cluster. */
  readonly isVerifiedByFiles?: boolean | undefined;
  readonly isDamaged?: boolean | undefined;
  /** True if the backup was made while a restore was unfinished. */
  readonly isHalfRestored?: boolean | undefined;
}

export interface BackupTrouble {
  readonly code: string;
  readonly message: string;
  readonly remedy: string;
}

/** A problem that a node has with one of its targets. */
export interface DestinationTrouble extends BackupTrouble {
  /** The node cannot make backups, so another one should. */
  readonly blocksBackups: boolean;
}

/** Whether a target can be restored from. Times are Unix times. */
export interface BackupHealth {
  readonly state: 'restorable' | 'failing' | 'unverified';
  /** The newest point that is proven restorable, and the id of the backup that it begins with. */
  readonly point: { readonly timeMs: number; readonly backup: string } | undefined;
  /** When the files of the newest backup were last read. */
  readonly verifiedAtMs: number | undefined;
  readonly trouble: BackupTrouble | undefined;
  /** The most recently resolved fault. */
  readonly repaired: { readonly atMs: number; readonly message: string } | undefined;
}

/**
 * Every log time from `fromMs` to `toMs` can be restored. If they are equal, only the backup itself
 * can be restored.
 */
export interface RestoreRange {
  /** Id of the backup with which the range begins. */
  readonly backup: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** The log after this range is missing, up to the next range. */
  readonly endsAtGap: boolean;
}

/** The state of a second target, to which the backups are copied. */
interface BackupCopy {
  readonly ranges?: readonly RestoreRange[] | undefined;
  readonly health?: BackupHealth | undefined;
  readonly target: string;
  /** How far the copy lags behind the first target. */
  readonly lagMs: number;
  /** Id of the copy's newest backup. */
  readonly newest: string | undefined;
  readonly trouble: BackupTrouble | undefined;
}

export interface BackupReport {
  readonly kind: 'backups';
  /** The folder, or `s3://bucket/prefix`. */
  readonly target: string;
  /** Sorted newest first. */
  readonly backups: readonly BackupEntry[];
  readonly running: { readonly job: string; readonly since: string } | undefined;
  /** Time of the next scheduled backup, in ISO 8601. */
  readonly nextAt: string | undefined;
  /** Age of the oldest committed entry that is not archived. Undefined if nothing is archived yet. */
  readonly archiveLagMs: number | undefined;
  /** The error of the last job or of the archive, if any. */
  readonly trouble: BackupTrouble | undefined;
  /** The running restore, or else the last one. */
  readonly restore?: RestoreState | undefined;
  /** The running dry run, or else the last one. */
  readonly preview?: RestoreState | undefined;
  /** One text for each restore that has stopped halfway. */
  readonly unfinishedRestores?: readonly string[] | undefined;
  /** The reason why the requested restore was refused, if it was. Nothing was changed then. */
  readonly refused?: BackupTrouble | undefined;
  /** Absent if backups are not copied to a second target. */
  readonly copy?: BackupCopy | undefined;
  /** Absent if verification is off, or the service is version 0.2 or older. */
  readonly health?: BackupHealth | undefined;
  /**
   * The restorable ranges of time, oldest first. Absent if the target cannot be read now, or the
   * service is version 0.3 or older.
   */
  readonly ranges?: readonly RestoreRange[] | undefined;
  /** True while a `verify-all` request is running. */
  readonly isVerifyingAll?: boolean | undefined;
}

/** The form of a backup's id: its time, and its revision. */
export const BACKUP_ID = /^\d{8}T\d{6}Z-\d{1,16}$/;

/** A token may have protected the restored keys: backups from before version 0.7.0 do not record that. */
export const OPEN_STORE_WARNING =
  'These keys are in a store without users, a token or a required client certificate: every client that can connect may read and write them. If they need protection, start the nodes with auth_token_file or tls.client_auth, or create users.';
