import type { Revision } from '@kvstore/std';

/**
 * `isRequested` marks a level that the caller has named, as opposed to the default and to the
 * further reads of one request. Only regions tell them apart.
 */
export type Consistency =
  | { readonly kind: 'linearizable'; readonly isRequested?: true }
  /**
   * As fresh as `linearizable`, provided that clock drift is within the bounds for Raft leader
   * leases (unrelated to the leases of keys). Skips the request to the leader if the leader is in
   * this process and has a valid lease. Otherwise the same as `linearizable`.
   */
  | { readonly kind: 'lease' }
  | { readonly kind: 'session'; readonly minRevision: Revision; readonly isRequested?: true }
  | { readonly kind: 'eventual' };
