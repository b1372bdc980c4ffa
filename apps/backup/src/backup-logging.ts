/** Logs the events of a backup service. */
import { BackupError, type BackupNotice } from '@kvstore/backup';
import type { EventLog } from '@kvstore/lifecycle/logs';

export function logBackupNotice(log: EventLog, notice: BackupNotice): void {
  switch (notice.kind) {
    case 'made':
      log.event('info', 'a backup was made', {
        backup: notice.backup.id,
        bytes: notice.sentBytes,
        duration_ms: Math.round(notice.ms),
      });
      return;
    case 'verified':
      if (notice.compared.isFilesOnly) {
        log.event(
          'info',
          'the files of a backup are intact; it was not compared with the cluster',
          {
            backup: notice.backup.id,
            keys: notice.compared.keys,
          },
        );
        return;
      }
      log.event('info', 'a backup was restored, and matches the cluster', {
        backup: notice.backup.id,
        keys: notice.compared.compared,
      });
      return;
    case 'restored':
      log.event('info', 'a restore is done', {
        backup: notice.state.source?.backup,
        keys: notice.state.keys,
        duration_ms: Math.round(notice.ms),
      });
      for (const cause of notice.state.warnings ?? []) {
        log.event('warn', 'a restore finished with a warning', { cause });
      }
      return;
    case 'refused':
      log.event('warn', 'a restore was refused, and nothing was changed', {
        cause: notice.error.message,
        code: notice.error.code,
        remedy: notice.error.remedy,
      });
      return;
    case 'removed':
      for (const error of notice.pruned.unreadable) {
        log.event('warn', 'a backup cannot be read, so no files are removed', {
          cause: error.message,
          remedy: error.remedy,
        });
      }
      if (notice.pruned.backups.length > 0) {
        log.event('info', 'old backups were removed', { backups: notice.pruned.backups });
      }
      return;
    case 'failed':
      log.event('error', `${JOB_DESCRIPTIONS[notice.job]} failed`, {
        cause: notice.error.message,
        code: notice.error.code,
        remedy: notice.error.remedy,
        ...(notice.againInMs !== undefined && { again_in_ms: notice.againInMs }),
      });
      return;
    case 'history-lost':
      log.event('error', 'the archive of the log cannot be continued', {
        cause: notice.error.message,
        code: notice.error.code,
        remedy: notice.error.remedy,
      });
      return;
    // Here, "copy" means a clone of the cluster. In the notices below, it means the second backup
    // destination.
    case 'copy-found':
      log.event('warn', 'the backup destination holds another history of this cluster', {
        cause: `a copied or restored data directory has started the history ${notice.history}`,
        consequence:
          'a restore requires `--from`, and backups from before the fork are not removed',
        remedy:
          'Give a copy its own backup destination. Keep both histories until you know which one has the writes that you need.',
      });
      return;
    case 'copied':
      if (notice.added.length > 0)
        log.event('info', 'backups were copied', { backups: notice.added });
      if (notice.removed.length > 0) {
        log.event('info', 'old backups were removed from the copy', { backups: notice.removed });
      }
      return;
    case 'not-restorable':
      log.event('error', 'the newest backup or its log cannot be restored', {
        path: notice.target,
        cause: notice.error.message,
        code: notice.error.code,
        remedy: notice.error.remedy,
        consequence: 'no old backup is removed there until it is repaired',
      });
      return;
    case 'repaired':
      log.event('info', 'the backups can be restored again', { path: notice.target });
      return;
    case 'copy-failed':
      log.event('warn', 'copying the backups failed', {
        cause: notice.error.message,
        code: notice.error.code,
        remedy: notice.error.remedy,
        consequence: 'the backups themselves continue, and the copy is retried',
      });
      return;
    case 'copy-resumed':
      log.event('info', 'copying the backups has resumed', { path: notice.target });
      return;
    case 'gap': {
      const to =
        notice.toMs === undefined ? 'the next backup' : new Date(notice.toMs).toISOString();
      log.event('warn', 'the archived log has a gap', {
        path: notice.target,
        consequence: `times between ${new Date(notice.fromMs).toISOString()} and ${to} cannot be restored from there`,
      });
      return;
    }
    case 'stalled':
      log.event('warn', 'a backup destination hangs', {
        cause: notice.error.message,
        remedy: notice.error.remedy,
      });
      return;
    case 'archive-resumed':
      log.event('info', 'the log is archived again', { path: notice.target });
      return;
    case 'archive-failed':
      log.event('warn', 'the log is not archived', {
        cause: notice.error.message,
        ...(notice.error instanceof BackupError && { remedy: notice.error.remedy }),
        consequence:
          notice.error instanceof BackupError
            ? 'writes made in the meantime can be restored once the archive has caught up'
            : 'points between the archived log and the next backup cannot be restored; a backup is made if none exists',
        again_in_ms: notice.againInMs,
      });
  }
}

const JOB_DESCRIPTIONS = {
  backup: 'a backup',
  retention: 'the removal of old backups',
  verification: 'the verification of a backup',
  restore: 'a restore',
} as const;
