/**
 * This process's view of the store's access rules. Each command carries the revision of the rules
 * that allowed it, and the state machine rejects it if they are outdated. Each read reply carries
 * the revision of the rules in force, and is held until this process knows them. So requests after
 * a rule change are always checked against the new rules.
 */
export interface AccessView {
  /** Revision of the newest rules that this process knows, or 0 if it knows none. */
  readonly revision: number;
  /** Waits until this process knows the store's rules of this revision. Never rejects. */
  waitForRevision(revision: number): Promise<void>;
}

/** The view for the cluster's own services, which may do everything and so need not load the rules. */
export class TrustedAccess implements AccessView {
  revision = 0;

  waitForRevision(revision: number): Promise<void> {
    this.revision = Math.max(this.revision, revision);
    return Promise.resolve();
  }
}
