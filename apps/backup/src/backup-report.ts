/** Answers requests to the backup service. Long jobs continue after the reply. */
import {
  BackupError,
  type BackupList,
  type BackupRecord,
  type BackupState,
  type HealthState,
} from '@kvstore/backup';
import type {
  AddressedBackupRequest,
  BackupAnswer,
  BackupEntry,
  BackupHealth,
  BackupRequest,
  BackupTrouble,
  DestinationTrouble,
} from '@kvstore/contract';
import { crash } from '@kvstore/std';
import type { OpenedService } from './open-service.ts';

/**
 * Errors of the backup destination that may affect only this node, so that another node could still
 * make backups. A full destination is not listed, because it is full for all nodes.
 */
const NODE_SPECIFIC_CODES = new Set<string | undefined>([
  'TARGET_INVALID',
  'TARGET_DENIED',
  'TARGET_UNREACHABLE',
]);
const LISTED_BACKUPS_MAX = 1_000;
/** An empty list for the reply to a restore request, which does not wait for the real list. */
const EMPTY_LIST: BackupList = { backups: [], unreadable: [] };

/** Starts the job that the request asks for, if any, and returns the state of the service. */
export async function answerBackupRequest(
  { service, restores, targetName, clusterTag }: OpenedService,
  { clusterTag: wantedTag = clusterTag, ...request }: AddressedBackupRequest,
): Promise<BackupAnswer> {
  // The tag identifies the founded cluster. A request without a tag is accepted.
  if (wantedTag !== clusterTag) return { kind: 'other-store' };
  // The rejections of `make` and `verify` are ignored, because the service records their results in
  // its state and in the log. `verifyAll` handles its errors itself, so a rejection from it is a
  // bug.
  if (request.kind === 'make') service.make().catch(() => undefined);
  if (request.kind === 'verify') service.verify(request.id).catch(() => undefined);
  if (request.kind === 'verify-all') service.verifyAll().catch(crash);
  const refused = await changeRestores(restores, request).then(() => undefined, toErrorReport);
  // A job may finish while the backups are being listed, and its result may then be missing from
  // the list. So note the running job beforehand, and still report it as running.
  const { running: runningBefore } = service.state;
  const isRestoreRequest = request.kind.startsWith('restore');
  // The mark of the running restore is no news.
  const unfinishedRestores = restores.isRunning ? [] : await restores.unfinished();
  const listOrError = isRestoreRequest ? EMPTY_LIST : await service.list().catch(toErrorReport);
  const {
    running: runningAfter,
    nextAtMs,
    archived,
    lag,
    error,
    copy,
    health,
    ranges,
    isVerifyingAll,
  } = service.state;
  const running = runningAfter ?? runningBefore;
  const listingTrouble = 'message' in listOrError ? listOrError : undefined;
  // If listing fails, use the last known list. An empty list would claim that there are no backups.
  const list = 'backups' in listOrError ? listOrError : service.lastList;
  const knownError = error ?? list?.unreadable[0];
  return {
    kind: 'backups',
    target: targetName,
    backups: (list?.backups ?? [])
      .slice(0, LISTED_BACKUPS_MAX)
      .map((each) => toBackupEntry(each, health)),
    running: running && { job: running.kind, since: toIsoTime(running.sinceMs) },
    nextAt: nextAtMs === undefined ? undefined : toIsoTime(nextAtMs),
    archiveLagMs: archived === undefined ? undefined : lag.ms,
    restore: restores.state,
    preview: restores.preview,
    unfinishedRestores,
    refused,
    health: health && toHealthReport(health),
    isVerifyingAll,
    ranges,
    copy: copy && {
      ranges: copy.ranges,
      target: copy.target,
      lagMs: copy.lagMs,
      newest: copy.newest?.id,
      trouble: copy.error && toErrorReport(copy.error),
      health: copy.health && toHealthReport(copy.health),
    },
    trouble: listingTrouble ?? (knownError && toErrorReport(knownError)),
  };
}

async function changeRestores(restores: OpenedService['restores'], request: BackupRequest) {
  if (request.kind === 'restore-cancel') await restores.cancel(request);
  if (request.kind === 'restore' || request.kind === 'restore-preview')
    await restores.restore(request);
}

/**
 * Returns the current error of the backup destination or of the second destination that backups are
 * copied to. The node that runs the service shows that error in the cluster status.
 */
export function destinationTrouble({
  archiveError,
  health,
  copy,
}: BackupState): DestinationTrouble | 'none' {
  const error = archiveError ?? health?.error ?? copy?.error ?? copy?.health?.error;
  if (error === undefined) return 'none';
  return { ...toErrorReport(error), blocksBackups: NODE_SPECIFIC_CODES.has(archiveError?.code) };
}

function toBackupEntry(
  { id, time, revision, files, keyId, verified, isHalfRestored }: BackupRecord,
  health: HealthState | undefined,
): BackupEntry {
  return {
    id,
    time,
    revision,
    bytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
    isEncrypted: keyId !== undefined,
    verifiedAt: verified?.time,
    // 'read' means that the backup's files were read in full, but its keys were not compared with
    // the cluster.
    isVerifiedByFiles: verified?.how === 'read',
    isDamaged: health?.damagedBackups.includes(id),
    isHalfRestored,
  };
}

function toHealthReport({
  isRestorable,
  point,
  verifiedAtMs,
  error,
  repaired,
}: HealthState): BackupHealth {
  const checked = isRestorable === true ? 'restorable' : 'failing';
  return {
    state: isRestorable === undefined ? 'unverified' : checked,
    point: point && { timeMs: point.timeMs, backup: point.backup },
    verifiedAtMs,
    trouble: error && toErrorReport(error),
    repaired,
  };
}

function toErrorReport(error: unknown): BackupTrouble {
  if (!(error instanceof BackupError)) throw error;
  const { code, message, remedy } = error;
  return { code, message, remedy };
}

function toIsoTime(ms: number): string {
  return new Date(ms).toISOString();
}
