/** Live data for React 18 and later. No other module of the client imports React. */
import { useSyncExternalStore } from 'react';
import { LOADING, type View, type ViewSnapshot } from '../view/view.ts';

const loading = (): ViewSnapshot<never> => LOADING;
const subscribeToNothing = () => () => undefined;

/**
 * Returns the snapshot of a view, and renders again when it changes: `useView(kv.view('cards/'))`.
 * The status is `loading` while the view is undefined, and in server rendering, which opens no watch.
 */
export function useView<Item>(view: View<Item> | undefined): ViewSnapshot<Item> {
  return useSyncExternalStore(
    view?.subscribe ?? subscribeToNothing,
    view?.getSnapshot ?? loading,
    loading,
  );
}
