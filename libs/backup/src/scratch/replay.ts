/**
 * Applies the archived log to a scratch store (the temporary store of a restore), up to the
 * requested point. Entries are applied in the same way as in the storage service (`Applier`).
 *
 * Invariants
 *   1. An entry is applied only at `applied + 1`, and only if it continues the chain of the backup. So
 *      an interrupted replay resumes, and applies nothing twice.
 *   2. However a replay ends, the store is left at an entry boundary.
 */
import { setImmediate } from 'node:timers/promises';
import { decodeEntryHeader, type LogEntry } from '@kvstore/contract';
import { DivergedError } from '@kvstore/replica';
import { type LogIndex, type LogTimeMs, nextChain, type Revision } from '@kvstore/std';
import { BackupError, ArchiveGapError } from '../backup-error.ts';
import {
  pastEndError,
  expectPointNotBeforeBackup,
  expectRevisionNotSkipped,
  type RestorePoint,
  revisionAt,
} from './restore-point.ts';
import type { ScratchStore } from './scratch-store.ts';

/** Where a replay has ended. */
export interface Replayed {
  /**
   * The revision at which to read the restored keys. The store may be past it, because one entry
   * can hold several revisions.
   */
  readonly revision: Revision;
  /** The last entry that was applied. */
  readonly index: LogIndex;
  /** Log time of that entry. */
  readonly logTime: LogTimeMs;
}

/** Yields to the event loop this often, even if all entries are available at once. */
const ENTRIES_PER_TURN = 64;

/**
 * `entries` must be committed and in order. They may begin before the backup. Rejects with
 * `BackupError` OUT_OF_RANGE (also for a gap), DAMAGED or FOREIGN_LOG.
 */
export async function replay(
  scratch: ScratchStore,
  entries: AsyncIterable<LogEntry>,
  point: RestorePoint,
): Promise<Replayed> {
  expectPointNotBeforeBackup(scratch, point);
  let revision = revisionIfAlreadyReached(scratch, point);
  revision ??= await applyUpTo(scratch, entries, point).catch((error: unknown) => {
    throw withLastIntactRevision(error, scratch);
  });
  // Flush now, so that the replay need not be repeated if the restore is interrupted during its
  // next step, the long copy of the keys.
  await scratch.flush();
  return { revision, index: scratch.appliedPosition.index, logTime: scratch.machine.logTime };
}

/**
 * Applies entries up to `point`, and returns the revision at that point. For a time, stops before
 * the first entry that is stamped later. For a revision, stops after the entry that reaches it.
 * Throws if the log ends before the point.
 */
async function applyUpTo(
  scratch: ScratchStore,
  entries: AsyncIterable<LogEntry>,
  point: RestorePoint,
): Promise<Revision> {
  const { machine } = scratch;
  let appliedCount = 0;
  for await (const entry of entries) {
    if (!isNext(scratch, entry)) continue;
    if (point.kind === 'time' && decodeEntryHeader(entry.body).stamp > point.time) {
      // This entry is not applied, but its stamp decides where to stop, so it must be of this log.
      expectChained(scratch, entry);
      return machine.revision;
    }
    const { revision: before } = machine;
    await apply(scratch, entry);
    if (point.kind === 'revision' && machine.revision >= point.revision) {
      // Refuse a revision that never existed, because an earlier restore jumped over it.
      expectRevisionNotSkipped(scratch, before, point.revision);
      return point.revision;
    }
    appliedCount += 1;
    if (appliedCount % ENTRIES_PER_TURN === 0) await setImmediate();
  }
  if (point.kind === 'end') return machine.revision;
  // The log has ended, so it has no further entry with the same stamp.
  if (point.kind === 'time' && machine.logTime === point.time) return machine.revision;
  throw pastEndError(scratch, point);
}

function withLastIntactRevision(error: unknown, { machine }: ScratchStore): unknown {
  if (!(error instanceof BackupError)) return error;
  if (error.code !== 'DAMAGED' && !(error instanceof ArchiveGapError)) return error;
  const remedy = `The log is intact up to revision ${machine.revision}: restore with \`--revision ${machine.revision}\`, or from a backup that was made after the damaged part.`;
  return new BackupError(error.code, error.message, remedy, error);
}

/**
 * Returns the revision of the restore point if the store has already reached that point, as after
 * an interrupted replay. Here a time counts as reached only once log time is past it, because
 * unread entries may have the same stamp.
 */
function revisionIfAlreadyReached(
  scratch: ScratchStore,
  point: RestorePoint,
): Revision | undefined {
  const { revision, logTime } = scratch.machine;
  if (point.kind === 'revision' && point.revision <= revision) return point.revision;
  return point.kind === 'time' && point.time < logTime
    ? revisionAt(scratch, point.time)
    : undefined;
}

/**
 * Returns true if the entry is the next one to apply, and false if the store has it already. Throws
 * on a gap, or if the chain shows that the entry is from another log.
 */
function isNext({ appliedPosition }: ScratchStore, { index, chain }: LogEntry): boolean {
  if (index === appliedPosition.index && chain !== appliedPosition.chain)
    throw foreignLogError(index);
  if (index <= appliedPosition.index) return false;
  if (index === appliedPosition.index + 1) return true;
  throw new ArchiveGapError('the archived log', appliedPosition.index + 1, index - 1);
}

async function apply(scratch: ScratchStore, entry: LogEntry): Promise<void> {
  try {
    await scratch.apply(entry);
  } catch (error) {
    throw error instanceof DivergedError ? foreignLogError(entry.index, error) : error;
  }
}

/**
 * Checks that `entry` continues the chain. `apply` normally checks that, but the first entry past
 * the requested time ends the replay without being applied.
 */
function expectChained({ appliedPosition }: ScratchStore, entry: LogEntry): void {
  const { index, term, kind, body, chain } = entry;
  if (nextChain(appliedPosition.chain, index, term, kind, body) !== chain)
    throw foreignLogError(index);
}

function foreignLogError(index: LogIndex, cause?: unknown): BackupError {
  return new BackupError(
    'FOREIGN_LOG',
    `entry ${index} of the archived log does not follow this backup`,
    'Check that the backup and the log are from the same cluster, or restore from a later backup.',
    cause,
  );
}
