/**
 * Brings a scratch store (the temporary store of a restore) to the requested point, by installing
 * the newest backup before that point and replaying the log. If that backup is damaged or
 * incomplete, falls back to an older backup and replays more of the log.
 *
 * A request may name a backup instead of a point. Then only that backup is tried, and no log is
 * replayed.
 */
import type { LogEntry, RestoreRequest } from '@kvstore/contract';
import { logTimeMs, revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { type ProvenPoint, readHealth } from '../health/health-record.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { entriesSince } from './entries-since.ts';
import { replay, type Replayed } from './replay.ts';
import { expectPointNotBeforeBackup, type RestorePoint } from './restore-point.ts';
import { installBackup } from './restored-backup.ts';
import type { ScratchStore } from './scratch-store.ts';
import type { RestoreProgress } from '../restore/restore-progress.ts';
import type { SourceCluster } from '../restore/restore-source.ts';

export interface Rebuilt extends Replayed {
  readonly backup: BackupRecord;
  /** Warnings about unusable backups, and about a log whose end is missing. */
  readonly warnings: readonly string[];
}

interface Skipped {
  readonly backup: BackupRecord;
  readonly error: BackupError;
}

export interface RebuildOptions {
  readonly source: SourceCluster;
  readonly request: Pick<RestoreRequest, 'time' | 'revision' | 'backup'>;
  readonly progress: Pick<RestoreProgress, 'beginPhase' | 'update'>;
  /** Absent if no store runs on the disk. */
  readonly room?: RebuildRoom;
  readonly signal: AbortSignal;
}

/** Both methods throw `BackupError` unless the scratch store may take so many bytes. */
export interface RebuildRoom {
  forFiles(bytes: number): Promise<void>;
  /** Returns the room that there is. */
  forLog(bytes: number): Promise<number>;
}

/** Maximum number of backups named in a warning or error. */
const LISTED_MAX = 5;
/** The most that a scratch store holds in memory, and has yet to write. */
const UNFLUSHED_BYTES_MAX = 64 * 1024 ** 2;
/** The room is checked again when the replay has written this part of it. */
const ROOM_CHECK_FRACTION = 1 / 8;
/** Errors that may affect only one backup, so that an older backup is worth trying. */
const BACKUP_SPECIFIC_CODES = ['DAMAGED', 'NOT_FOUND', 'OUT_OF_RANGE'];

/**
 * Throws `BackupError`. If no backup can be used, the error is that of the newest one tried.
 */
export async function rebuild(scratch: ScratchStore, options: RebuildOptions): Promise<Rebuilt> {
  const { source, request } = options;
  const restorePoint = restorePointOf(request);
  const backups = await candidatesFor(source, request, restorePoint);
  const replaysLog = request.backup === undefined;
  const replaysToEnd = replaysLog && restorePoint.kind === 'end';
  // The last health check found the log intact up to `verifiedPoint`, so the replay should get at
  // least that far. Read the point first: a check after the replay could cover newer entries, and
  // cause a false warning.
  const verifiedPoint = replaysToEnd
    ? (await readHealth(source.repository.folder)).point
    : undefined;
  let firstError: unknown;
  const skipped: Skipped[] = [];
  for (const backup of backups) {
    try {
      await loadBackup(scratch, backup, options);
      // Check again on the installed store, and throw OUT_OF_RANGE if the backup is too new.
      // `candidatesFor` goes by the revision of a backup's last write. But a store's revision can
      // jump ahead without a write, as it can while the cluster is empty.
      expectPointNotBeforeBackup(scratch, restorePoint);
    } catch (error) {
      const isBackupSpecific =
        error instanceof BackupError && BACKUP_SPECIFIC_CODES.includes(error.code);
      if (!isBackupSpecific) throw error;
      firstError ??= error;
      // A backup that is intact but too new needs no warning.
      const isTooNew = error.code === 'OUT_OF_RANGE';
      if (!isTooNew) skipped.push({ backup, error });
      continue;
    }
    const entries = replaysLog ? entriesAfter(backup, options) : NO_ENTRIES;
    const replayed = await replay(scratch, await entries, restorePoint);
    const unreadable = replaysLog ? source.unreadable.slice(0, LISTED_MAX) : [];
    const warnings = [
      ...skipped.slice(0, LISTED_MAX).map((each) => skippedWarning(each, replayed)),
      ...unreadable.map(({ message }) => `A backup that cannot be read was skipped: ${message}.`),
      ...truncatedLogWarnings(verifiedPoint, replayed),
    ];
    return { backup, warnings, ...replayed };
  }
  throw firstError;
}

function skippedWarning({ backup, error }: Skipped, { revision: reached }: Replayed): string {
  const result =
    reached < backup.revision
      ? `The log after an earlier backup ends at revision ${reached}: the writes from there to revision ${backup.revision} are missing.`
      : 'An earlier backup and the log after it have the same data.';
  return `The backup ${backup.id} was skipped: ${error.message}. ${result}`;
}

/**
 * A log that has lost its last pieces looks complete. Only the last check of the destination
 * reveals the loss.
 */
function truncatedLogWarnings(
  verifiedPoint: ProvenPoint | undefined,
  replayed: Replayed,
): readonly string[] {
  if (verifiedPoint === undefined || verifiedPoint.position.index <= replayed.index) return [];
  const [reached, verifiedTime] = [replayed.logTime, verifiedPoint.timeMs].map((ms) =>
    new Date(ms).toISOString(),
  );
  return [
    `The log ends at ${reached} (revision ${replayed.revision}), but this destination had it up to ${verifiedTime}: its end is lost, and writes between these times are missing. A copy of the backups may still have them.`,
  ];
}

function restorePointOf({
  time,
  revision: requestedRevision,
}: RebuildOptions['request']): RestorePoint {
  if (time !== undefined) return { kind: 'time', time: logTimeMs(Date.parse(time)) };
  return requestedRevision === undefined
    ? { kind: 'end' }
    : { kind: 'revision', revision: revision(requestedRevision) };
}

/**
 * Returns the backups whose records place them at or before the point, newest first, or only the
 * backup that the request names. Never empty.
 */
async function candidatesFor(
  { repository, backups }: SourceCluster,
  { backup, time }: RebuildOptions['request'],
  restorePoint: RestorePoint,
): Promise<readonly BackupRecord[]> {
  if (backup !== undefined) {
    const wanted = backups.find(({ id }) => id === backup);
    // A backup that is not listed may have a damaged record. Read it to get the right error.
    return [
      wanted ?? (await repository.backups.read(backup).catch(explainNotFound(backup, backups))),
    ];
  }
  const found = backups.filter((each) => {
    if (restorePoint.kind === 'end') return true;
    if (restorePoint.kind === 'time') return Date.parse(each.time) <= restorePoint.time;
    return each.revision <= restorePoint.revision;
  });
  if (found.length > 0) return found;
  const oldest = backups.at(-1) as BackupRecord;
  const [wanted, earliest] =
    restorePoint.kind === 'revision'
      ? [`revision ${restorePoint.revision}`, `revision ${oldest.revision}`]
      : [time, oldest.time];
  throw new BackupError(
    'OUT_OF_RANGE',
    `${wanted} is before the first backup, which is from ${earliest}`,
    `Restore ${earliest}, or a later point.`,
  );
}

function explainNotFound(
  wanted: string,
  backups: readonly BackupRecord[],
): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof BackupError && error.code === 'NOT_FOUND')) throw error;
    const ids = backups.slice(0, LISTED_MAX).map(({ id }) => id);
    const { cluster } = backups[0] as BackupRecord;
    const what = `the cluster ${cluster.name} (${cluster.id}) has no complete backup ${wanted}`;
    throw new BackupError('NOT_FOUND', what, `The newest backups are ${ids.join(', ')}.`, error);
  };
}

async function loadBackup(
  scratch: ScratchStore,
  backup: BackupRecord,
  { source: { repository }, progress, room, signal }: RebuildOptions,
): Promise<void> {
  const sizes = new Map(backup.files.map(({ sha256, bytes }) => [sha256, bytes]));
  const totalBytes = backup.files.reduce((sum, { bytes }) => sum + bytes, 0);
  await room?.forFiles(totalBytes);
  progress.beginPhase('reading', totalBytes);
  let completedBytes = 0;
  // `installBackup` reads each file through this generator, starting at the byte offset `from`.
  await installBackup(scratch, repository.files, backup, async function* (sha256, from) {
    let fileOffset = from;
    for await (const part of repository.files.getSegment(sha256, from)) {
      signal.throwIfAborted();
      yield part;
      fileOffset += part.length;
      progress.update({ done: completedBytes + fileOffset });
    }
    completedBytes += sizes.get(sha256) ?? 0;
  });
}

/** Returns the log entries after a backup, and reports replay progress as they are read. */
async function entriesAfter(
  backup: BackupRecord,
  { source: { repository }, progress, room, signal }: RebuildOptions,
): Promise<AsyncIterable<LogEntry>> {
  const { index } = backup.position;
  let last: number = index;
  for await (const piece of repository.log.pieces()) last = Math.max(last, piece.last);
  progress.beginPhase('replaying', last - index);
  return (async function* () {
    let [bytes, checkAtBytes] = [0, 0];
    for await (const entry of entriesSince(repository, backup)) {
      signal.throwIfAborted();
      bytes += entry.body.length;
      if (room !== undefined && bytes >= checkAtBytes) {
        const roomBytes = await room.forLog(Math.min(bytes, UNFLUSHED_BYTES_MAX));
        checkAtBytes = bytes + roomBytes * ROOM_CHECK_FRACTION;
      }
      yield entry;
      progress.update({ done: entry.index - index });
    }
  })();
}

const NO_ENTRIES: AsyncIterable<LogEntry> = {
  async *[Symbol.asyncIterator]() {
    // Restore only the backup, without any log entries.
  },
};
