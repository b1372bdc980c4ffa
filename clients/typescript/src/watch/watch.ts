/**
 * Changes of keys, in order and once, for `for await`. It resumes by itself after an interruption. What the program has not
 * taken yet waits here up to a limit; then the store keeps it, and is asked for it again.
 */
import { checkBoolean, checkCount, checkOptions, type Rules } from '../checks.ts';
import { deferred } from '../deferred.ts';
import { Entry } from '../entry.ts';
import { KvError } from '../errors.ts';
import { sleep } from '../http/timer.ts';
import type { JsonPage } from '../page.ts';
import { checkSignal } from '../options.ts';
import type { Range } from '../range.ts';
import {
  completed,
  eventOf,
  isComplete,
  type JsonEvent,
  putEvent,
  type WatchEvent,
} from './events.ts';
import type { Subscription, WatchSocket } from './watch-socket.ts';
import { rethrow } from '../rethrow.ts';

export interface WatchOptions {
  /**
   * First the entries that are there, as puts, then what changes. When the program was away for longer than history is kept, it is
   * told what is there then, and which keys are gone: it misses states in between, and never the last one.
   */
  readonly current?: boolean;
  /** Changes above this revision; 0: all that history still has. By default those from now on. */
  readonly fromRevision?: number;
  /** Events have the entry from before, too. */
  readonly previous?: boolean;
  /** Ends the watch. */
  readonly signal?: AbortSignal;
  /** Values above 320 KiB are not read: `entry.size` says how large they are, and `entry.stream()` reads them. */
  readonly omitLarge?: boolean;
}

export interface WatchOf {
  readonly socket: WatchSocket;
  /** Ends the watch, too. */
  readonly closing: AbortSignal;
  readonly namespace: string;
  readonly range: Range;
  /** Pages of one revision. Each may take `extraMs` longer than other calls. */
  readonly list: (extraMs: number) => AsyncIterable<JsonPage>;
  /** Reads a large value. */
  readonly complete: (entry: Entry) => Promise<Entry>;
}

const RULES: Rules = {
  current: checkBoolean,
  fromRevision: checkCount,
  previous: checkBoolean,
  signal: checkSignal,
  omitLarge: checkBoolean,
};

const EVENTS_MAX = 10_000;
/** Before a large value or a listing is asked for again. */
const PAUSE_MS = 200;
/** Each failed listing doubles the extra time for a page: on a slow link it would otherwise never arrive. */
const EXTRA_MS = { first: 30_000, max: 480_000 };

export class Watch<Value = unknown>
  implements AsyncIterableIterator<WatchEvent<Value>, undefined>, AsyncDisposable
{
  /** Resolves when changes are followed: what is written after that is delivered. With what was the revision then. */
  readonly ready: Promise<number>;
  readonly #of: WatchOf;
  readonly #options: WatchOptions;
  readonly #ready = deferred<number>();
  readonly #subscription: Subscription;
  /** With `current`, the keys that the program has received, each with the revision of its value. */
  readonly #known: Map<string, number> | undefined;
  #hasListed = false;
  #extraMs = 0;
  /** The store has accepted the range since the last failure. */
  #wasAccepted = false;
  #convert: ((event: WatchEvent) => Promise<WatchEvent<Value>>) | undefined;
  #id: number | undefined;
  #queue: WatchEvent<Value>[] = [];
  #next = 0;
  #error: unknown;
  #isDone = false;
  #isPaused = false;
  #waiting: (() => void)[] = [];
  /** A listing waits for room in the queue. */
  #room: (() => void) | undefined;

  constructor(of: WatchOf, options: WatchOptions) {
    checkOptions(options, RULES);
    this.#of = of;
    this.#options = options;
    this.#known = options.current === true ? new Map() : undefined;
    this.ready = this.#ready.promise;
    // Why: a program that does not wait for it hears of a failure as it reads.
    this.ready.catch(() => undefined);
    this.#subscription = {
      range: of.range,
      namespace: of.namespace,
      previous: options.previous === true,
      from: options.fromRevision,
      store: undefined,
      subscribed: (revision) => {
        this.#wasAccepted = true;
        this.#ready.resolve(revision);
      },
      changed: (revision, events) => this.#changed(revision, events),
      progressed: () => undefined,
      failed: (error) => this.#failed(error),
    };
    const ends = [of.closing, options.signal];
    for (const signal of ends) signal?.addEventListener('abort', this.#abort, { once: true });
    if (ends.some((signal) => signal?.aborted)) this.close();
    else if (this.#known === undefined) this.#subscribe();
    else this.#beginListing();
  }

  /** For collections: `watch` delivers each event as `convert` returns it. */
  static converted<Value>(
    watch: Watch,
    convert: (event: WatchEvent) => Promise<WatchEvent<Value>>,
  ): Watch<Value> {
    const typed = watch as Watch<Value>;
    typed.#convert = convert;
    return typed;
  }

  /** Everything up to it has been delivered. */
  get revision(): number {
    return this.#next < this.#queue.length
      ? (this.#queue[this.#next] as WatchEvent<Value>).revision - 1
      : (this.#subscription.from ?? 0);
  }

  async next(): Promise<IteratorResult<WatchEvent<Value>, undefined>> {
    for (;;) {
      const event = this.#queue[this.#next];
      if (event !== undefined) {
        this.#next++;
        if (this.#next === this.#queue.length) this.#drained();
        const value = isComplete(event) ? event : await this.#completed(event);
        return { value: this.#convert ? await this.#convert(value) : value, done: false };
      }
      if (this.#error !== undefined) throw this.#error;
      if (this.#isDone) return { value: undefined, done: true };
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
  }

  /** Why no error of the watch: a large value may be replaced, and its history dropped, before it can be read. */
  async #completed(event: WatchEvent<Value>): Promise<WatchEvent<Value>> {
    const complete = async (entry: Entry): Promise<Entry> => {
      for (;;) {
        try {
          return await this.#of.complete(entry);
        } catch (thrown) {
          if (!KvError.is(thrown)) throw thrown;
          if (!thrown.retryable || this.#isDone) return new Entry(entry.toJSON(), { why: thrown });
          await sleep(PAUSE_MS, this.#of.closing);
        }
      }
    };
    return completed(event, complete);
  }

  /** Also called by `break` in `for await`. */
  return(): Promise<IteratorResult<WatchEvent<Value>, undefined>> {
    this.close();
    return Promise.resolve({ value: undefined, done: true });
  }

  close(): void {
    if (this.#isDone) return;
    this.#isDone = true;
    this.#of.closing.removeEventListener('abort', this.#abort);
    this.#options.signal?.removeEventListener('abort', this.#abort);
    if (this.#id !== undefined) this.#of.socket.remove(this.#id);
    this.#ready.reject(new KvError('UNAVAILABLE', 'the watch was closed'));
    this.#room?.();
    this.#wakeUp();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  readonly #abort = (): void => this.close();

  #subscribe(): void {
    if (!this.#isDone) this.#replaceSubscription(this.#subscription);
  }

  #replaceSubscription(subscription: Subscription): void {
    const former = this.#id;
    this.#id = this.#of.socket.add(subscription);
    if (former !== undefined) this.#of.socket.remove(former);
  }

  /** Keeps the place in the store's history instead of what is in it. */
  #pauseAt(length: number): void {
    if (length < EVENTS_MAX || this.#id === undefined) return;
    this.#of.socket.remove(this.#id);
    this.#id = undefined;
    this.#isPaused = true;
  }

  #drained(): void {
    this.#queue = [];
    this.#next = 0;
    this.#room?.();
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#subscribe();
  }

  #changed(revision: number, events: readonly JsonEvent[]): void {
    for (const event of events) {
      if (event.type === 'put') this.#known?.set(event.key, revision);
      else this.#known?.delete(event.key);
      this.#queue.push(eventOf(event, revision) as WatchEvent<Value>);
    }
    this.#pauseAt(this.#queue.length - this.#next);
    this.#wakeUp();
  }

  #wakeUp(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const wake of waiting) wake();
  }

  #failed(error: unknown): void {
    this.#id = undefined;
    if (this.#known === undefined) return this.#fail(error);
    if (KvError.is(error, 'REVISION_COMPACTED')) return this.#beginListing();
    if (!KvError.is(error, 'INVALID_ARGUMENT') || !this.#wasAccepted) return this.#fail(error);
    // Only the revision has changed, so it is of another history.
    this.#wasAccepted = false;
    this.#forgetRevisions();
    return this.#beginListing();
  }

  #fail(error: unknown): void {
    this.#error = error;
    this.#ready.reject(error);
    this.close();
  }

  /**
   * Subscribes before it lists. That waits through an outage, and tells which store the listing is of. The subscription
   * stays until the listing has ended, so that the socket remains at its gateway.
   */
  #beginListing(): void {
    if (this.#isDone) return;
    let isListing = false;
    const probe: Subscription = {
      ...this.#subscription,
      previous: false,
      from: undefined,
      store: undefined,
      subscribed: () => {
        if (isListing) return;
        isListing = true;
        if (probe.store !== this.#subscription.store) this.#forgetRevisions();
        this.#subscription.store = probe.store;
        this.#deliverCurrent().catch(rethrow);
      },
      changed: () => undefined,
      failed: (error) => {
        // A later failure is met again by the subscription after the listing.
        if (!isListing) this.#fail(error);
      },
    };
    this.#replaceSubscription(probe);
  }

  /** Equal revisions of a key mean nothing in another history. */
  #forgetRevisions(): void {
    const known = this.#known as Map<string, number>;
    for (const key of known.keys()) known.set(key, 0);
  }

  async #listAgain(): Promise<void> {
    this.#extraMs = Math.min(2 * this.#extraMs || EXTRA_MS.first, EXTRA_MS.max);
    await sleep(PAUSE_MS);
    this.#beginListing();
  }

  async #deliverCurrent(): Promise<void> {
    const known = this.#known as Map<string, number>;
    const since = this.#hasListed ? 0 : (this.#options.fromRevision ?? 0);
    const gone = new Set(known.keys());
    let at = 0;
    try {
      for await (const { revision, entries } of this.#of.list(this.#extraMs)) {
        at = revision;
        for (const json of entries) {
          gone.delete(json.key);
          const { mod_revision: changedAt = 0 } = json;
          // After a restore, a key may also have gone back to an older value.
          const isNew = changedAt > since && changedAt !== known.get(json.key);
          known.set(json.key, changedAt);
          if (isNew) this.#queue.push(putEvent(new Entry<Value>(json), changedAt));
        }
        this.#wakeUp();
        if (this.#queue.length >= EVENTS_MAX && !this.#isDone) {
          await new Promise<void>((resolve) => (this.#room = resolve));
        }
        if (this.#isDone) return;
      }
    } catch (thrown) {
      const mayPass =
        KvError.is(thrown) && (thrown.retryable || thrown.code === 'REVISION_COMPACTED');
      return mayPass ? this.#listAgain() : this.#fail(thrown);
    }
    this.#hasListed = true;
    this.#extraMs = 0;
    for (const key of gone) {
      known.delete(key);
      this.#queue.push({ type: 'delete', key, revision: at });
    }
    this.#subscription.from = at;
    this.#subscribe();
    this.#wakeUp();
  }
}
