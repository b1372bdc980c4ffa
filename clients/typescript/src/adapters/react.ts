/** Live data for React 18 and later. No other module of the client imports React. */
import { useMemo, useSyncExternalStore } from 'react';
import { LOADING, type View, type ViewSnapshot } from '../live/view/view.ts';

const loading = (): ViewSnapshot<never> => LOADING;
const NO_VIEW = { subscribe: () => () => undefined, getSnapshot: loading };

/**
 * Returns the snapshot of a view, and renders again when it changes: `useView(kv.view('cards/'))`.
 * The status is `loading` while the view is undefined, and in server rendering, which opens no watch.
 */
export function useView<Item>(view: View<Item> | undefined): ViewSnapshot<Item> {
  // `checksLogin` means that the view's user can change, so its cached snapshot cannot be shown
  // right away.
  const store = useMemo(
    () => (view?.checksLogin ? loadingUntilSubscribed(view) : (view ?? NO_VIEW)),
    // Outside of pages, a client with a token function may return a new view for each render.
    [view?.queryId ?? view],
  );
  return useSyncExternalStore(store.subscribe, store.getSnapshot, loading);
}

/**
 * Reports `loading` until the subscription delivers a snapshot. React reads a snapshot before it
 * subscribes, and that snapshot may belong to a previously logged-in user.
 */
function loadingUntilSubscribed<Item>(
  view: View<Item>,
): Pick<View<Item>, 'subscribe' | 'getSnapshot'> {
  let received: ViewSnapshot<Item> = LOADING;
  return {
    getSnapshot: () => received,
    subscribe: (listener) =>
      view.subscribe((snapshot) => {
        received = snapshot;
        listener(snapshot);
      }),
  };
}
