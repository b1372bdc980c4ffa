/** Assembles the changes of successive answers into whole revisions. */
import type { Change, ChangesResult } from '@kvstore/state-machine';

export class Revisions {
  /**
   * The changes of a revision that is still incomplete. Bounded, because a revision comes from a
   * single command.
   */
  #begun: Change[] = [];

  /** Returns the revisions that are now complete, in order. */
  take({ changes, next }: ChangesResult): (readonly Change[])[] {
    const whole: (readonly Change[])[] = [];
    for (const change of changes) {
      if (this.#begun[0] !== undefined && revisionOf(this.#begun[0]) !== revisionOf(change)) {
        whole.push(this.#begun);
        this.#begun = [];
      }
      this.#begun.push(change);
    }
    const [first] = this.#begun;
    if (first !== undefined && revisionOf(first) < next.revision) {
      whole.push(this.#begun);
      this.#begun = [];
    }
    return whole;
  }
}

function revisionOf({ record }: Change): number {
  return record.modRevision;
}
