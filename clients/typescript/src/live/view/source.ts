/** What feeds a view, and what its subscribers get. */
import type { Ordered } from './entry-order.ts';

export interface ViewSnapshot<Item> {
  /** A `ready` view stays `ready` during an outage, and catches up afterwards. A `failed` one has stopped. */
  readonly status: 'loading' | 'ready' | 'failed';
  /** The result in the order of its keys or its index. An entry that has not changed stays the same object. */
  readonly entries: readonly Item[];
  /** The revision of the store that `entries` show; 0 while loading. */
  readonly revision: number;
  /** The reason why the view has failed. */
  readonly error: Error | undefined;
  /**
   * True while a `ready` view has a subscription at a gateway. During an outage it is false, and
   * the entries may be outdated.
   */
  readonly isConnected: boolean;
}

export const LOADING: ViewSnapshot<never> = Object.freeze({
  status: 'loading',
  entries: Object.freeze([]),
  revision: 0,
  error: undefined,
  isConnected: false,
});

/** The result of a query at one revision. */
export interface ViewState<Item> {
  readonly entries: readonly Item[];
  /** The position of each entry in the query. */
  readonly positions: readonly Ordered[];
  readonly revision: number;
}

/**
 * Calls `publish` with each state of a query until the signal aborts, and `setConnected` when its
 * subscription is interrupted or resumes. A state that directly follows `setConnected` is shown
 * together with it. Rejects with the error that ends the query.
 */
export type ViewSource<Item> = (
  publish: (state: ViewState<Item>) => void,
  signal: AbortSignal,
  setConnected: (isConnected: boolean) => void,
) => Promise<void>;

export interface ViewQuery<Item> {
  readonly limit: number | undefined;
  /** Returns the source of the query, or of the same query with another limit. */
  readonly sourceOf: (otherLimit?: number) => ViewSource<Item>;
}
