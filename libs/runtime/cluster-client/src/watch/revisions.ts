/**
 * A watch reads changes from a storage in pages, and a page may end in the middle of a revision
 * that changed several keys. This class holds such changes back until their revision is whole.
 */
import type { Change, ChangesResult } from '@kvstore/state-machine';

export class Revisions {
  /**
   * The changes of a revision that is still incomplete. Bounded, because a revision comes from a
   * single command.
   */
  #partial: Change[] = [];

  /** Returns the revisions that are now complete, in order. */
  assemble({ changes, next }: ChangesResult): (readonly Change[])[] {
    const complete: (readonly Change[])[] = [];
    for (const change of changes) {
      if (this.#partial[0] !== undefined && revisionOf(this.#partial[0]) !== revisionOf(change)) {
        complete.push(this.#partial);
        this.#partial = [];
      }
      this.#partial.push(change);
    }
    // `next` is where the next page begins. If that is in a later revision, this one is whole too.
    const [first] = this.#partial;
    if (first !== undefined && revisionOf(first) < next.revision) {
      complete.push(this.#partial);
      this.#partial = [];
    }
    return complete;
  }
}

function revisionOf({ record }: Change): number {
  return record.modRevision;
}
