/**
 * What this process knows of the store's access rules. Commands name the revision that allowed them,
 * and apply refuses those under older rules. Answers to reads name the revision under which they were
 * read, and are passed on when those rules are known here. So what comes after a change of the rules
 * is always judged by the new ones.
 */
export interface AccessView {
  /** Of the newest rules that are known here. 0: none are. */
  readonly revision: number;
  /** The store has rules of this revision. Resolves when they are known here, and never rejects. */
  reach(revision: number): Promise<void>;
}

/** For services of the cluster, which may do everything. They need not know what the rules say. */
export class TrustedAccess implements AccessView {
  revision = 0;

  reach(revision: number): Promise<void> {
    this.revision = Math.max(this.revision, revision);
    return Promise.resolve();
  }
}
