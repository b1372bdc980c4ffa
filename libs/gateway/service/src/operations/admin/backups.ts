/**
 * The backup operations. The backup service starts long jobs in the background, and answers at once
 * with its backups and its current job.
 */
import type { Backups, Draft } from '@kvstore/api';
import {
  type BackupHealth,
  type BackupReport,
  type BackupRequest,
  type Failure,
  isFailure,
  type RestoreRange,
} from '@kvstore/contract';
import type { Handlers, OperationContext } from '../operation.ts';
import { backupIdOf, refusalOf, restore, restoreDocument, restorePreview } from './restore.ts';

async function callBackupService(
  request: BackupRequest,
  { client, timeoutMs, restoreAccess }: OperationContext,
): Promise<{ readonly backups: Draft<Backups> } | Failure> {
  const report = await client.admin.backups(request, timeoutMs);
  if (isFailure(report)) return report;
  if (request.kind === 'restore-cancel' && report.refused) return refusalOf(report.refused);
  const lastRestore = report.restore && (await restoreAccess.withAccessWarning(report.restore));
  return { backups: documentOf({ ...report, restore: lastRestore }) };
}

export const backupHandlers = {
  BackupList: async ({ restore_ticket: ticket }, context) => {
    // A ticket lets a caller without credentials follow the restore that it started. Such a caller
    // is not authenticated, and must see only the state of that restore.
    if (!ticket) return callBackupService({ kind: 'list' }, context);
    const state = await context.restoreAccess.restoreStateOfTicket(ticket, context.timeoutMs);
    return isFailure(state) ? state : { backups: { restore: restoreDocument(state) } };
  },
  Backup: (_request, context) => callBackupService({ kind: 'make' }, context),
  BackupVerify: async ({ id }, context) =>
    callBackupService({ kind: 'verify', id: backupIdOf(id, 'id') }, context),
  BackupVerifyAll: (_request, context) => callBackupService({ kind: 'verify-all' }, context),
  Restore: restore,
  RestorePreview: restorePreview,
  RestoreCancel: ({ accept }, context) =>
    callBackupService({ kind: 'restore-cancel', accepts: accept }, context),
} satisfies Partial<Handlers>;

function documentOf(report: BackupReport): Draft<Backups> {
  const {
    target,
    backups,
    running,
    nextAt,
    archiveLagMs,
    trouble,
    copy,
    restore: lastRestore,
  } = report;
  return {
    target,
    backups: backups.map(({ id, time, revision, bytes, isEncrypted, verifiedAt, ...more }) => ({
      id,
      time: Date.parse(time),
      revision,
      bytes,
      encrypted: isEncrypted,
      verified_at: verifiedAt === undefined ? undefined : Date.parse(verifiedAt),
      verified_files_only: more.isVerifiedByFiles === true,
      damaged: more.isDamaged === true,
      half_restored: more.isHalfRestored === true,
    })),
    running: running && { job: running.job, since: Date.parse(running.since) },
    next_at: nextAt === undefined ? undefined : Date.parse(nextAt),
    archive_lag_ms: archiveLagMs === undefined ? undefined : Math.round(archiveLagMs),
    trouble,
    restore: lastRestore && restoreDocument(lastRestore),
    restore_preview: report.preview && restoreDocument(report.preview),
    unfinished_restores: report.unfinishedRestores ?? [],
    copy: copy && {
      target: copy.target,
      lag_ms: Math.round(copy.lagMs),
      newest: copy.newest,
      trouble: copy.trouble,
      health: copy.health && healthDocument(copy.health),
      restorable: copy.ranges && timesDocument(copy.ranges),
    },
    health: report.health && healthDocument(report.health),
    restorable: report.ranges && timesDocument(report.ranges),
    verifying_all: report.isVerifyingAll === true,
  };
}

function healthDocument({ state, point, verifiedAtMs, trouble, repaired }: BackupHealth) {
  return {
    state,
    restorable_to: point?.timeMs,
    backup: point?.backup,
    verified_at: verifiedAtMs,
    trouble,
    repaired: repaired?.message,
    repaired_at: repaired?.atMs,
  };
}

function timesDocument(ranges: readonly RestoreRange[]) {
  return {
    ranges: ranges.map(({ fromMs, toMs, backup }) => ({ from: fromMs, to: toMs, backup })),
    gaps: ranges.flatMap(({ endsAtGap, toMs }, at) =>
      endsAtGap ? { from: toMs, to: ranges[at + 1]?.fromMs } : [],
    ),
  };
}
