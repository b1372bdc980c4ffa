/**
 * The points that a restore can end at, and the mapping from a time to a revision. A restore loads
 * a backup's snapshot into a temporary (scratch) store, and replays the archived log on it. The
 * store's `origin` is the position of that snapshot.
 */
import { writtenAt } from '@kvstore/state-machine';
import type { LogTimeMs, Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { ScratchStore } from './scratch-store.ts';

export type RestorePoint =
  /** Everything that the log has. */
  | { readonly kind: 'end' }
  | { readonly kind: 'revision'; readonly revision: Revision }
  /** Everything that was committed up to this log time. */
  | { readonly kind: 'time'; readonly time: LogTimeMs };

/** Throws `BackupError` OUT_OF_RANGE if the point is before the snapshot that the store has. */
export function expectPointNotBeforeBackup({ origin }: ScratchStore, point: RestorePoint): void {
  if (point.kind === 'revision' && point.revision < origin.revision) {
    throw outOfRange(
      `revision ${point.revision} is before this backup, which starts at ${origin.revision}`,
      'Restore from an earlier backup.',
    );
  }
  if (point.kind === 'time' && point.time < origin.logTime) {
    throw outOfRange(
      `${iso(point.time)} is before this backup, which starts at ${iso(origin.logTime)}`,
      'Restore from an earlier backup.',
    );
  }
}

/**
 * Throws `BackupError` OUT_OF_RANGE if the revision `wanted` never existed. An earlier restore may
 * have made the revisions jump, say from 100 to 5,000. Replaying that jump makes 5,000 the oldest
 * retained revision, so a skipped revision is recognized by being older than that. `before` is the
 * revision before the entry that was just applied, here 100.
 */
export function expectRevisionNotSkipped(
  { machine }: ScratchStore,
  before: Revision,
  wanted: Revision,
): void {
  const { oldest } = machine.retained;
  if (wanted >= oldest) return;
  throw outOfRange(
    `there is no revision ${wanted}: after revision ${before} the cluster was restored, and continued at ${oldest}`,
    `Restore up to revision ${before}, or from ${oldest} on.`,
  );
}

/**
 * The error for a point after the end of the log. The restore cannot tell whether the cluster was
 * idle after that end, or made writes that were never archived. So the operator must explicitly
 * choose the last archived state.
 */
export function pastEndError(
  { machine }: ScratchStore,
  point: Exclude<RestorePoint, { kind: 'end' }>,
): BackupError {
  const { kind } = point;
  const [wanted, last] =
    kind === 'time'
      ? [iso(point.time), iso(machine.logTime)]
      : [`revision ${point.revision}`, `${machine.revision}`];
  return outOfRange(
    `${wanted} is after the end of the archived log, which ends at ${kind} ${last}`,
    `Restore the last state that was archived: with \`--${kind} ${last}\`, or without a ${kind}. If anything was written later, it is not in the archive.`,
  );
}

/**
 * Finds the revision that was current at `time`, by binary search. `time` must lie between the log
 * times of the snapshot and of the last applied entry.
 */
export function revisionAt(scratch: ScratchStore, time: LogTimeMs): Revision {
  const { machine, origin } = scratch;
  const { oldest, oldestAt } = machine.retained;
  if (time < oldestAt) {
    throw outOfRange(
      `the scratch store has advanced to ${iso(machine.logTime)}, and has no history of ${iso(time)}`,
      'Restore into another folder.',
    );
  }
  // Throughout the search, the wanted revision is at least `low` and below `high`.
  let low: number = Math.max(oldest, origin.revision);
  let high = machine.revision + 1;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (changeTime(scratch, middle as Revision) > time) high = middle;
    else low = middle;
  }
  return low as Revision;
}

/**
 * Returns the time of the first change at or after this revision, or Infinity if there is none.
 * Several pages may have to be read: building an index uses up revisions without changing keys, so
 * a page of changes may be empty.
 */
function changeTime(scratch: ScratchStore, revision: Revision): number {
  // The empty namespace selects all namespaces. With `bytesMax: 0`, a page holds at most one
  // change.
  const all = { namespace: '', from: new Uint8Array(0), to: undefined, bytesMax: 0 };
  // `taken` counts the changes of the revision that were already read.
  let at = { revision, taken: 0 };
  while (at.revision <= scratch.machine.revision) {
    const { changes, next } = scratch.query({ kind: 'changes', ...all, at });
    const record = changes[0]?.record;
    if (record !== undefined) return writtenAt(record);
    at = next;
  }
  return Infinity;
}

function outOfRange(message: string, remedy: string): BackupError {
  return new BackupError('OUT_OF_RANGE', message, remedy);
}

function iso(time: LogTimeMs): string {
  return new Date(time).toISOString();
}
