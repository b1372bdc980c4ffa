/**
 * Reads the archived log after a backup, for `replay`.
 *
 * The archiver concurrently merges small log pieces and removes the originals. So a listed piece
 * may be gone by the time it is read, or a listing may miss both a piece and its merged
 * replacement. In either case the pieces are listed again.
 */
import type { LogEntry } from '@kvstore/contract';
import { logIndex } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { damaged } from '../objects/damage.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { pieceName } from '../repository/log-archive.ts';
import { decodeEntries } from '../repository/log-entries.ts';
import type { Repository } from '../repository/repository.ts';

/** Limit on consecutive listings that yield no new entry. */
const TRIES_MAX = 3;

/**
 * Yields entries at least up to the current end of the archive. Throws `BackupError` where entries
 * are missing or damaged.
 */
export async function* entriesSince(
  { log }: Repository,
  { position, keyId }: Pick<BackupRecord, 'position' | 'keyId'>,
): AsyncGenerator<LogEntry, void, undefined> {
  const lastIndex = await log.lastArchivedIndex();
  let nextIndex = logIndex(position.index + 1);
  for (let tries = 1; nextIndex <= lastIndex; tries++) {
    try {
      for await (const piece of log.coveringPieces(nextIndex, lastIndex)) {
        // If the backup is encrypted (it has a `keyId`), the piece must be encrypted too.
        const parts = log.read(piece, keyId !== undefined);
        for await (const entry of decodeEntries(parts, pieceName(piece))) {
          if (entry.index < nextIndex) continue;
          yield entry;
          nextIndex = logIndex(entry.index + 1);
          tries = 0;
        }
        if (nextIndex <= piece.last)
          throw damaged(pieceName(piece), `does not have entry ${nextIndex}`);
      }
    } catch (error) {
      if (tries >= TRIES_MAX || !mayBeCausedByMerge(error)) throw error;
    }
  }
}

function mayBeCausedByMerge(error: unknown): boolean {
  return error instanceof BackupError && ['NOT_FOUND', 'OUT_OF_RANGE'].includes(error.code);
}
