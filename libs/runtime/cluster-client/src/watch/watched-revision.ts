/** The changes of one revision to the keys of a range: delivered whole, or not at all. */
import type { Change, ValueRecord } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';

/** The position of a page in a snapshot of the current keys. */
export interface SnapshotMarks {
  readonly first: boolean;
  readonly last: boolean;
}

export interface WatchedChange extends Change {
  /**
   * A sort key, set on the puts of a live query (a watch on an index query's result), from which a
   * client gets the index order. It is the key's first matching index value, in hexadecimal.
   */
  readonly order?: string;
  /** Set if the key still exists, but has left the result of a live query. The record is a tombstone then. */
  readonly left?: true;
  /** Set on the put of a key that enters a watch with a limit because another key has left it. */
  readonly isUnchanged?: true;
}

export class WatchedRevision {
  readonly revision: Revision;
  /** Never empty, except in a snapshot. */
  readonly changes: readonly WatchedChange[];
  /** Set if the changes are a page of the current keys. */
  readonly snapshot: SnapshotMarks | undefined;
  /** The entry before each change, if the watch requested previous values. */
  readonly previous: readonly (Omit<ValueRecord, 'kind'> | undefined)[] | undefined;
  readonly #rendered = new Map<unknown, unknown>();

  constructor(
    revision: Revision,
    changes: readonly WatchedChange[],
    snapshot?: SnapshotMarks,
    previous?: WatchedRevision['previous'],
  ) {
    this.revision = revision;
    this.changes = changes;
    this.snapshot = snapshot;
    this.previous = previous;
  }

  /** Renders the revision with `render`, and caches the result for all watchers that use the same function. */
  renderCached<Rendered>(render: (revision: WatchedRevision) => Rendered): Rendered {
    let rendered = this.#rendered.get(render) as Rendered | undefined;
    if (rendered === undefined) {
      rendered = render(this);
      this.#rendered.set(render, rendered);
    }
    return rendered;
  }
}
