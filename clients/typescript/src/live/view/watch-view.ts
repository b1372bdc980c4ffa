/**
 * Creates the live views of `KvClient` and of collections. Each view is fed by a watch that
 * delivers the existing entries first, and then their changes.
 */
import { checkBoolean, checkMembers, type Rules } from '../../model/checks.ts';
import type { Entry } from '../../model/entry.ts';
import { KvError } from '../../model/errors.ts';
import { checkedFieldTexts } from '../../queries/find.ts';
import type { PutEvent } from '../watch/events.ts';
import { LIVE_QUERY_RULES, type LiveQueryOptions } from '../watch/live-query.ts';
import { Watch, type WatchOptions } from '../watch/watch.ts';
import type { WatchedKeys } from '../watch/watched-keys.ts';
import { sortEntries } from './entry-order.ts';
import { cachedView } from './view-cache.ts';
import type { View, ViewLogin, ViewSource } from './view.ts';

export type ViewOptions = LiveQueryOptions & Pick<WatchOptions, 'omitLarge'>;

/** Calls with the same scope, keys and options share one cached view. */
export interface ViewScope {
  readonly connection: object;
  readonly namespace?: string;
  readonly login?: ViewLogin;
  /** Opens a watch that outlasts a client of `withToken`, because others may share the view. */
  readonly sharedWatch?: (keys: WatchedKeys, options: WatchOptions) => Watch;
}

const RULES: Rules = { ...LIVE_QUERY_RULES, omitLarge: checkBoolean };

/** `keys` is plain data that identifies what `openWatch` watches. */
export function watchView<Value>(
  { connection, namespace, login }: ViewScope,
  keys: unknown,
  options: ViewOptions,
  openWatch: (options: WatchOptions) => Watch<Value>,
): View<Entry<Value>> {
  checkMembers(options, 'options', RULES);
  // `checkedFieldTexts` throws on an explicit `eq: undefined`. Otherwise `{ eq: user.id }` would show
  // everyone's entries when `id` is missing.
  const query = { ...options, ...('eq' in options && { eq: checkedFieldTexts(options.eq, 'eq') }) };
  const source: ViewSource<Entry<Value>> = async (publish, signal, setConnected) => {
    const byKey = new Map<string, PutEvent<Value>>();
    let sorted: readonly PutEvent<Value>[] = [];
    const watch = openWatch({ ...query, current: true, signal });
    // Deferred, so that no listener of the view runs in the middle of a reconnect.
    Watch.onConnection(watch, (isConnected) => queueMicrotask(() => setConnected(isConnected)));
    for await (const { revision, events } of watch.batches()) {
      for (const event of events) {
        if (event.type === 'put') byKey.set(event.key, event);
        else byKey.delete(event.key);
      }
      // The previous order is passed only to speed up the sort.
      sorted = sortEntries(byKey, sorted);
      publish(
        sorted.map(({ entry }) => entry),
        revision,
      );
    }
    throw new KvError('UNAVAILABLE', 'the client was closed');
  };
  return cachedView(connection, [namespace, keys, query], source, login);
}
