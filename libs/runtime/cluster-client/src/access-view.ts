/**
 * This process's view of the store's access rules. A request that follows a rule change is always
 * checked against the new rules:
 *   - A write carries the revision of the rules that allowed it. The state machine rejects the
 *     write if newer rules exist.
 *   - The reply to a read carries the revision of the rules in force. The reply is held back until
 *     this process has loaded those rules.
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
