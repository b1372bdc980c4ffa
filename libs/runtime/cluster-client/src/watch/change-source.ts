/** The interface through which `WatchHub` reads changes from a cluster. */
import type { ChangePosition, ChangesResult, Query } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { QueryAnswer, QueryOptions } from '../kv-cluster.ts';

export interface ChangeSource {
  query<Asked extends Query>(
    query: Asked,
    options: QueryOptions,
    timeoutMs: number,
  ): Promise<QueryAnswer<Asked>>;
  /** Long-polls for the changes from `at` on. Resolves as soon as there is a change, or after `waitMs`. */
  nextChanges(at: ChangePosition, waitMs: number): Promise<NextChanges>;
}

/** The operations that the change feed needs in addition to `KvCluster`. */
export interface FeedSource extends Pick<ChangeSource, 'nextChanges'> {
  /**
   * The numeric tag derived from the cluster's id (`clusterTagOf`). Undefined until a leader has
   * announced it.
   */
  readonly clusterTag: number | undefined;
}

export type NextChanges =
  /** `revision` is the store's current revision. */
  | { readonly kind: 'changes'; readonly result: ChangesResult; readonly revision: Revision }
  /** No change occurred within `waitMs`. */
  | { readonly kind: 'none'; readonly revision: Revision }
  /**
   * The changes from `at` on have been compacted, `at` is in the future, or the storage hit an
   * error while reading.
   */
  | { readonly kind: 'unreadable' }
  /** No storage answered, or the storage is overloaded. */
  | { readonly kind: 'failed' };
