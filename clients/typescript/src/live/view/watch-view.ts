/**
 * Creates the live views of `KvClient` and of collections. Each view is fed by a watch that
 * delivers the existing entries first, and then their changes.
 */
import { checkBoolean, checkOptions, type Rules } from '../../model/checks.ts';
import type { Entry } from '../../model/entry.ts';
import { KvError } from '../../model/errors.ts';
import { checkedEq } from '../../queries/match.ts';
import type { PutEvent } from '../watch/events.ts';
import { LIVE_QUERY_RULES, type LiveQueryOptions } from '../watch/live-query.ts';
import type { WatchOptions } from '../watch/watch-options.ts';
import { mergedBatches, Watch } from '../watch/watch.ts';
import type { WatchedKeys } from '../watch/watched-keys.ts';
import { sortEntries } from './entry-order.ts';
import type { ViewSource } from './source.ts';
import { cachedView } from './view-cache.ts';
import type { View, ViewLogin } from './view.ts';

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
  checkOptions(options, RULES);
  // `checkedEq` throws on an explicit `eq: undefined`. Otherwise `{ eq: user.id }` would show
  // everyone's entries when `id` is missing.
  const query = { ...options, ...('eq' in options && { eq: checkedEq(options.eq, 'eq') }) };
  const sourceOf = (limit = query.limit) =>
    watchSource(openWatch, { ...query, ...(limit !== undefined && { limit }) });
  return cachedView(connection, [namespace, keys, query], { limit: query.limit, sourceOf }, login);
}

function watchSource<Value>(
  openWatch: (options: WatchOptions) => Watch<Value>,
  options: WatchOptions,
): ViewSource<Entry<Value>> {
  // The result of a query with a limit is small, and the changes of an outage may not be.
  const skipsHistory = options.limit !== undefined;
  return async (publish, signal, setConnected) => {
    const byKey = new Map<string, PutEvent<Value>>();
    let positions: readonly PutEvent<Value>[] = [];
    let isConnected = true;
    // While a subscription begins with a snapshot, the view is connected only once it shows that.
    let awaitsSnapshot = true;
    const watch = openWatch({ ...options, current: true, signal });
    const onConnection = (isSubscribed: boolean): void => {
      isConnected = isSubscribed;
      if (!isConnected || !awaitsSnapshot) setConnected(isConnected);
    };
    Watch.onConnection(watch, onConnection, { skipsHistory });
    for await (const { revision, events } of mergedBatches(watch)) {
      for (const event of events) {
        if (event.type === 'put') byKey.set(event.key, event);
        else byKey.delete(event.key);
      }
      // The previous order is passed only to speed up the sort.
      positions = sortEntries(byKey, positions);
      awaitsSnapshot = skipsHistory;
      setConnected(isConnected);
      publish({ entries: positions.map(({ entry }) => entry), positions, revision });
    }
    throw new KvError('UNAVAILABLE', 'the client was closed');
  };
}
