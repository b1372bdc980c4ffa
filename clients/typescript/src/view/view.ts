/**
 * The live result of one query, for any number of subscribers. It is an external store as React defines one.
 *
 * Invariants
 *   1. A snapshot never changes, and its entries are those of one revision of the store.
 *   2. A view has at most one watch, from its first subscriber until shortly after its last one.
 */
import { checkFunction } from '../checks.ts';
import { clearTimeout, setTimeout } from '../clock.ts';
import { rethrow } from '../rethrow.ts';

export interface ViewSnapshot<Item> {
  /** A `ready` view stays so during an outage, and catches up afterwards. A `failed` one has stopped. */
  readonly status: 'loading' | 'ready' | 'failed';
  /** The result in the order of its keys or its index. An entry that has not changed stays the same object. */
  readonly entries: readonly Item[];
  /** The revision of the store that `entries` show; 0 while loading. */
  readonly revision: number;
  /** The reason why the view has failed. */
  readonly error: Error | undefined;
}

/** Calls `publish` with each state of a query until the signal aborts. Rejects with the error that ends the query. */
export type ViewSource<Item> = (
  publish: (entries: readonly Item[], revision: number) => void,
  signal: AbortSignal,
) => Promise<void>;

export const LOADING: ViewSnapshot<never> = Object.freeze({
  status: 'loading',
  entries: Object.freeze([]),
  revision: 0,
  error: undefined,
});

export class View<Item> {
  readonly #source: ViewSource<Item>;
  readonly #listeners = new Set<() => void>();
  #snapshot: ViewSnapshot<Item> = LOADING;
  #running: AbortController | undefined;
  #stopTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(source: ViewSource<Item>) {
    this.#source = source;
  }

  /** Returns the same object until the view changes. */
  readonly getSnapshot = (): ViewSnapshot<Item> => this.#snapshot;

  /** Calls the listener now, and with each new snapshot. Returns the function that unsubscribes. */
  readonly subscribe = (listener: (snapshot: ViewSnapshot<Item>) => void): (() => void) => {
    checkFunction(listener, 'the listener');
    let seen: ViewSnapshot<Item> | undefined;
    const notify = (): void => {
      if (seen === this.#snapshot) return;
      seen = this.#snapshot;
      try {
        listener(seen);
      } catch (error) {
        // One listener must not stop the view for the others.
        Promise.reject(error).catch(rethrow);
      }
    };
    clearTimeout(this.#stopTimer);
    this.#listeners.add(notify);
    if (this.#running === undefined) this.#start();
    notify();
    return () => {
      if (!this.#listeners.delete(notify) || this.#listeners.size > 0) return;
      // Why later: React unsubscribes one component just before it subscribes the next.
      this.#stopTimer = setTimeout(() => this.#stop(), 0);
    };
  };

  /** Loads a failed view again. */
  readonly retry = (): void => {
    if (this.#snapshot.status !== 'failed') return;
    this.#running?.abort();
    this.#show(LOADING);
    this.#start();
  };

  #start(): void {
    this.#running = new AbortController();
    const { signal } = this.#running;
    const publish = (entries: readonly Item[], revision: number): void => {
      if (!signal.aborted)
        this.#show({
          status: 'ready',
          entries: Object.freeze(entries),
          revision,
          error: undefined,
        });
    };
    this.#source(publish, signal).catch((error: Error) => {
      if (!signal.aborted) this.#show({ ...this.#snapshot, status: 'failed', error });
    });
  }

  #stop(): void {
    this.#running?.abort();
    this.#running = undefined;
    this.#snapshot = LOADING;
  }

  #show(snapshot: ViewSnapshot<Item>): void {
    this.#snapshot = Object.freeze(snapshot);
    for (const notify of this.#listeners) notify();
  }
}
