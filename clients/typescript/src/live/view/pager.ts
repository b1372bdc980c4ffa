/**
 * Feeds a paged view (ADR 49). It watches the query with a limit above what it shows, and shows the
 * entries up to the position of the last one that the reader has. The spare entries behind that
 * position make room for new ones, and serve `loadMore`. When they run out, a watch with a higher
 * limit replaces the current one, and the shown entries stay until it has delivered.
 *
 * Invariants
 *   1. The shown entries are the first ones of one state of one watch.
 *   2. Once the view has grown, they include all entries up to the last one shown before, as long
 *      as these are no more than `ENTRIES_MAX`.
 *   3. Revisions never decrease: a watch starts at the store's latest revision, and its predecessor
 *      is ignored from then on.
 */
import type { inCurrentContext } from '../../runtime/async-context.ts';
import type { canonicalText } from './canonical-text.ts';
import type { compareEntries, Ordered } from './entry-order.ts';
import type { outlastingRebuilds } from './index-rebuilds.ts';
import type { ViewQuery, ViewSource, ViewState } from './source.ts';

/**
 * This file is a chunk of its own, and imports only types. Otherwise bundlers would split what it
 * shares with the rest of the client into further chunks, which every page would pay for.
 */
export interface PagerParts {
  readonly canonicalText: typeof canonicalText;
  readonly compareEntries: typeof compareEntries;
  readonly inCurrentContext: typeof inCurrentContext;
  readonly outlastingRebuilds: typeof outlastingRebuilds;
}

export interface Growth {
  /** Whether `loadMore` would add entries. */
  readonly hasMore: boolean;
  /** True while `loadMore` waits for the store. */
  readonly isLoadingMore: boolean;
  /** True if the view has its maximum of 5,000 entries. A new entry then pushes the last one out. */
  readonly isFull: boolean;
}

const ENTRIES_MAX = 5_000;
/**
 * Doubling keeps the sum of all snapshots proportional to the last one. Readers of one query have
 * few different limits, so a gateway shares their windows.
 */
const LIMITS = [16, 32, 64, 128, 256, 512, 1_000, 2_000, 4_000];

export class Pager<Item> {
  readonly #parts: PagerParts;
  readonly #query: ViewQuery<Item>;
  readonly #pageSize: number;
  readonly #setConnected: (isConnected: boolean) => void;
  readonly #publish: (state: ViewState<Item>, growth: Growth) => void;
  /** For each entry of a new watch, the equal object that was shown before. */
  readonly #earlierObjects = new WeakMap<object, Item>();
  /** The limit of the current watch. */
  #limit: number;
  /** Replaces the watch by one with `#limit`. */
  #replaceWatch = (): void => undefined;
  #isWatchConnected = true;
  /** The last state of the current watch. */
  #watched: ViewState<Item> | undefined;
  #shown: { readonly state: ViewState<Item>; readonly growth: Growth } | undefined;
  #hasGrown = false;
  /** The position of the last entry that must stay. Undefined until the view grows. */
  #keepsUntil: Ordered | undefined;
  /** The view shows at least this many entries, if there are so many. */
  #countMin = 0;
  /** The number of entries that `loadMore` has yet to add. */
  #requested = 0;

  constructor(
    parts: PagerParts,
    query: ViewQuery<Item>,
    setConnected: (isConnected: boolean) => void,
    publish: (state: ViewState<Item>, growth: Growth) => void,
  ) {
    this.#parts = parts;
    this.#query = query;
    this.#pageSize = query.limit as number;
    this.#setConnected = setConnected;
    this.#publish = publish;
    // A limit above the maximum is passed on, for the store to refuse.
    this.#limit = this.#pageSize + (this.#pageSize < ENTRIES_MAX ? 1 : 0);
  }

  /** Rejects with the error that ends the query. */
  run(signal: AbortSignal): Promise<void> {
    return this.#parts.outlastingRebuilds(this.#watchGrowing)(
      (state) => this.#onState(state),
      signal,
      (isConnected) => {
        this.#isWatchConnected = isConnected;
        // The view counts as connected again only with the next state that it shows.
        if (!isConnected) this.#setConnected(false);
      },
    );
  }

  loadMore(count = this.#pageSize): void {
    if (this.#shown?.growth.hasMore !== true) return;
    const { state, growth } = this.#shown;
    if (!this.#hasGrown) this.#keepsUntil = state.positions.at(-1);
    this.#hasGrown = true;
    this.#requested += count;
    if (this.#showOrGrow() || growth.isLoadingMore) return;
    this.#show({ ...state, entries: [...state.entries] }, { ...growth, isLoadingMore: true });
  }

  /** One source that consists of successive watches. */
  readonly #watchGrowing: ViewSource<Item> = async (publish, signal, setConnected) => {
    signal.throwIfAborted();
    this.#forgetPositions();
    const ended = Promise.withResolvers<void>();
    let current: AbortController | undefined;
    let isOver = false;
    const openWatch = (isRepeat = false): void => {
      if (isOver) return;
      const limit = this.#limit;
      const former = current;
      const own = (current = new AbortController());
      const isCurrent = (): boolean => limit === this.#limit && !own.signal.aborted;
      this.#query
        .sourceOf(limit)(
          (state) => isCurrent() && publish(state),
          own.signal,
          (isConnected) => isCurrent() && setConnected(isConnected),
        )
        .catch((error: unknown) => {
          if (!isCurrent()) return;
          // The former watch may still have counted toward the caller's limit of watches.
          const mayRepeat = former !== undefined && !isRepeat && isRateLimited(error);
          if (mayRepeat) openWatch(/* isRepeat */ true);
          else ended.reject(error);
        });
      // Only now, because the client closes a socket that has no watch.
      former?.abort();
    };
    // A server's token function must see the subscriber's context, whoever causes the growth.
    const openAsSubscriber = this.#parts.inCurrentContext(() => openWatch());
    this.#replaceWatch = () => void openAsSubscriber().catch(ended.reject);
    const stop = (): void => ended.resolve();
    signal.addEventListener('abort', stop);
    try {
      openWatch();
      await ended.promise;
    } finally {
      isOver = true;
      current?.abort();
      this.#watched = undefined;
      signal.removeEventListener('abort', stop);
    }
  };

  /** A rebuilt index may have other positions, so the view keeps its number of entries instead. */
  #forgetPositions(): void {
    this.#countMin = Math.max(this.#pageSize, this.#shown?.state.entries.length ?? 0);
    this.#keepsUntil = undefined;
  }

  #onState(state: ViewState<Item>): void {
    if (this.#watched === undefined) this.#findEarlierObjects(state.entries);
    this.#watched = state;
    this.#showOrGrow();
  }

  #findEarlierObjects(entries: readonly Item[]): void {
    const { canonicalText } = this.#parts;
    const shown = this.#shown?.state.entries ?? [];
    const byText = new Map(shown.map((entry) => [canonicalText(entry), entry]));
    for (const entry of entries) {
      const earlier = byText.get(canonicalText(entry));
      if (earlier !== undefined) this.#earlierObjects.set(entry as object, earlier);
    }
  }

  /** Returns whether the current watch has had all entries to show. */
  #showOrGrow(): boolean {
    if (this.#watched === undefined) return false;
    const { entries, positions, revision } = this.#watched;
    const { compareEntries } = this.#parts;
    const keepsUntil = this.#keepsUntil;
    const kept = keepsUntil && positions.findLastIndex((it) => compareEntries(it, keepsUntil) <= 0);
    const wanted = Math.max((kept ?? 0) + 1, this.#countMin) + this.#requested;
    const isWholeResult = entries.length < this.#limit;
    const hasMore = entries.length > wanted;
    if (!hasMore && !isWholeResult && this.#limit < ENTRIES_MAX) {
      this.#limit = LIMITS.find((limit) => limit > wanted) ?? ENTRIES_MAX;
      this.#watched = undefined;
      this.#replaceWatch();
      return false;
    }
    const state = {
      entries: entries.slice(0, wanted).map((it) => this.#earlierObjects.get(it as object) ?? it),
      positions: positions.slice(0, wanted),
      revision,
    };
    if (this.#hasGrown) this.#keepsUntil = state.positions.at(-1) ?? keepsUntil;
    this.#requested = 0;
    this.#countMin = this.#pageSize;
    this.#setConnected(this.#isWatchConnected);
    const isFull = state.entries.length === ENTRIES_MAX;
    this.#show(state, { hasMore, isLoadingMore: false, isFull });
    return true;
  }

  #show(state: ViewState<Item>, growth: Growth): void {
    this.#shown = { state, growth };
    this.#publish(state, growth);
  }
}

function isRateLimited(error: unknown): boolean {
  return (error as { readonly code?: unknown } | undefined)?.code === 'RATE_LIMITED';
}
