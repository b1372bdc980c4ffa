/** The interface through which `WatchHub` reads changes from a cluster. */
import type { ChangePosition, ChangesResult, Query } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { QueryAnswer, QueryOptions } from '../kv-client.ts';

export interface ChangeSource {
  query<Asked extends Query>(
    query: Asked,
    options: QueryOptions,
    timeoutMs: number,
  ): Promise<QueryAnswer<Asked>>;
  /** All changes from `at` on, as soon as there is one, but no later than `waitMs` from now. */
  nextChanges(at: ChangePosition, waitMs: number): Promise<NextChanges>;
}

/** What the feed of changes needs besides a `KvClient`. */
export interface FeedSource extends Pick<ChangeSource, 'nextChanges'> {
  /** The `clusterTagOf` of the cluster's id. Undefined until a leader's mark is received. */
  readonly clusterTag: number | undefined;
}

export type NextChanges =
  /** `revision` is the store's current revision. */
  | { readonly kind: 'changes'; readonly result: ChangesResult; readonly revision: Revision }
  /** No change occurred within `waitMs`. */
  | { readonly kind: 'none'; readonly revision: Revision }
  /** The changes from `at` on are gone, or `at` is above the present. */
  | { readonly kind: 'unreadable' }
  /** No storage answered. */
  | { readonly kind: 'failed' };
