/**
 * A position in the change feed, and its text form for clients. The text names the cluster, because
 * the same revision means different changes in another cluster.
 *
 * A revision may have several changes, which are numbered from 0. So there are these forms:
 *
 *   <revision>                  after a whole revision, in whichever cluster is asked
 *   <cluster>:<revision>        after a whole revision
 *   <cluster>:<revision>:<n>    after change n of the revision; also the event id of that change
 *
 * The feed may also send a snapshot: a `reset` event, and then all keys as of one revision. Within
 * a snapshot, the text ends with the fields of `Snapshot`:
 *
 *   <cluster>:<revision>:<run>.<sent>.<next>
 *
 * A sink may send a change again, after a `reset` or when its cursor was moved back (a replay). It
 * then appends a random `run`, to make the event id new. Unlike a snapshot's `run`, this one is no
 * part of the position:
 *
 *   <cluster>:<revision>:<n>-<run>
 *
 * The `next` of a pull sink always has such a suffix, by which the sink knows a reader that has not
 * noticed a replay.
 */
import { randomBytes } from 'node:crypto';
import { type Failure, failure } from '@kvstore/contract';
import { isCount, type Revision } from '@kvstore/std';

export interface Cursor {
  /**
   * Every change up to this revision has been read. The form with `<n>` names the partly read
   * revision instead, which is `revision + 1`.
   */
  readonly revision: Revision;
  /** The number of changes of `revision + 1` that have already been read. */
  readonly taken: number;
  /**
   * Set if a snapshot of the keys at `revision` is sent before the changes. May still be set when
   * the snapshot is finished: see `isInSnapshot`.
   */
  readonly snapshot?: Snapshot | undefined;
}

interface Snapshot {
  /** Makes the ids of this snapshot's events differ from those of any other snapshot. */
  readonly run: string;
  /** The number of this snapshot's events that have been sent. The first event is `reset`. */
  readonly sent: number;
  /**
   * The next key to read: `<namespace>/<key>` in base64url. Empty at the start, and `SNAPSHOT_END`
   * once all keys have been read.
   */
  readonly next: string;
}

export const SNAPSHOT_END = '~';
/** Stands for the run of a sink that has sent no change twice. */
export const FIRST_RUN = '00000000';

const CLUSTER_PART = /([\da-f]{13}):/.source;
const REVISION_PART = /(\d{1,16})/.source;
/** `:<n>`, `-<run>`, both or nothing. Captures only `n`. */
const CHANGE_PART = /(?::(\d{1,9}))?(?:-[\da-f]{8})?/.source;
/** `:<run>.<sent>.<next>`. Captures all three. */
const SNAPSHOT_PART = /:([\da-f]{8})[.](\d{1,15})[.]([\w-]{0,2048}|~)/.source;
const CURSOR_PATTERN = new RegExp(
  `^(?:${CLUSTER_PART})?${REVISION_PART}(?:${CHANGE_PART}|${SNAPSHOT_PART})?$`,
);

export function cursorAfter(revision: Revision): Cursor {
  return { revision, taken: 0 };
}

export function newRunId(): string {
  return randomBytes(4).toString('hex');
}

/** The run that a cursor names, if any. A change's id without one is of the first run. */
export function runOf(text: string): string | undefined {
  const [, , , n, snapshotRun] = CURSOR_PATTERN.exec(text) ?? [];
  const suffix = /-([\da-f]{8})$/.exec(text)?.[1];
  return snapshotRun ?? suffix ?? (n === undefined ? undefined : FIRST_RUN);
}

export function snapshotAt(revision: Revision, run: string): Cursor {
  return { revision, taken: 0, snapshot: { run, sent: 0, next: '' } };
}

export function isInSnapshot({ snapshot }: Cursor): boolean {
  return snapshot !== undefined && snapshot.next !== SNAPSHOT_END;
}

/**
 * Whether `a` is strictly after `b`. If either is within a snapshot, they are comparable only if
 * both belong to the same snapshot. Otherwise the result is false.
 */
export function isAhead(a: Cursor, b: Cursor): boolean {
  if (!isInSnapshot(a) && !isInSnapshot(b)) {
    return a.revision === b.revision ? a.taken > b.taken : a.revision > b.revision;
  }
  if (a.snapshot === undefined || a.snapshot.run !== b.snapshot?.run) return false;
  // Both cursors belong to the same snapshot, and at least one is still within it. A cursor that
  // has finished the snapshot is ahead. If neither has, the one that has the higher `sent` is
  // ahead.
  if (!isInSnapshot(a)) return true;
  if (!isInSnapshot(b)) return false;
  return a.snapshot.sent > b.snapshot.sent;
}

export function cursorText(cluster: string, { revision, taken, snapshot }: Cursor): string {
  if (snapshot !== undefined) {
    return `${cluster}:${revision}:${snapshot.run}.${snapshot.sent}.${snapshot.next}`;
  }
  // Within a revision, the text names the last change read. `{ revision: 7, taken: 2 }` has read
  // changes 0 and 1 of revision 8, so it becomes `<cluster>:8:1`.
  return taken === 0 ? `${cluster}:${revision}` : `${cluster}:${revision + 1}:${taken - 1}`;
}

/**
 * Whether `text` has one of the forms of a cursor. The id of a change event is a valid cursor. The
 * id of a snapshot event, `<cluster>:<revision>:<run>.<number>`, is not, because it lacks the key
 * at which to continue.
 */
export function isCursor(text: string): boolean {
  return CURSOR_PATTERN.test(text);
}

/**
 * Parses a client's cursor. `storeRevision` must have been read after the text was received, or a
 * valid cursor could seem to be in the future.
 */
export function parseCursor(
  text: string,
  cluster: string,
  storeRevision: Revision,
): Cursor | Failure {
  const [, cursorCluster, revisionDigits, n, run, sent, next = ''] =
    CURSOR_PATTERN.exec(text) ?? [];
  // If the text does not match, `revision` is NaN, which `isCount` rejects.
  const revision = Number(revisionDigits) as Revision;
  const namesChangeOrSnapshot = n !== undefined || run !== undefined;
  const lacksCluster = namesChangeOrSnapshot && cursorCluster === undefined;
  const namesChangeOfRevisionZero = n !== undefined && revision === 0;
  if (!isCount(revision) || lacksCluster || namesChangeOfRevisionZero) {
    return invalid('is not a cursor: pass a page’s `next`, the id of a change, or a revision');
  }
  if (cursorCluster !== undefined && cursorCluster !== cluster) {
    return invalid(
      `is a cursor of the cluster ${cursorCluster}, and this is ${cluster}: read the current keys, and continue after their revision`,
    );
  }
  if (revision > storeRevision) {
    return invalid(`has revision ${revision}, and the store is at ${storeRevision}`);
  }
  if (run !== undefined) return { revision, taken: 0, snapshot: { run, sent: Number(sent), next } };
  if (n === undefined) return cursorAfter(revision);
  // The inverse of `cursorText`: `<cluster>:8:1` becomes `{ revision: 7, taken: 2 }`.
  return { revision: (revision - 1) as Revision, taken: Number(n) + 1 };
}

function invalid(why: string): Failure {
  return failure('CURSOR_INVALID', `The value of after ${why}.`);
}
