/**
 * Removes the backups that a rule does not keep, then the objects that only they needed.
 *
 * A repository holds one history: a sequence of backups with their archived log. Another history
 * may have forked from it at a log index, `forkIndex`. The fork needs the backups and the log up to
 * that index, so they are kept whatever the rule says. So are recent backups.
 *
 * Each backup has a record, which lists its files. Records are removed before objects (files and
 * pieces of the log), so every backup that still has a record is complete. If the process dies,
 * objects are left that nothing needs, and the next run removes them.
 */
import type { BackupError } from '../backup-error.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import type { Repository } from '../repository/repository.ts';
import { selectByCalendar, type RetentionRule } from './kept-backups.ts';
import { unneededObjectPredicate } from './unneeded-objects.ts';

export interface PruneResult {
  /** Ids of the removed backups. */
  readonly backups: readonly string[];
  /** Number of removed files and pieces of the log. */
  readonly objects: number;
  /**
   * Records that cannot be read. If there are any, no files or log pieces are removed, because an
   * unreadable record might need them.
   */
  readonly unreadable: readonly BackupError[];
}

/**
 * The number of objects that are removed between two checks for backups in progress. Kept small,
 * because a backup that begins meanwhile may rely on files that are about to be removed. Such a
 * backup detects the missing files when it finishes.
 */
const OBJECTS_PER_BATCH = 1_000;
/**
 * Backups younger than this are kept, whatever the rule says. Otherwise the second backup of a day
 * would delete the first, which may have been made as a safeguard before a risky change.
 */
const RECENT_MS = 24 * 3_600_000;
/** A `forkIndex` below every log index, so that nothing is kept for a fork. */
const NO_FORK = -1;

/** Throws `BackupError` if the backup destination fails. */
export async function prune(
  repository: Repository,
  rule: RetentionRule,
  nowMs: () => number,
  forkIndex = NO_FORK,
): Promise<PruneResult> {
  const { backups, unreadable } = await repository.backups.list();
  const kept = retainedBackups(backups, rule, nowMs(), forkIndex);
  const removedIds = backups.filter((backup) => !kept.has(backup)).map(({ id }) => id);
  // Remove the oldest first, so that a crash here leaves the newer backups.
  await repository.backups.remove(removedIds.toReversed());
  const objects =
    unreadable.length > 0 ? 0 : await removeUnneeded(repository, rule, nowMs, forkIndex);
  return { backups: removedIds, objects, unreadable };
}

/**
 * Returns the backups that `prune` does not remove: those that the rule selects, the recent ones,
 * and those that a fork needs. Without `forkIndex`, forks are ignored.
 */
export function retainedBackups(
  backups: readonly BackupRecord[],
  rule: RetentionRule,
  nowMs: number,
  forkIndex = NO_FORK,
): ReadonlySet<BackupRecord> {
  // A forward jump of the clock makes the backups before it look older than they are: after a jump
  // of a year, yesterday's backup seems a year old. So the rule is applied twice, to the recorded
  // times and to times with the jumps subtracted. A backup survives if either pass keeps it.
  const oldestMs = Math.min(...backups.map(({ time }) => Date.parse(time)));
  const clockJumps = (rule.jumps ?? []).filter(({ atMs }) => atMs > oldestMs);
  const subtractEarlierJumps = (timeMs: number): number => {
    let correctedMs = timeMs;
    for (const jump of clockJumps) if (jump.atMs < timeMs) correctedMs -= jump.ms;
    return correctedMs;
  };
  const correctedTimeOf = ({ time }: BackupRecord): number =>
    subtractEarlierJumps(Date.parse(time));
  const recentFromMs = subtractEarlierJumps(nowMs) - RECENT_MS;
  const isRecent = (backup: BackupRecord): boolean => correctedTimeOf(backup) > recentFromMs;
  const isNeededByFork = (backup: BackupRecord): boolean => backup.position.index <= forkIndex;
  return new Set([
    ...selectByCalendar(backups, rule),
    ...(clockJumps.length === 0 ? [] : selectByCalendar(backups, rule, correctedTimeOf)),
    ...backups.filter((backup) => isRecent(backup) || isNeededByFork(backup)),
  ]);
}

async function removeUnneeded(
  repository: Repository,
  rule: RetentionRule,
  nowMs: () => number,
  forkIndex: number,
): Promise<number> {
  let count = 0;
  for (;;) {
    const names = await nextUnneeded(repository, rule, nowMs(), forkIndex);
    await repository.folder.remove(names);
    count += names.length;
    if (names.length < OBJECTS_PER_BATCH) return count;
  }
}

/** Re-reads everything for each batch, because another process may have started or finished a backup. */
async function nextUnneeded(
  repository: Repository,
  rule: RetentionRule,
  nowMs: number,
  forkIndex: number,
): Promise<readonly string[]> {
  const names: string[] = [];
  // Read unfinished backups first, so that a backup that finishes between the two reads appears in
  // at least one.
  const filesOfUnfinished = await repository.backups.filesOfUnfinished(nowMs);
  const { backups, unreadable } = await repository.backups.list();
  if (unreadable.length > 0) return names;
  // Find the backups that would be kept even without a fork. A backup that is kept only for the
  // fork needs no log after `forkIndex`.
  const keptIgnoringFork = retainedBackups(backups, rule, nowMs, NO_FORK);
  const isUnneeded = unneededObjectPredicate(
    backups,
    filesOfUnfinished,
    forkIndex,
    keptIgnoringFork,
  );
  for (const prefix of ['files/', 'log/']) {
    for await (const name of repository.folder.list(prefix)) {
      if (isUnneeded(name)) names.push(name);
      if (names.length === OBJECTS_PER_BATCH) return names;
    }
  }
  return names;
}
