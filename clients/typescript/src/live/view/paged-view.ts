/**
 * One component's handle to a view that can grow. It wraps a view of its own, whose source is a
 * `Pager`. That code is loaded at first use, so a page without a paged view never fetches it.
 */
import { checkFunction, rule } from '../../model/checks.ts';
import { inCurrentContext } from '../../runtime/async-context.ts';
import { canonicalText } from './canonical-text.ts';
import { compareEntries } from './entry-order.ts';
import { outlastingRebuilds } from './index-rebuilds.ts';
import type { Growth, Pager } from './pager.ts';
import { LOADING, type ViewQuery, type ViewSnapshot, type ViewSource } from './source.ts';

export type PagedSnapshot<Item> = ViewSnapshot<Item> & Growth;

/** What a handle uses of its view. */
interface OwnView<Item> {
  readonly checksLogin: boolean;
  readonly getSnapshot: () => ViewSnapshot<Item>;
  readonly subscribe: (listener: (snapshot: ViewSnapshot<Item>) => void) => () => void;
  readonly retry: () => void;
}

const PARTS = {
  canonicalText,
  compareEntries,
  inCurrentContext,
  outlastingRebuilds,
};

const NO_GROWTH: Growth = { hasMore: false, isLoadingMore: false, isFull: false };
export const PAGED_LOADING: PagedSnapshot<never> = { ...LOADING, ...NO_GROWTH };

const checkPositive = rule(
  'an integer above 0',
  (value) => Number.isInteger(value) && (value as number) > 0,
);

export class PagedView<Item> {
  readonly checksLogin: boolean;
  /** Equal for the handles of equal views. */
  readonly queryId: unknown;
  readonly #view: OwnView<Item>;
  /** A server has several if its subscribers have different tokens. */
  readonly #pagers = new Set<Pick<Pager<unknown>, 'loadMore'>>();
  /** The growth that was published with each list of entries. */
  readonly #growths = new WeakMap<readonly Item[], Growth>();
  readonly #snapshots = new WeakMap<object, PagedSnapshot<Item>>([[LOADING, PAGED_LOADING]]);
  /** The handle that serves all calls. Another one only after `continuing`. */
  #active: PagedView<Item> = this;
  #hasBeenSubscribed = false;

  constructor(
    query: ViewQuery<Item>,
    queryId: unknown,
    viewOf: (source: ViewSource<Item>) => OwnView<Item>,
  ) {
    this.queryId = queryId;
    this.#view = viewOf(async (publish, signal, setConnected) => {
      const { Pager } = await import('./pager.ts');
      const pager = new Pager(PARTS, query, setConnected, (state, growth) => {
        this.#growths.set(state.entries, growth);
        publish(state);
      });
      this.#pagers.add(pager);
      await pager.run(signal).finally(() => this.#pagers.delete(pager));
    });
    this.checksLogin = this.#view.checksLogin;
  }

  /**
   * For React's hook. A component that calls `paged()` while rendering has a new handle each time,
   * which then continues its `first` one. Returns the handle to subscribe to.
   */
  continuing(first: PagedView<Item>): PagedView<Item> {
    if (this.#active === this && !this.#hasBeenSubscribed) this.#active = first.#active;
    return this.#active;
  }

  /** Returns the same object until the view changes. */
  readonly getSnapshot = (): PagedSnapshot<Item> =>
    this.#active.#withGrowth(this.#active.#view.getSnapshot());

  /** Calls the listener now, and with each new snapshot. Returns the function that unsubscribes. */
  readonly subscribe = (listener: (snapshot: PagedSnapshot<Item>) => void): (() => void) => {
    checkFunction(listener, 'the listener');
    const active = this.#active;
    active.#hasBeenSubscribed = true;
    return active.#view.subscribe((snapshot) => listener(active.#withGrowth(snapshot)));
  };

  /**
   * Adds the next entries, by default as many as the limit. From then on, a new entry pushes no
   * other out, until the view `isFull`. Has no effect unless the snapshot has `hasMore`.
   */
  readonly loadMore = (count?: number): void => {
    if (count !== undefined) checkPositive(count, 'count');
    for (const pager of this.#active.#pagers) pager.loadMore(count);
  };

  /** Loads the first page of a failed view again. */
  readonly retry = (): void => this.#active.#view.retry();

  #withGrowth(snapshot: ViewSnapshot<Item>): PagedSnapshot<Item> {
    const growth = snapshot.status === 'ready' ? this.#growths.get(snapshot.entries) : NO_GROWTH;
    const paged = this.#snapshots.get(snapshot) ?? { ...snapshot, ...(growth as Growth) };
    this.#snapshots.set(snapshot, paged);
    return Object.freeze(paged);
  }
}
