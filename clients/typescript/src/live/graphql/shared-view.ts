/**
 * A live view of a `watch` subscription that several components can share. The subscription begins
 * with a snapshot of the existing keys. With Apollo or urql, a component that joins a running
 * subscription would miss that snapshot, so the view bypasses them.
 */
import { invalid } from '../../model/checks.ts';
import { KvError, type KvErrorCode } from '../../model/errors.ts';
import type { ViewSource } from '../view/source.ts';
import { cachedView } from '../view/view-cache.ts';
import type { View } from '../view/view.ts';
import { type KeyEvent, LiveView, type WatchChange } from './live-view.ts';
import type { Payload, Result, SubscriptionClient } from './resuming-subscription.ts';
import { type EventOf, textOf, type TypedDocument } from './typed-document.ts';
import { argumentOf, hasOneWatch, withLimit } from './watch-arguments.ts';

type SubscribingClient = Pick<SubscriptionClient, 'subscribe'>;

/** Without this error, such a view would be loading until a key changes. */
const NO_SNAPSHOT =
  'a sharedView begins with a snapshot: subscribe with current: true, and give the variable of fromRevision no value';

const NO_ORDER =
  'a sharedView with index or reverse needs the field order: add it to events { type key }';

interface DocumentPayload<Data, Variables> extends Omit<Payload, 'query' | 'variables'> {
  readonly query: TypedDocument<Data, Variables>;
  readonly variables?: NoInfer<Variables>;
}

interface GraphqlError {
  readonly message?: string;
  readonly extensions?: { readonly code?: KvErrorCode };
}

/**
 * `client` must have been created with `resuming()`. The subscription must set `current: true`,
 * pass a variable as `fromRevision`, and select `revision`, `snapshot { first last }` and `events {
 * type key }`, with `order` if it has `index` or `reverse`. The same client, document and variables return the same view. With a typed document,
 * the entries have the type of its events.
 */
export function sharedView<Event extends KeyEvent = KeyEvent>(
  client: SubscribingClient,
  payload: Payload,
): View<Event>;
/** For a document without types, `Data` may be given as the type of an event. */
export function sharedView<Data, Variables = Payload['variables']>(
  client: SubscribingClient,
  payload: DocumentPayload<Data, Variables>,
): View<Data extends KeyEvent ? Data : unknown extends Data ? KeyEvent : EventOf<Data>>;
export function sharedView(
  client: SubscribingClient,
  payload: Payload | DocumentPayload<unknown, Payload['variables']>,
): View<unknown> {
  const request = { ...payload, query: textOf(payload.query), variables: { ...payload.variables } };
  const sourceOf = (otherLimit?: number) =>
    subscriptionSource(client, otherLimit === undefined ? request : withLimit(request, otherLimit));
  return cachedView(client, request, { limit: limitOf(request), sourceOf });
}

function limitOf(request: Payload): number | undefined {
  const limit = argumentOf(request, 'limit');
  return typeof limit === 'number' ? limit : undefined;
}

function subscriptionSource(client: SubscribingClient, request: Payload): ViewSource<KeyEvent> {
  return async (publish, signal, setConnected) => {
    if (hasOneWatch(request) && !argumentOf(request, 'current')) throw invalid(NO_SNAPSHOT);
    const needsOrder = Boolean(argumentOf(request, 'index') || argumentOf(request, 'reverse'));
    // The result of a query with a limit is small, and the changes of an outage may not be.
    const skipsHistory = limitOf(request) !== undefined;
    const view = new LiveView();
    const ended = Promise.withResolvers<void>();
    let hasSnapshot = false;
    const receive = ({ data, errors }: Result): void => {
      if (errors?.length) throw errorOf(errors);
      // A subscription has exactly one root field, whose name may be an alias.
      const [change] = Object.values(data ?? {}) as (WatchChange & { revision: number })[];
      if (!change) return;
      if (!view.apply(change)) {
        // Results have the revision 0 until their snapshot is complete.
        if (change.revision > 0 && !hasSnapshot) throw invalid(NO_SNAPSHOT);
        if (change.revision > 0) setConnected(true);
        return;
      }
      const entries = view.sorted;
      if (needsOrder && entries[0] !== undefined && !('order' in entries[0]))
        throw invalid(NO_ORDER);
      hasSnapshot = true;
      setConnected(true);
      publish({ entries, positions: entries, revision: change.revision });
    };
    // `resuming` passes an exception of `next` on to `error`.
    const unsubscribe = client.subscribe(request, {
      next: receive,
      interrupted: () => setConnected(false),
      skipsHistory,
      error: (error) => ended.reject(errorOf(error)),
      complete: () => ended.resolve(),
    });
    signal.addEventListener('abort', unsubscribe);
    await ended.promise.finally(() => signal.removeEventListener('abort', unsubscribe));
    // The results have ended without an error, but the view can no longer be kept up to date.
    throw new KvError('UNAVAILABLE', 'the client was disposed');
  };
}

/** The GraphQL clients fail with an `Error`, a list of GraphQL errors, or an event of their socket. */
function errorOf(cause: unknown): Error {
  if (cause instanceof Error) return cause;
  const [firstError = {}] = [cause].flat() as GraphqlError[];
  const { message = 'the subscription has failed', extensions } = firstError;
  return new KvError(extensions?.code ?? 'UNAVAILABLE', message, {
    cause,
    problem: { ...extensions },
  });
}
