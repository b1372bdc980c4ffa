/**
 * Delivers key changes once and in order, for `for await`: event by event, or in `batches()`. This
 * file is the reader's side. `WatchFeed` fills the queue, and resumes after an interruption.
 */
import { invalid } from '../../model/checks.ts';
import { Entry } from '../../model/entry.ts';
import { KvError } from '../../model/errors.ts';
import { addAbortListener, removeAbortListener } from '../../runtime/abort.ts';
import { sleep } from '../../runtime/timer.ts';
import type { Chunk } from './event-queue.ts';
import { hasAllValues, type WatchBatch, type WatchEvent, withLoadedValues } from './events.ts';
import { type FeedSource, WatchFeed } from './watch-feed.ts';
import { checkWatchOptions, type WatchOptions } from './watch-options.ts';

/** The range to watch, and the parts of the client that a watch uses. */
export interface WatchSource extends FeedSource {
  /** Aborts when the client closes, which also ends the watch. */
  readonly closing: AbortSignal;
  /** The same for a client of `withToken`. */
  readonly borrowerClosing: AbortSignal | undefined;
  /** Reads the large value that an entry omits, and returns the entry with that value. */
  readonly loadLargeValue: (entry: Entry) => Promise<Entry>;
}

type Batches<Value> = AsyncGenerator<WatchBatch<Value>, void, undefined>;

/** The delay before retrying the read of a large value. */
const RETRY_DELAY_MS = 200;

/**
 * Like `batches()`, but all revisions that have arrived make one batch, for a reader that needs only
 * the latest state. It is not a public method.
 */
export let mergedBatches: <Value>(watch: Watch<Value>) => Batches<Value>;

export class Watch<Value = unknown>
  implements AsyncIterableIterator<WatchEvent<Value>, undefined>, AsyncDisposable
{
  /**
   * Resolves once the watch is established, with the revision at which it starts. Every later write
   * is delivered.
   */
  readonly ready: Promise<number>;
  readonly #source: WatchSource;
  readonly #options: WatchOptions;
  readonly #stopSignals: readonly (AbortSignal | undefined)[];
  readonly #feed: WatchFeed;
  /** A generator, because it serves concurrent calls of `next` in order. */
  readonly #events = this.#readEvents();
  #convert: ((event: WatchEvent) => Promise<WatchEvent<Value>>) | undefined;
  /** The reader's position while events have left the queue without reaching the reader. */
  #heldRevision: number | undefined;
  #failure: { readonly error: unknown } | undefined;
  #isClosed = false;

  static {
    mergedBatches = (watch) => watch.#readBatches({ merges: true });
  }

  constructor(source: WatchSource, options: WatchOptions) {
    checkWatchOptions(options);
    this.#source = source;
    this.#options = options;
    this.#feed = new WatchFeed(source, options, (error) => this.#fail(error));
    this.ready = this.#feed.ready;
    // Avoid an unhandled rejection. A program that does not await `ready` gets the failure when it
    // reads.
    this.ready.catch(() => undefined);
    this.#stopSignals = [source.closing, source.borrowerClosing, options.signal];
    for (const signal of this.#stopSignals) addAbortListener(signal, this.#abort);
    const aborted = this.#stopSignals.find((signal) => signal?.aborted);
    if (options.signal?.aborted === true) this.close();
    else if (aborted !== undefined) this.#fail(aborted.reason);
    else this.#feed.start();
  }

  /**
   * Makes `watch` pass each event through `convert`. Used by collections (typed views of the keys
   * under a prefix).
   */
  static converted<Value>(
    watch: Watch,
    convert: (event: WatchEvent) => Promise<WatchEvent<Value>>,
  ): Watch<Value> {
    const typed = watch as Watch<Value>;
    typed.#convert = convert;
    return typed;
  }

  /**
   * Tells a view when its watch is interrupted, and when it is subscribed. Reports may repeat. With
   * `skipsHistory`, a live query returns with a new snapshot, which always makes one batch.
   */
  static onConnection<Value>(
    watch: Watch<Value>,
    listener: (isConnected: boolean) => void,
    { skipsHistory = false } = {},
  ): void {
    watch.#feed.onConnection = listener;
    watch.#feed.skipsHistory = skipsHistory;
  }

  /**
   * All changes up to this revision have been delivered. Within a transaction it is the revision
   * before, so a watch that resumes from it repeats events. The revision of a batch repeats none.
   */
  get revision(): number {
    return this.#heldRevision ?? this.#feed.queue.revision ?? this.#feed.position;
  }

  async next(): Promise<IteratorResult<WatchEvent<Value>, undefined>> {
    const result = await this.#events.next();
    if (result.done === true) this.#throwIfFailed();
    return result;
  }

  /**
   * Delivers each revision whole, so that a program never sees half of a transaction. With `current`,
   * the first batch is the whole snapshot, even an empty one, or has no events if the watch resumes.
   * Use this method instead of iterating over the watch.
   */
  batches(...options: never[]): Batches<Value> {
    if (options.length > 0) throw invalid('batches() takes no options: give them to watch()');
    const batches = this.#readBatches({ merges: false });
    const finish = batches.return.bind(batches);
    // The `return` of a generator waits for a pending `next`, which a quiet watch never answers.
    batches.return = (value) => {
      this.close();
      return finish(value);
    };
    return batches;
  }

  /** Also called by `break` in `for await`. */
  return(): Promise<IteratorResult<WatchEvent<Value>, undefined>> {
    this.close();
    return Promise.resolve({ value: undefined, done: true });
  }

  /** Ends the watch. Events that were not read yet are dropped, and `revision` stays before them. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#heldRevision = this.revision;
    this.#stop(new KvError('UNAVAILABLE', 'the watch was closed'));
    this.#feed.queue.clear();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  readonly #abort = (): void => this.close();

  /** The events in the queue are still delivered, and then the error. */
  #fail(error: unknown): void {
    if (this.#isClosed) return;
    this.#failure = { error };
    this.#stop(error);
  }

  #stop(reason: unknown): void {
    for (const signal of this.#stopSignals) removeAbortListener(signal, this.#abort);
    this.#feed.stop(reason);
  }

  /** For an error on the way to the reader, which must not get later events without those. */
  #failAtOnce(error: unknown): void {
    this.#fail(error);
    this.close();
  }

  #throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #firstChunk(): Chunk | undefined {
    // A watch that has failed no longer listens to its signal.
    if (this.#options.signal?.aborted === true) this.close();
    return this.#feed.queue.first;
  }

  async *#readEvents(): AsyncGenerator<WatchEvent<Value>, undefined, undefined> {
    try {
      for (;;) {
        const chunk = this.#firstChunk();
        if (chunk === undefined) {
          if (this.#feed.hasEnded) return undefined;
          await this.#feed.queue.changed();
          continue;
        }
        this.#heldRevision = this.revision;
        const taken = this.#feed.queue.takeEvent();
        if (chunk.isReset === true) await this.#options.onReset?.();
        const event = taken && (this.#isPrepared(taken) ? taken : await this.#prepare(taken));
        if (this.#isClosed) return undefined;
        this.#heldRevision = undefined;
        if (event !== undefined) yield event;
      }
    } catch (error) {
      this.#failAtOnce(error);
      return undefined;
    }
  }

  async *#readBatches({ merges }: { readonly merges: boolean }): Batches<Value> {
    try {
      for (;;) {
        const batch = await this.#readBatch(merges).catch((error) => this.#failAtOnce(error));
        if (!batch || this.#isClosed) return this.#throwIfFailed();
        this.#heldRevision = undefined;
        yield batch;
      }
    } finally {
      this.close();
    }
  }

  /** Returns undefined at the end, which drops the pages of an unfinished snapshot. */
  async #readBatch(merges: boolean): Promise<WatchBatch<Value> | undefined> {
    const { queue } = this.#feed;
    const taken: WatchEvent[] = [];
    let [isReset, isAnnounced] = [false, false];
    for (;;) {
      const chunk = this.#firstChunk();
      if (chunk === undefined) {
        if (this.#feed.hasEnded) return undefined;
        await this.#feed.queue.changed();
        continue;
      }
      this.#heldRevision = this.revision;
      for (const event of queue.takeChunk()) taken.push(event);
      isReset ||= chunk.isReset === true;
      isAnnounced ||= chunk.isAnnounced === true;
      const revision = chunk.revisionAfter;
      if (revision === undefined || (merges && queue.first?.revisionAfter !== undefined)) continue;
      if (taken.length === 0 && !isAnnounced) {
        this.#heldRevision = undefined;
        continue;
      }
      const events: WatchEvent<Value>[] = [];
      for (const event of taken) {
        if (this.#isClosed) return undefined;
        events.push(this.#isPrepared(event) ? event : await this.#prepare(event));
      }
      if (!isReset) return { revision, events };
      if (!this.#isClosed) await this.#options.onReset?.();
      return { revision, events, reset: true };
    }
  }

  #isPrepared(event: WatchEvent): event is WatchEvent<Value> {
    return this.#convert === undefined && hasAllValues(event);
  }

  /** Fetches any large values that the event omits, then applies `#convert`. */
  async #prepare(event: WatchEvent): Promise<WatchEvent<Value>> {
    const withValues = hasAllValues(event)
      ? event
      : await withLoadedValues(event, (entry) => this.#readLargeValue(entry));
    return this.#convert ? this.#convert(withValues) : (withValues as WatchEvent<Value>);
  }

  /**
   * A value may be overwritten and compacted away before it is fetched. So an unreadable value does
   * not fail the watch: its entry carries the error instead.
   */
  async #readLargeValue(entry: Entry): Promise<Entry> {
    for (;;) {
      try {
        return await this.#source.loadLargeValue(entry);
      } catch (thrown) {
        if (!KvError.is(thrown)) throw thrown;
        if (!thrown.retryable || this.#feed.hasEnded)
          return new Entry(entry.toJSON(), { readError: thrown });
        await sleep(RETRY_DELAY_MS, this.#source.closing);
      }
    }
  }
}
