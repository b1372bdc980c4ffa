/**
 * Wraps a graphql-ws or graphql-sse client, so that its subscriptions survive any outage and resume
 * without losing or repeating changes.
 */
import { KvError } from '../../model/errors.ts';
import { withEventChunks } from './event-chunks.ts';
import {
  type Payload,
  type Result,
  type ResumingHooks,
  ResumingSubscription,
  type Sink,
  type SubscriptionClient,
} from './resuming-subscription.ts';

/**
 * Use `resuming(createClient, options)` in place of `createClient(options)`. Each subscription has to pass a variable as
 * `fromRevision` and select `revision`.
 */
export function resuming<Create extends (options: never) => SubscriptionClient>(
  createClient: Create,
  options: Parameters<Create>[0],
  hooks: ResumingHooks = {},
): ReturnType<Create> {
  // Turn off the built-in retries of graphql-ws and graphql-sse: they give up after five attempts,
  // and their pauses have no upper limit.
  const client = createClient({
    retryAttempts: 0,
    ...(options as object),
    fetchFn: withEventChunks((options as { readonly fetchFn?: typeof fetch }).fetchFn),
  } as never);
  const openSubscriptions = new Set<ResumingSubscription>();
  let isDisposed = false;

  function subscribe(payload: Payload, sink: Sink): () => void {
    if (isDisposed)
      throw new KvError('INVALID_ARGUMENT', 'the client was disposed: create a new one');
    const tracked: Sink = {
      next: (result) => sink.next(result),
      interrupted: () => sink.interrupted?.(),
      skipsHistory: sink.skipsHistory,
      error(error) {
        openSubscriptions.delete(subscription);
        sink.error(error);
      },
      complete() {
        openSubscriptions.delete(subscription);
        sink.complete();
      },
    };
    const subscription = new ResumingSubscription(client, payload, tracked, hooks);
    openSubscriptions.add(subscription);
    return () => subscription.close();
  }

  async function dispose(): Promise<void> {
    isDisposed = true;
    for (const subscription of openSubscriptions) subscription.close();
    // Ignore a rejection. graphql-ws rejects if its last connection attempt fails, and then there
    // is nothing to close.
    await Promise.allSettled([client.dispose()]);
  }

  const iterate = (payload: Payload) => iteratorOf((sink) => subscribe(payload, sink));
  return { ...client, subscribe, iterate, dispose } as ReturnType<Create>;
}

/**
 * Neither library can pause a subscription, so results are buffered here until they are consumed,
 * as in their own `iterate`.
 */
function iteratorOf(subscribe: (sink: Sink) => () => void): AsyncIterableIterator<Result> {
  let queue: ReadableStreamDefaultController<Result>;
  const reader = new ReadableStream<Result>({
    start: (controller) => void (queue = controller),
  }).getReader();
  let failure: { readonly error: unknown } | undefined;
  const unsubscribe = subscribe({
    next: (result) => queue.enqueue(result),
    complete: () => queue.close(),
    error(error) {
      // Keep the error aside, because erroring the stream would discard the buffered results.
      failure = { error };
      queue.close();
    },
  });
  return {
    async next() {
      const { done, value } = await reader.read();
      if (!done) return { done, value };
      if (failure !== undefined) throw failure.error;
      return { done, value: undefined };
    },
    async return() {
      unsubscribe();
      await reader.cancel();
      return { done: true, value: undefined };
    },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}
