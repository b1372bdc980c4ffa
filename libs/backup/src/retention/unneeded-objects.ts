/** Finds the objects that no backup needs any more. */
import { type BackupRecord, fileHashesOf } from '../repository/backup-record.ts';
import { pieceOfName } from '../repository/log-archive.ts';
import { sha256OfName } from '../repository/stored-files.ts';

export type KeptBackup = Pick<BackupRecord, 'position' | 'manifest' | 'files'>;

/**
 * Returns a predicate that tells from an object's name whether it can be removed. Only snapshot
 * files and pieces of the archived log are ever removed. `unfinished` holds the files of backups in
 * progress.
 *
 * The log is kept from the oldest kept backup on, so that any later point can be restored. If there
 * is no backup, the whole log is kept.
 *
 * Another line of backups may have forked from this one, and shares its log up to the index
 * `forkIndex`. Some backups are then kept only for that fork: they are in `kept`, but not in
 * `keptByRule`, which has the backups that the retention rule keeps. A backup that is kept only for
 * the fork needs the log only up to `forkIndex`. For example, with such a backup at index 100, the
 * fork at 150, and the next backup at 300:
 *
 *   entries   up to 100   101 to 150          151 to 300   from 301
 *   pieces    removed     kept for the fork   removed      kept
 */
export function unneededObjectPredicate(
  kept: readonly KeptBackup[],
  unfinished: ReadonlySet<string>,
  forkIndex: number,
  keptByRule: ReadonlySet<KeptBackup>,
): (name: string) => boolean {
  const files = new Set(kept.flatMap(fileHashesOf));
  const indexes = kept.map(({ position }) => position.index);
  const oldestIndex = Math.min(...indexes);
  // The log indexes of the backups, except those that are kept only for a fork.
  const nonForkIndexes = kept
    .filter((each) => each.position.index > forkIndex || keptByRule.has(each))
    .map(({ position }) => position.index);
  const oldestNonForkIndex =
    nonForkIndexes.length === 0 ? oldestIndex : Math.min(...nonForkIndexes);
  return (name) => {
    const sha256 = sha256OfName(name);
    if (sha256 !== undefined) return !files.has(sha256) && !unfinished.has(sha256);
    const piece = pieceOfName(name);
    if (piece === undefined || kept.length === 0) return false;
    // A backup needs only the log after its own index.
    const isAfterFork = piece.first > forkIndex;
    const logNeededAfter = isAfterFork ? oldestNonForkIndex : oldestIndex;
    return piece.last <= logNeededAfter;
  };
}
