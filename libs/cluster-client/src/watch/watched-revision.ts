/** What one revision did to the keys of a range: delivered whole, or not at all. */
import type { Change } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';

/** The position of a page in a snapshot of the current keys. */
export interface SnapshotMarks {
  readonly first: boolean;
  readonly last: boolean;
}

export class WatchedRevision {
  readonly revision: Revision;
  /** At least one, except in a snapshot. */
  readonly changes: readonly Change[];
  /** Set if the changes are a page of the current keys. */
  readonly snapshot: SnapshotMarks | undefined;
  readonly #shown = new Map<unknown, unknown>();

  constructor(revision: Revision, changes: readonly Change[], snapshot?: SnapshotMarks) {
    this.revision = revision;
    this.changes = changes;
    this.snapshot = snapshot;
  }

  /** What `show` makes of it, made once for all watchers that take it in this form. */
  as<Shown>(show: (revision: WatchedRevision) => Shown): Shown {
    let shown = this.#shown.get(show) as Shown | undefined;
    if (shown === undefined) {
      shown = show(this);
      this.#shown.set(show, shown);
    }
    return shown;
  }
}
