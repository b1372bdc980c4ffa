/**
 * Reads the archived log after a backup, for `replay`.
 *
 * The archive consists of pieces, which are files of consecutive entries. The archiver concurrently
 * merges small pieces and removes the originals. So a listed piece may be gone by the time it is
 * read (NOT_FOUND). Or a listing may miss both a piece and its merged replacement, which looks like
 * a gap (OUT_OF_RANGE). In either case the pieces are listed again.
 */
import type { LogEntry } from '@kvstore/contract';
import { logIndex } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { damaged } from '../objects/damage.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { pieceName } from '../repository/log-archive.ts';
import { decodeEntries } from '../repository/log-entries.ts';
import type { Repository } from '../repository/repository.ts';

const LISTINGS_WITHOUT_PROGRESS_MAX = 3;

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
  // The log after an encrypted backup must be encrypted too.
  const mustBeEncrypted = keyId !== undefined;
  let listingsWithoutProgress = 0;
  while (nextIndex <= lastIndex) {
    listingsWithoutProgress += 1;
    try {
      for await (const piece of log.coveringPieces(nextIndex, lastIndex)) {
        const parts = log.read(piece, mustBeEncrypted);
        for await (const entry of decodeEntries(parts, pieceName(piece))) {
          if (entry.index < nextIndex) continue;
          yield entry;
          nextIndex = logIndex(entry.index + 1);
          listingsWithoutProgress = 0;
        }
        if (nextIndex <= piece.last)
          throw damaged(pieceName(piece), `does not have entry ${nextIndex}`);
      }
    } catch (error) {
      if (listingsWithoutProgress >= LISTINGS_WITHOUT_PROGRESS_MAX) throw error;
      if (!mayBeCausedByMerge(error)) throw error;
    }
  }
}

function mayBeCausedByMerge(error: unknown): boolean {
  return error instanceof BackupError && ['NOT_FOUND', 'OUT_OF_RANGE'].includes(error.code);
}
