/** Injection tokens of the backup service. */

/** Injects the `OpenedService` of this process. */
export const BACKUPS = Symbol('Backups');
/** Injects the `Self` (identity) of this process. */
export const BACKUP_SELF = Symbol('BackupSelf');
