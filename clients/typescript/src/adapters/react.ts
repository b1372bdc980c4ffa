/** Live data for React 18 and later. No other module of the client imports React. */
import { useMemo, useSyncExternalStore } from 'react';
import { PAGED_LOADING, type PagedSnapshot, type PagedView } from '../live/view/paged-view.ts';
import { LOADING, type ViewSnapshot } from '../live/view/source.ts';
import type { View } from '../live/view/view.ts';

type Store<Item> = Pick<View<Item>, 'subscribe' | 'getSnapshot'>;

const NO_VIEW = { subscribe: () => () => undefined, getSnapshot: () => PAGED_LOADING };

/**
 * Returns the snapshot of a view, and renders again when it changes: `useView(kv.view('cards/'))`.
 * The status is `loading` while the view is undefined, and in server rendering, which opens no watch.
 * A paged view keeps what it has loaded while the component asks for the same query.
 */
export function useView<Item>(view: PagedView<Item> | undefined): PagedSnapshot<Item>;
export function useView<Item>(view: View<Item> | PagedView<Item> | undefined): ViewSnapshot<Item>;
export function useView<Item>(given: View<Item> | PagedView<Item> | undefined): ViewSnapshot<Item> {
  const [paged, plain] = given && 'loadMore' in given ? [given] : [undefined, given];
  const firstPaged = useMemo(() => paged, [paged?.queryId]);
  const view = firstPaged ? paged?.continuing(firstPaged) : plain;
  const loading = plain ? LOADING : PAGED_LOADING;
  // `checksLogin` means that the view's user can change, so its cached snapshot cannot be shown
  // right away.
  const store = useMemo(
    () => (view?.checksLogin ? loadingUntilSubscribed<Item>(view, loading) : (view ?? NO_VIEW)),
    // Outside of pages, a client with a token function may return a new view for each render.
    [plain?.queryId ?? view],
  );
  return useSyncExternalStore(store.subscribe, store.getSnapshot, () => loading);
}

/**
 * Reports `loading` until the subscription delivers a snapshot. React reads a snapshot before it
 * subscribes, and that snapshot may belong to a previously logged-in user.
 */
function loadingUntilSubscribed<Item>(view: Store<Item>, loading: ViewSnapshot<Item>): Store<Item> {
  let received = loading;
  return {
    getSnapshot: () => received,
    subscribe: (listener) =>
      view.subscribe((snapshot) => {
        received = snapshot;
        listener(snapshot);
      }),
  };
}
