/**
 * The events that a backup service reports. A target is the folder or bucket that stores backups. A
 * history is one line of backups in it, with their archived log. A "copy" is the copying of backups
 * to a second target, except in `copy-found`.
 */
import type { RestoreState } from '@kvstore/contract';
import type { BackupError } from '../backup-error.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import type { Comparison } from '../scratch/compare.ts';
import type { PruneResult } from '../retention/prune.ts';
import type { JobKind } from './jobs.ts';

export type BackupNotice =
  | {
      readonly kind: 'made';
      readonly backup: BackupRecord;
      readonly sentBytes: number;
      readonly ms: number;
    }
  | { readonly kind: 'verified'; readonly backup: BackupRecord; readonly compared: Comparison }
  | { readonly kind: 'restored'; readonly state: RestoreState; readonly ms: number }
  /** A restore ended before it changed anything. */
  | { readonly kind: 'refused'; readonly error: BackupError }
  | { readonly kind: 'removed'; readonly pruned: PruneResult }
  /** `againInMs`: the delay until the job is retried automatically. */
  | {
      readonly kind: 'failed';
      readonly job: JobKind;
      readonly error: BackupError;
      readonly againInMs: number | undefined;
    }
  /** The history in use is gone or was claimed by another service, or it could not be continued. */
  | { readonly kind: 'history-lost'; readonly error: BackupError }
  /** A clone of the cluster has begun a history of its own in the same target. */
  | { readonly kind: 'copy-found'; readonly history: string }
  /** Ids of the backups that were added to the second target, and removed from it. */
  | {
      readonly kind: 'copied';
      readonly added: readonly string[];
      readonly removed: readonly string[];
    }
  /** The newest backup or its log cannot be restored. `repaired` follows once it can again. */
  | { readonly kind: 'not-restorable'; readonly target: string; readonly error: BackupError }
  | { readonly kind: 'repaired'; readonly target: string }
  | { readonly kind: 'archive-resumed' | 'copy-resumed'; readonly target: string }
  /**
   * The archived log has a gap, so the times from `fromMs` to `toMs` cannot be restored. `toMs` is
   * undefined if no backup follows the gap yet.
   */
  | {
      readonly kind: 'gap';
      readonly target: string;
      readonly fromMs: number;
      readonly toMs: number | undefined;
    }
  /** A call to a target hangs. */
  | { readonly kind: 'stalled'; readonly error: BackupError }
  | { readonly kind: 'copy-failed'; readonly error: BackupError }
  | { readonly kind: 'archive-failed'; readonly error: Error; readonly againInMs: number };
