/**
 * The live result of one query, for any number of subscribers. It works with React's
 * `useSyncExternalStore`.
 *
 * A view can outlive a login, which is the identity behind the client's token. If Alice logs out
 * and Bob logs in, the running watch still has Alice's entries. So each new subscriber makes the
 * view check the login, and restart the watch if the login has changed. Meanwhile the new
 * subscriber gets `loading`, and existing ones keep the old snapshot, which `getSnapshot` also
 * returns.
 *
 * In a server, Alice and Bob are logged in at once. The watch belongs to the subscriber that started
 * it, and a subscriber with another token is served by a separate view.
 *
 * Invariants
 *   1. A snapshot never changes, and its entries are those of one revision of the store.
 *   2. A view has at most one watch, from its first subscriber until shortly after its last one.
 *   3. A new subscriber gets no snapshot that was loaded with another user's credentials.
 */
import type { Credentials } from '../../http/credentials.ts';
import { sharingKeyOf } from '../../http/login.ts';
import { checkFunction, invalid } from '../../model/checks.ts';
import { inCurrentContext } from '../../runtime/async-context.ts';
import { clearTimeout, setTimeout } from '../../runtime/clock.ts';
import { rethrow } from '../../runtime/rethrow.ts';
import { outlastingRebuilds } from './index-rebuilds.ts';
import { PagedView } from './paged-view.ts';
import { isRefusal } from './refusal.ts';
import {
  LOADING,
  type ViewQuery,
  type ViewSnapshot,
  type ViewSource,
  type ViewState,
} from './source.ts';

export interface ViewLogin {
  readonly credentials: Credentials;
  /** How long to wait for a token function. */
  readonly timeoutMs: number;
}

export class View<Item> {
  /**
   * True if the client's login can change. A new subscriber then gets `loading` until the login has
   * been checked.
   */
  readonly checksLogin: boolean;
  /** Equal for the views of one query and token function, whoever has asked for them. */
  readonly queryId: string | undefined;
  readonly #source: ViewSource<Item>;
  /** Undefined if the view is private to a subscriber or to a paged view. */
  readonly #query: ViewQuery<Item> | undefined;
  /** Undefined if the token cannot change. */
  readonly #login: ViewLogin | undefined;
  /** The credentials of the subscriber that has started the watch. */
  #owner: Credentials | undefined;
  #retryAsOwner: (() => Promise<void>) | undefined;
  /** The views of the subscribers whose token differs from the owner's. */
  readonly #separateViews = new Set<View<Item>>();
  readonly #listeners = new Set<() => void>();
  #snapshot: ViewSnapshot<Item> = LOADING;
  /** Aborts the current watch. Undefined before the first watch, and after `#stopWatch`. */
  #watchController: AbortController | undefined;
  /**
   * The token that the watch has started with. Undefined after a failure, so that the next check of
   * the login restarts the watch.
   */
  #watchToken: Promise<string | undefined> | undefined;
  /**
   * True from the start of a watch until the next snapshot is set. Meanwhile, `#snapshot` may hold
   * the entries of an earlier watch, which may have had another login.
   */
  #awaitsFirstSnapshot = false;
  #stopTimer: ReturnType<typeof setTimeout> | undefined;

  static of<Item>(query: ViewQuery<Item>, login: ViewLogin | undefined, id: string): View<Item> {
    return new View(outlastingRebuilds(query.sourceOf()), login, id, query);
  }

  private constructor(
    source: ViewSource<Item>,
    login?: ViewLogin,
    queryId?: string,
    query?: ViewQuery<Item>,
  ) {
    this.checksLogin = login?.credentials.canChange === true;
    this.queryId = this.checksLogin ? queryId : undefined;
    this.#source = source;
    this.#query = query;
    this.#login = this.checksLogin ? login : undefined;
  }

  /** Returns the same object until the view changes. */
  readonly getSnapshot = (): ViewSnapshot<Item> => this.#snapshot;

  /** Calls the listener now, and with each new snapshot. Returns the function that unsubscribes. */
  readonly subscribe = (listener: (snapshot: ViewSnapshot<Item>) => void): (() => void) => {
    checkFunction(listener, 'the listener');
    let seen: ViewSnapshot<Item> | undefined;
    // Only a watch that is already running needs the check, because a new one starts with the
    // current login.
    let isCheckingLogin = this.checksLogin && this.#watchController !== undefined;
    // This listener sees `LOADING` until the login is checked and the snapshot is from the current
    // watch (invariant 3). From then on it sees every snapshot, even while the watch restarts.
    let maySeeSnapshot = false;
    const notify = (): void => {
      if (!isCheckingLogin && !this.#awaitsFirstSnapshot) maySeeSnapshot = true;
      const snapshot = maySeeSnapshot ? this.#snapshot : LOADING;
      if (seen === snapshot) return;
      seen = snapshot;
      try {
        listener(seen);
      } catch (error) {
        // Rethrow asynchronously, because one listener's error must not stop the view for the
        // others.
        Promise.reject(error).catch(rethrow);
      }
    };
    clearTimeout(this.#stopTimer);
    this.#listeners.add(notify);
    if (this.#watchController === undefined) this.#startWatch();
    let unsubscribe = (): void => this.#removeListener(notify);
    if (isCheckingLogin) {
      this.#checkLogin().then((mayShare) => {
        if (!this.#listeners.has(notify)) return;
        isCheckingLogin = false;
        if (mayShare) return notify();
        unsubscribe();
        unsubscribe = this.#subscribeSeparately(listener);
      }, rethrow);
    }
    notify();
    return () => unsubscribe();
  };

  /** Loads a failed view again. */
  readonly retry = (): void => {
    for (const view of this.#separateViews) view.retry();
    if (this.#snapshot.status !== 'failed') return;
    this.#retryAsOwner?.().catch(rethrow);
    this.#setSnapshot(LOADING);
  };

  /**
   * Returns a handle for one component, which starts with the entries of this view, and grows with
   * `loadMore`. The view must have a `limit`, and stays as it is for others.
   */
  paged(): PagedView<Item> {
    if (this.#query?.limit === undefined)
      throw invalid('paged() needs a view with a limit, which is the size of a page');
    const viewOf = (source: ViewSource<Item>) => new View(source, this.#login);
    return new PagedView(this.#query, this.queryId ?? this, viewOf);
  }

  #removeListener(notify: () => void): void {
    if (!this.#listeners.delete(notify) || this.#listeners.size > 0) return;
    // Defer the stop, because React unsubscribes one component just before it subscribes the next.
    this.#stopTimer = setTimeout(() => this.#stopWatch(), 0);
  }

  #subscribeSeparately(listener: (snapshot: ViewSnapshot<Item>) => void): () => void {
    const view = new View(this.#source, this.#login);
    this.#separateViews.add(view);
    // The listener has already received the first snapshot, `LOADING`.
    let isSubscribed = false;
    const unsubscribe = view.subscribe((snapshot) => isSubscribed && listener(snapshot));
    isSubscribed = true;
    return () => {
      this.#separateViews.delete(view);
      unsubscribe();
    };
  }

  /**
   * Returns whether the caller has the token of the watch's owner. If so, restarts the watch if the
   * login has changed, or cannot be read.
   *
   * Existing subscribers keep their snapshot during the restart. Sending them `loading` could cause
   * an endless loop in React: a child component subscribes and causes a restart. Its parent gets
   * `loading`, and unmounts the child. When the data arrives, the child is mounted again,
   * subscribes, and starts another check.
   */
  async #checkLogin(): Promise<boolean> {
    const checkedWatch = this.#watchController;
    const caller = this.#login?.credentials;
    const isOwner = caller === this.#owner;
    const [tokenAtStart, ownerToken, token] = await Promise.all([
      this.#watchToken,
      this.#readToken(this.#owner),
      this.#readToken(caller),
    ]);
    if (!isOwner && (token === undefined || token !== ownerToken)) return false;
    const wasStoppedOrRestarted = checkedWatch !== this.#watchController;
    const isSameLogin =
      token !== undefined &&
      tokenAtStart !== undefined &&
      sharingKeyOf(token) === sharingKeyOf(tokenAtStart);
    if (!wasStoppedOrRestarted && !isSameLogin) this.#startWatch();
    return true;
  }

  /** Returns undefined if the token function fails: the watch calls that function too, and reports the error. */
  async #readToken(credentials: Credentials | undefined): Promise<string | undefined> {
    try {
      return this.#login && ((await credentials?.readWithin(this.#login.timeoutMs)) ?? '');
    } catch {
      return undefined;
    }
  }

  /** Makes the current caller the owner. */
  #startWatch(): void {
    this.#watchController?.abort();
    this.#owner = this.#login?.credentials.ofCaller();
    this.#retryAsOwner = inCurrentContext(() => this.#startWatch());
    this.#watchToken = this.#readToken(this.#owner);
    this.#awaitsFirstSnapshot = true;
    this.#watchController = new AbortController();
    const { signal } = this.#watchController;
    let isConnected = true;
    const publish = ({ entries, revision }: ViewState<Item>): void => {
      if (!signal.aborted)
        this.#setSnapshot({
          status: 'ready',
          entries: Object.freeze(entries),
          revision,
          error: undefined,
          isConnected,
        });
    };
    const setConnected = (isNowConnected: boolean): void => {
      isConnected = isNowConnected;
      // Deferred, so that no listener runs in the middle of a reconnect, and a state that follows
      // at once makes the only snapshot.
      queueMicrotask(() => signal.aborted || this.#showConnection(isConnected));
    };
    this.#source(publish, signal, setConnected).catch((error: Error) => {
      if (signal.aborted) return;
      // A failed view normally keeps its entries. They are dropped if access was refused, or if
      // they come from an earlier watch, which may have had another login.
      const dropsEntries = isRefusal(error) || this.#awaitsFirstSnapshot;
      const { entries, revision } = dropsEntries ? LOADING : this.#snapshot;
      this.#watchToken = undefined;
      this.#setSnapshot({ status: 'failed', entries, revision, error, isConnected: false });
    });
  }

  #stopWatch(): void {
    this.#watchController?.abort();
    this.#watchController = undefined;
    this.#owner = undefined;
    this.#retryAsOwner = undefined;
    this.#snapshot = LOADING;
  }

  /** Leaves `#awaitsFirstSnapshot` as it is, because the entries may be those of an earlier watch. */
  #showConnection(isConnected: boolean): void {
    if (this.#snapshot.status !== 'ready' || this.#snapshot.isConnected === isConnected) return;
    this.#snapshot = Object.freeze({ ...this.#snapshot, isConnected });
    for (const notify of this.#listeners) notify();
  }

  #setSnapshot(snapshot: ViewSnapshot<Item>): void {
    this.#awaitsFirstSnapshot = false;
    this.#snapshot = Object.freeze(snapshot);
    for (const notify of this.#listeners) notify();
  }
}
