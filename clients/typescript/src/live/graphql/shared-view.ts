/**
 * A live view of a `watch` subscription that several components can share. The subscription begins
 * with a snapshot of the existing keys. With Apollo or urql, a component that joins a running
 * subscription would miss that snapshot, so the view bypasses them.
 */
import { checkText, invalid } from '../../model/checks.ts';
import { KvError, type KvErrorCode } from '../../model/errors.ts';
import { deferred } from '../../runtime/deferred.ts';
import { cachedView } from '../view/view-cache.ts';
import type { View, ViewSource } from '../view/view.ts';
import { type KeyEvent, LiveView, type WatchChange } from './live-view.ts';
import type { Payload, Result, SubscriptionClient } from './resuming-subscription.ts';

type SubscribingClient = Pick<SubscriptionClient, 'subscribe'>;

/** Without this error, such a view would be loading until a key changes. */
const NO_SNAPSHOT =
  'a sharedView begins with a snapshot: subscribe with current: true, and give the variable of fromRevision no value';

interface GraphqlError {
  readonly message?: string;
  readonly extensions?: { readonly code?: KvErrorCode };
}

/**
 * `client` must have been created with `resuming()`. The subscription must set `current: true`,
 * pass a variable as `fromRevision`, and select `revision`, `snapshot { first last }` and `events {
 * type key }`. The same client, document and variables return the same view.
 */
export function sharedView<Event extends KeyEvent = KeyEvent>(
  client: SubscribingClient,
  payload: Payload,
): View<Event> {
  checkText(payload.query, 'query');
  const request = { ...payload, variables: { ...payload.variables } };
  return cachedView(client, request, subscriptionSource<Event>(client, request));
}

function subscriptionSource<Event extends KeyEvent>(
  client: SubscribingClient,
  request: Payload,
): ViewSource<Event> {
  return async (publish, signal, setConnected) => {
    const view = new LiveView<Event>();
    const ended = deferred<void>();
    let hasSnapshot = false;
    const receive = ({ data, errors }: Result): void => {
      if (errors?.length) throw errorOf(errors);
      // A subscription has exactly one root field, whose name may be an alias.
      const [change] = Object.values(data ?? {}) as (WatchChange<Event> & { revision: number })[];
      setConnected(true);
      if (!change) return;
      if (view.apply(change)) {
        hasSnapshot = true;
        publish(view.sorted, change.revision);
      } else if (!hasSnapshot && change.revision > 0) throw invalid(NO_SNAPSHOT);
    };
    // `resuming` passes an exception of `next` on to `error`.
    const unsubscribe = client.subscribe(request, {
      next: receive,
      interrupted: () => setConnected(false),
      error: (error) => ended.reject(errorOf(error)),
      complete: () => ended.resolve(),
    });
    signal.addEventListener('abort', unsubscribe);
    await ended.promise;
    // The results have ended without an error, but the view can no longer be kept up to date.
    throw new KvError('UNAVAILABLE', 'the client was disposed');
  };
}

/** The GraphQL clients fail with an `Error`, a list of GraphQL errors, or an event of their socket. */
function errorOf(cause: unknown): Error {
  if (cause instanceof Error) return cause;
  const [firstError = {}] = [cause].flat() as GraphqlError[];
  const { message = 'the subscription has failed', extensions } = firstError;
  return new KvError(extensions?.code ?? 'UNAVAILABLE', message, { cause });
}
