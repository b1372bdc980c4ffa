/**
 * Finds the live queries that each change affects, on behalf of `WatchHub` (ADR 39). A live query
 * watches the results of an index query.
 *
 * If an order's status changes from `open` to `paid`, a query for `open` loses the key, and a query
 * for `paid` gains it. So matching needs the key's terms (indexed values) both before and after the
 * change. The change has only the new ones. The previous terms come from a cache or from a storage,
 * once for all queries of an index. For each batch of revisions, the hub calls:
 *   - `loadPreviousTerms`,
 *   - `deliver` for each revision,
 *   - `releasePreviousTerms`.
 *
 * Each live query has a listener, and all listeners of one index form its "audience". To dismiss a
 * listener is to stop notifying it. The listener then reads the changes by itself, or learns that
 * the index is gone. This class notices the removal of an index through its reads: every answer of
 * a storage also says whether the index still exists.
 *
 * Invariants
 *   1. Memory does not grow with the size of the queries' results.
 *   2. If a revision cannot be matched against an index, for whatever reason, that index's
 *      listeners are dismissed before the revision is delivered.
 */
import { isFailure } from '@kvstore/contract';
import type { Change, IndexTermsQuery, KeyVersion } from '@kvstore/state-machine';
import { type Random, type Revision, Semaphore } from '@kvstore/std';
import { followUpOptions, type QueryAnswer } from '../../kv-cluster.ts';
import { COMPARISONS_MAX, type Listener, MATCHES_MAX } from '../audience.ts';
import type { ChangeSource } from '../change-source.ts';
import { mapKeyOf } from '../watch-range.ts';
import { WatchedRevision } from '../watched-revision.ts';
import { IndexAudience, Matches } from './index-audience.ts';
import type { IndexMatch } from './index-match.ts';
import { RecentTerms, termBytes } from './recent-terms.ts';

/** Limits the previous terms that are held for all indexes together. */
const TERM_BYTES_MAX = 4 * 1024 * 1024;
/** The maximum number of indexes whose previous terms are read concurrently. */
const READS_MAX = 8;
const REQUEST_BYTES_MAX = 16 * 1024;
/** The size of one `KeyVersion` in a request to a storage, without its key. */
const VERSION_BYTES = 10;
const TIMEOUT_MS = 5_000;

export class LiveQueries {
  readonly #source: ChangeSource;
  readonly #random: Random;
  /** The audiences, keyed by namespace, then by index id. None is empty. */
  readonly #audiencesByNamespace = new Map<string, Map<string, IndexAudience>>();
  readonly #readSlots = new Semaphore(READS_MAX);
  /** Caches the terms of recently changed keys. */
  readonly #recentTerms = new RecentTerms();
  #audiencesHoldingTerms: readonly IndexAudience[] = [];
  #heldTermBytes = 0;
  #isCheckingIndexes = false;

  constructor(source: ChangeSource, random: Random) {
    this.#source = source;
    this.#random = random;
  }

  get isEmpty(): boolean {
    return this.#audiencesByNamespace.size === 0;
  }

  /** Adds a listener that has received all changes up to the revision `delivered`. */
  add(
    prefix: Uint8Array,
    { index, terms }: IndexMatch,
    listener: Listener,
    delivered: Revision,
  ): void {
    const { namespace } = index.build;
    const audiences = this.#audiencesByNamespace.get(namespace) ?? new Map<string, IndexAudience>();
    const audience = audiences.get(index.id) ?? new IndexAudience(index, this.#random);
    audiences.set(index.id, audience);
    this.#audiencesByNamespace.set(namespace, audiences);
    audience.add(prefix, terms, listener, delivered);
  }

  remove(prefix: Uint8Array, { index, terms }: IndexMatch, listener: Listener): void {
    const audience = this.#audiencesByNamespace.get(index.build.namespace)?.get(index.id);
    audience?.remove(prefix, terms, listener);
    if (audience?.listeners.size === 0) this.#dismissAudience(audience);
  }

  /**
   * Reads the previous terms that `deliver` will need for these revisions, and holds them until
   * `releasePreviousTerms`. Only changes that an index covers count: the key must be in the
   * index's namespace and have its prefix.
   */
  async loadPreviousTerms(changesByRevision: readonly (readonly Change[])[]): Promise<void> {
    const changesByAudience = new Map<IndexAudience, Change[]>();
    for (const revision of changesByRevision) {
      this.#forEachCovered(revision, (audience, change) => {
        const changes = changesByAudience.get(audience);
        if (changes === undefined) changesByAudience.set(audience, [change]);
        else changes.push(change);
      });
    }
    this.#audiencesHoldingTerms = [...changesByAudience.keys()];
    await Promise.all(
      Array.from(changesByAudience, ([audience, changes]) =>
        this.#readSlots.run(async () => {
          const isRead = await this.#readPrevious(audience, this.#changesToRead(audience, changes));
          if (!isRead) this.#dismissAudience(audience);
        }),
      ),
    );
  }

  /** Frees the previous terms that `loadPreviousTerms` has read. */
  releasePreviousTerms(): void {
    for (const audience of this.#audiencesHoldingTerms) audience.previousTerms.clear();
    this.#audiencesHoldingTerms = [];
    this.#heldTermBytes = 0;
    this.#recentTerms.trim();
  }

  /**
   * Notifies the listeners whose queries the revision affects, and returns their number. An
   * audience is dismissed if matching fails, or if the revision has used up its limit of matches or
   * comparisons (invariant 2).
   */
  deliver(revision: Revision, changes: readonly Change[]): number {
    if (this.isEmpty) return 0;
    const matches = new Matches();
    this.#forEachCovered(changes, (audience, change) => {
      const isWithinLimits =
        matches.memoryUnits <= MATCHES_MAX && matches.comparisons <= COMPARISONS_MAX;
      const wereEventsAdded =
        isWithinLimits && audience.tryAddEvents(change, this.#recentTerms, matches);
      if (!wereEventsAdded) this.#dismissAudience(audience);
    });
    let notifiedCount = 0;
    // The listeners that get the same events share one `WatchedRevision`.
    for (const [listeners, events] of matches.events) {
      const watched = new WatchedRevision(revision, events);
      notifiedCount += listeners.size;
      // A listener that was dismissed above ignores this call, so its incomplete events do no harm.
      for (const listener of Array.from(listeners)) listener.onLiveRevision(watched);
    }
    return notifiedCount;
  }

  /**
   * Dismisses the listeners of indexes that have been removed. This separate check is needed
   * because `loadPreviousTerms` notices a removal only when one of the index's keys changes.
   */
  async dismissRemovedIndexes(): Promise<void> {
    if (this.#isCheckingIndexes) return;
    this.#isCheckingIndexes = true;
    for (const audience of this.#allAudiences()) {
      // A read of no versions only checks the index. `terms` is undefined if it is gone.
      const answer = await this.#readTerms(audience, []);
      if (isFailure(answer)) break;
      if (answer.result.terms === undefined) this.#dismissAudience(audience);
    }
    this.#isCheckingIndexes = false;
  }

  dismissAll(): void {
    for (const audience of this.#allAudiences()) this.#dismissAudience(audience);
  }

  #allAudiences(): IndexAudience[] {
    return [...this.#audiencesByNamespace.values()].flatMap((audiences) => [...audiences.values()]);
  }

  #forEachCovered(
    changes: readonly Change[],
    visit: (audience: IndexAudience, change: Change) => void,
  ): void {
    for (const change of changes) {
      const audiences = this.#audiencesByNamespace.get(change.namespace);
      if (audiences === undefined) continue;
      for (const audience of audiences.values())
        if (audience.covers(change)) visit(audience, change);
    }
  }

  #dismissAudience(audience: IndexAudience): void {
    const { id, build } = audience.index;
    const audiences = this.#audiencesByNamespace.get(build.namespace);
    // The audience was dismissed already, and a new one may have taken its place.
    if (audiences?.get(id) !== audience) return;
    audiences.delete(id);
    if (audiences.size === 0) this.#audiencesByNamespace.delete(build.namespace);
    for (const listener of audience.listeners) listener.returnToCatchUp();
  }

  /**
   * Selects the changes whose previous terms are not cached. The last change is always included,
   * because the storage's answer also confirms that the index still exists.
   */
  #changesToRead(audience: IndexAudience, changes: readonly Change[]): Change[] {
    const last = changes.at(-1);
    return changes.filter(
      (change) =>
        change === last || this.#recentTerms.get(audience, mapKeyOf(change.key)) === undefined,
    );
  }

  /**
   * Reads the previous terms of `changes` into `audience.previousTerms`. Returns false after a
   * failure, at the limit of memory, or if the index is gone.
   */
  async #readPrevious(audience: IndexAudience, changes: readonly Change[]): Promise<boolean> {
    let readCount = 0;
    while (readCount < changes.length) {
      // The reads for other audiences run concurrently, and may have reached the limit.
      if (this.#heldTermBytes > TERM_BYTES_MAX) return false;
      const answer = await this.#readTerms(audience, previousVersions(changes, readCount));
      if (isFailure(answer) || answer.result.terms === undefined) return false;
      for (const terms of answer.result.terms) {
        this.#heldTermBytes += termBytes(terms);
        if (this.#heldTermBytes > TERM_BYTES_MAX) return false;
        // The answer has one list of terms per change, in the order of the request.
        audience.previousTerms.set(changes[readCount] as Change, terms.map(mapKeyOf));
        readCount += 1;
      }
    }
    return readCount === changes.length;
  }

  /**
   * Asks a storage for the terms of `versions`, which must be sorted by revision. In the answer,
   * `terms` is undefined if the index is gone. With an empty list, the call only checks that the
   * index exists.
   */
  #readTerms(
    { index: { build } }: IndexAudience,
    versions: readonly KeyVersion[],
  ): Promise<QueryAnswer<IndexTermsQuery>> {
    const [first] = versions;
    const at = first && { revision: first.revision, logTime: undefined };
    // The answer says whether the index exists, so the storage must be recent enough to know. It
    // must have applied the last change, which is one revision after the last of `versions`.
    // Without versions, it must have reached the revision at which the index became ready.
    const last = versions.at(-1);
    const minRevision = (last === undefined ? build.readyAt : last.revision + 1) as Revision;
    const query: IndexTermsQuery = { kind: 'index-terms', build, at, versions };
    return this.#source.query(query, followUpOptions(minRevision), TIMEOUT_MS);
  }
}

/**
 * Returns the key version preceding each change from `start` on, as many as fit in one request to a
 * storage.
 */
function previousVersions(changes: readonly Change[], start: number): KeyVersion[] {
  const versions: KeyVersion[] = [];
  let bytes = 0;
  for (let at = start; at < changes.length && bytes < REQUEST_BYTES_MAX; at++) {
    const { key, record } = changes[at] as Change;
    versions.push({ key, revision: (record.modRevision - 1) as Revision });
    bytes += VERSION_BYTES + key.length;
  }
  return versions;
}
