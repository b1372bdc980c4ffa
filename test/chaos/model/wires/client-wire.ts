/** The TypeScript client, with its own batching, retries and reconnects. */
import { EventEmitter, on } from 'node:events';
import {
  type CallOptions,
  type Entry,
  type KvClient,
  KvError,
  type OperationName,
  type RequestOf,
  type PagedView,
  type ViewSnapshot,
  type WatchedKeys,
  type WatchEvent,
} from '@kvstore/client';
import { Limits } from '@kvstore/contract';
import { methodFor, rangeOf, wireEntryOf } from './client-methods.ts';
import {
  CallError,
  type WatchReply,
  type WatchRequest,
  type Wire,
  type WireEvent,
} from './wire.ts';

/** The timeout of calls without a fault. It is the longest one, so that a busy machine causes no failure. */
export const CALM_TIMEOUT_MS = Limits.timeoutMsMax;

/** Runs a function in the async context from which the client's token function takes the person. */
type AsPerson = <Result>(run: () => Result) => Result;

const BATCHES_PER_WATCH = 25;
const WHOLE = { first: true, last: true };

export type ViewReply = WatchReply & { readonly hasGrown?: boolean };

export class ClientWire implements Wire {
  readonly kv: KvClient;
  readonly #asPerson: AsPerson;

  constructor(kv: KvClient, asPerson: AsPerson) {
    this.kv = kv;
    this.#asPerson = asPerson;
  }

  call<Name extends OperationName>(name: Name, request: RequestOf<Name>, timeoutMs: number) {
    const method = methodFor(name, request);
    return this.use(timeoutMs, (kv, options) =>
      method ? method(kv, request, options) : kv.call(name, request, options),
    );
  }

  /** Runs any method as this person. */
  async use<Result>(
    timeoutMs: number,
    run: (kv: KvClient, options: CallOptions) => Promise<Result>,
  ): Promise<Result> {
    const options: CallOptions = timeoutMs === CALM_TIMEOUT_MS ? {} : { timeout: `${timeoutMs}ms` };
    try {
      return await this.#asPerson(() => run(this.kv, options));
    } catch (error) {
      throw converted(error);
    }
  }

  watch(request: WatchRequest, signal: AbortSignal): AsyncGenerator<WatchReply> {
    return withConvertedErrors(this.#changes(request, signal));
  }

  /** Gives each state of a view as a snapshot. */
  view(request: WatchRequest, signal: AbortSignal, mayGrow: boolean): AsyncGenerator<ViewReply> {
    return withConvertedErrors(this.#states(request, signal, mayGrow));
  }

  close(): Promise<void> {
    return this.kv.close();
  }

  /** Reads `batches()`, and now and then continues with a new watch from the revision of a batch. */
  async *#changes(request: WatchRequest, signal: AbortSignal) {
    const { previous, current, from_revision: start = 0, time } = request;
    const options = { ...liveQueryOf(request), previous, current, signal };
    const open = (from: { readonly fromRevision: number } | { readonly time: string }) =>
      this.#asPerson(() => this.kv.watch(watchedKeysOf(request), { ...options, ...from }));
    let watch = open(time === undefined ? { fromRevision: start } : { time });
    let batches = watch.batches();
    for (let count = 1; ; count++) {
      const { done, value } = await this.#asPerson(() => batches.next());
      if (done) return;
      const { revision, events, reset } = value;
      if (!reset && events.some((event) => event.revision !== revision))
        throw new Error(`the batch of revision ${revision} has events of another one`);
      // A reset drops all keys, so its removals change nothing.
      const kept = reset ? events.filter(({ type }) => type === 'put') : events;
      yield { revision, events: kept.map(wireEventOf), ...(reset && { snapshot: WHOLE }) };
      if (count % BATCHES_PER_WATCH !== 0) continue;
      const successor = open({ fromRevision: revision });
      // A new watch may be refused where an open one goes on, as at the limit of watches.
      if ((await successor.ready.catch(() => undefined)) === undefined) continue;
      watch.close();
      watch = successor;
      batches = watch.batches();
    }
  }

  async *#states(request: WatchRequest, signal: AbortSignal, mayGrow: boolean) {
    const emitter = new EventEmitter();
    const snapshots = on(emitter, 'snapshot', { signal }) as AsyncIterable<
      [ViewSnapshot<Entry>, boolean?]
    >;
    const unsubscribe = this.#asPerson(() => {
      const view = this.kv.view(watchedKeysOf(request), liveQueryOf(request));
      if (mayGrow && request.limit !== undefined)
        return subscribeGrowing(view.paged(), (...state) => emitter.emit('snapshot', ...state));
      view.retry();
      return view.subscribe((snapshot) => emitter.emit('snapshot', snapshot));
    });
    let shown: readonly Entry[] | undefined;
    try {
      for await (const [{ status, entries, revision, error }, hasGrown = false] of snapshots) {
        if (error !== undefined) throw error;
        // Only `isConnected` has changed.
        if (entries === shown) continue;
        shown = entries;
        const events = entries.map((entry) => ({ type: 'put', ...wireEntryOf(entry) }));
        if (status === 'ready') yield { revision, events, snapshot: WHOLE, hasGrown };
      }
    } finally {
      unsubscribe();
    }
  }
}

/** Asks for more after every third state. */
function subscribeGrowing(
  feed: PagedView<Entry>,
  listener: (snapshot: ViewSnapshot<Entry>, hasGrown: boolean) => void,
): () => void {
  let states = 0;
  let hasGrown = false;
  return feed.subscribe((snapshot) => {
    listener(snapshot, hasGrown);
    if (!snapshot.hasMore || states++ % 3 !== 0) return;
    hasGrown = true;
    feed.loadMore();
  });
}

function watchedKeysOf(request: WatchRequest): WatchedKeys {
  return request.key === undefined ? rangeOf(request) : { key: request.key };
}

function liveQueryOf({ index, eq, from, to, limit, reverse = false }: WatchRequest) {
  return {
    ...(index !== undefined && { index }),
    ...(eq !== undefined && { eq }),
    ...(from !== undefined && { from }),
    ...(to !== undefined && { to }),
    ...(limit !== undefined && { limit, reverse }),
  };
}

function wireEventOf(event: WatchEvent): WireEvent {
  const { type, key, revision, previous } = event;
  return {
    type,
    ...(event.type === 'put' ? wireEntryOf(event.entry) : { key, mod_revision: revision }),
    ...(previous && { previous: wireEntryOf(previous) }),
  };
}

async function* withConvertedErrors<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item> {
  try {
    yield* items;
  } catch (error) {
    throw converted(error);
  }
}

function converted(error: unknown): unknown {
  return KvError.is(error) ? new CallError(error.code, error.message) : error;
}
