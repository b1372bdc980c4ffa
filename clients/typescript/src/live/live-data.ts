/** The watches and views of one client. */
import type { CallContext } from '../calls/call-context.ts';
import type { Credentials } from '../http/credentials.ts';
import type { Entry } from '../model/entry.ts';
import { pagesOf } from '../queries/listing.ts';
import type { View } from './view/view.ts';
import { type ViewOptions, type ViewScope, watchView } from './view/watch-view.ts';
import type { Subscriber } from './watch/subscriber.ts';
import type { WatchOptions } from './watch/watch-options.ts';
import { Watch } from './watch/watch.ts';
import { selectorOf, type WatchedKeys } from './watch/watched-keys.ts';

/** What watches need of their connection. */
export interface WatchConnection {
  readonly closing: AbortSignal;
  subscriber(credentials: Credentials): Subscriber;
}

/** `borrowerClosing` ends the watch of a client of `withToken`. */
export function openWatch<Value>(
  connection: WatchConnection,
  context: CallContext,
  range: WatchedKeys,
  options: WatchOptions,
  borrowerClosing?: AbortSignal,
): Watch<Value> {
  const keys = selectorOf(range);
  const caller = context.withCredentials(context.credentials.forBackground());
  const { timeoutMs } = context.pipeline.transport;
  // After a failed listing, the watch extends the timeout of each page by `extraMs`.
  const list = (extraMs: number) =>
    pagesOf(
      caller.withoutSpans().call,
      keys,
      extraMs === 0 ? {} : { timeout: `${timeoutMs + extraMs}ms` },
    );
  const source = {
    subscriber: connection.subscriber(context.credentials),
    closing: connection.closing,
    borrowerClosing,
    namespace: context.namespace,
    range: keys,
    list,
    loadLargeValue: (entry: Entry) => caller.withLargeValue(entry, options),
  };
  return new Watch<Value>(source, options);
}

export function openView<Value>(
  connection: WatchConnection,
  context: CallContext,
  range: WatchedKeys,
  options: ViewOptions,
): View<Entry<Value>> {
  return watchView(viewScopeOf(connection, context), selectorOf(range), options, (given) =>
    openWatch<Value>(connection, context, range, given),
  );
}

export function viewScopeOf(connection: WatchConnection, context: CallContext): ViewScope {
  const { pipeline, namespace, credentials } = context;
  return {
    connection: pipeline,
    namespace,
    login: { credentials, timeoutMs: pipeline.transport.timeoutMs },
    sharedWatch: (keys, options) => openWatch(connection, context, keys, options),
  };
}
