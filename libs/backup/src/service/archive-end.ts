/**
 * Finds where the archived log ends. The log is stored in files called pieces, and may have gaps.
 * A restore replays the log on top of a backup, and cannot cross a gap. So there are two ends. With
 * a backup at index 100 and the pieces 101–150 and 181–200:
 *   - `findResumePosition` returns 150, so that the archiver fills the gap. On the way, it deletes
 *     damaged pieces at that end.
 *   - `lastEntryOf` returns 200, so that the caller can check whether the archive belongs to this
 *     node's log.
 */
import { logIndex, type LogPosition } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { ArchivedEntry } from '../capture/own-log.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { type LogPiece, type CoveringPiece, pieceName } from '../repository/log-archive.ts';
import { decodeEntries } from '../repository/log-entries.ts';
import type { Repository } from '../repository/repository.ts';

type BackupPosition = Pick<BackupRecord, 'position'>;

/**
 * Returns the position after which archiving resumes. If the archive lags, this position may be
 * before the newest backup. `older` lists the other backups, newest first. Throws `BackupError`.
 */
export async function findResumePosition(
  repository: Repository,
  newest: BackupPosition,
  older: readonly BackupPosition[],
): Promise<LogPosition> {
  const reached = await repository.log.lastArchivedIndex();
  // Start from the newest backup that the archived log has reached. If it has reached none, start
  // from the oldest backup.
  const base = [newest, ...older].find(({ position }) => position.index <= reached);
  try {
    return await trimmedEnd(repository, base ?? older.at(-1) ?? newest);
  } catch (error) {
    const code = error instanceof BackupError ? error.code : undefined;
    if (code !== 'WRONG_KEY' && code !== 'NEWER_FORMAT') throw error;
    // This service cannot read the older log, so continue from the newest backup.
    return trimmedEnd(repository, newest);
  }
}

/**
 * Returns the end of the contiguous log after `backup`. Damaged pieces at the end are removed, so
 * that their entries are archived again.
 */
async function trimmedEnd(repository: Repository, backup: BackupPosition): Promise<LogPosition> {
  for (;;) {
    const last = await lastContiguousPiece(repository, backup);
    if (last === undefined) return backup.position;
    try {
      return await readLastPosition(repository, last);
    } catch (error) {
      if (!(error instanceof BackupError && error.code === 'DAMAGED')) throw error;
      await repository.log.remove([last]);
    }
  }
}

/**
 * The furthest entry of any backup or piece, or undefined if there is none. Changes nothing. Throws
 * `BackupError`.
 */
export async function lastEntryOf(repository: Repository): Promise<ArchivedEntry | undefined> {
  const newestBackup = (await repository.backups.list()).backups[0]?.position;
  const pieces: LogPiece[] = [];
  for await (const piece of repository.log.pieces()) {
    if (piece.last > (newestBackup?.index ?? 0)) pieces.push(piece);
  }
  for (const piece of pieces.sort((a, b) => b.last - a.last)) {
    try {
      return await readLastPosition(repository, piece);
    } catch (error) {
      const code = error instanceof BackupError ? error.code : undefined;
      if (code === 'DAMAGED') continue;
      // A piece that cannot be read here may still be intact, so trust the last index in its name.
      // (NOT_FOUND means that a writer has merged the piece since it was listed.)
      const isUnreadable = code === 'WRONG_KEY' || code === 'NEWER_FORMAT' || code === 'NOT_FOUND';
      if (isUnreadable) return { index: piece.last };
      throw error;
    }
  }
  return newestBackup;
}

async function lastContiguousPiece(
  { log }: Repository,
  { position }: BackupPosition,
): Promise<CoveringPiece | undefined> {
  let last: CoveringPiece | undefined;
  try {
    for await (const step of log.coveringPieces(logIndex(position.index + 1))) last = step;
  } catch (error) {
    // Stop at a gap. The archiver resumes here and fills it.
    if (!(error instanceof BackupError && error.code === 'OUT_OF_RANGE')) throw error;
  }
  return last;
}

/** Reads a piece to find its last entry. */
async function readLastPosition({ log }: Repository, piece: LogPiece): Promise<LogPosition> {
  let end: LogPosition | undefined;
  const name = pieceName(piece);
  const content = log.read(piece, /* mustBeEncrypted */ false);
  for await (const { index, term, chain } of decodeEntries(content, name)) {
    end = { index, term, chain };
  }
  if (end?.index === piece.last) return end;
  throw new BackupError(
    'DAMAGED',
    `${name} does not end with the entry that its name states`,
    'It is archived again.',
  );
}
