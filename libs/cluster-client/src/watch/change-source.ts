/** Where changes come from: what `WatchHub` needs of a cluster. */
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
  /** `clusterTagOf` its id. Undefined until a leader was heard. */
  readonly clusterTag: number | undefined;
}

export type NextChanges =
  /** `revision`: the store's. */
  | { readonly kind: 'changes'; readonly result: ChangesResult; readonly revision: Revision }
  /** Within the time. */
  | { readonly kind: 'none'; readonly revision: Revision }
  /** The changes from `at` on are gone, or `at` is above the present. */
  | { readonly kind: 'unreadable' }
  /** No storage answered. */
  | { readonly kind: 'failed' };
