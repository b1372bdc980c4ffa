/**
 * Reads the changes of a range page by page, for sinks and for `GET /api/v1/changes`. The feed
 * keeps no state: a page ends with the cursor of the next one, which any gateway can continue.
 *
 * The feed reads the changes of all keys, and filters them by range itself. The id of a change
 * contains its position among all changes of its revision, so the id is the same for every range.
 * Changes outside the range also advance the cursor, so the cursor of an idle range does not fall
 * behind.
 *
 * The cursor `{ revision: 7, taken: 2 }` has passed all changes up to revision 7, and the first two
 * of revision 8. A cursor may also lie in a snapshot, which sends all keys of the range as of one
 * revision. Such a cursor holds a "place": the namespace and key at which the snapshot continues.
 *
 * Invariants
 *   1. Successive pages have every change of the range once, in order. If one is missing from
 *      history, the read fails with REVISION_COMPACTED.
 *   2. A page is returned only if the access rules under which it was read allow the whole range.
 *   3. The feed stops before an expiry (withholds it) if the key may live on in another region.
 *      That is so in two cases:
 *      - The key expired after this store was demoted (stopped being the primary region). A demoted
 *        store changes only through expiry, so the feed ends there.
 *      - The revision of the expiry is above `FeedDependencies.expiryLimit`.
 *   4. Events have an author and a message only if those access rules allow that too. The keys of a
 *      snapshot have none.
 */
import { isUtf8 } from 'node:buffer';
import type { Change as ShownChange, Draft } from '@kvstore/api';
import { type DefinitionsClient, type FeedSource, LINEARIZABLE } from '@kvstore/cluster-client';
import { failure, type Failure, FailureException, Limits, orThrow } from '@kvstore/contract';
import { requireStoreId } from '@kvstore/service';
import {
  type Change,
  type ChangesResult,
  type MirrorState,
  type Query,
  type ResultOf,
  writtenAt,
} from '@kvstore/state-machine';
import { type Clock, encodeUtf8, type Revision, sharesPrefix, type Timers } from '@kvstore/std';
import { type Cursor, cursorAfter, SNAPSHOT_END, isInSnapshot } from './cursor.ts';

export interface FeedRange {
  /** Empty for all namespaces, in which case the prefix is empty too. */
  readonly namespace: string;
  readonly prefix: string;
}

export type FeedEvent = Draft<ShownChange> & {
  readonly id: string;
  readonly type: 'put' | 'delete' | 'expire' | 'reset';
  readonly namespace: string;
  readonly key: string;
};

export interface Page {
  readonly events: readonly FeedEvent[];
  readonly next: Cursor;
  /** Whether the next page is known to be available already. */
  readonly hasMore?: boolean;
  /**
   * True if the feed ends here because the store is demoted (invariant 3). No page follows while
   * the store stays demoted.
   */
  readonly isLast?: boolean;
}

export interface FeedDependencies {
  readonly client: FeedSource & DefinitionsClient;
  /** Converts a change to a watch event. */
  readonly show: (change: Change) => Draft<ShownChange>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly expiryLimit?: ExpiryLimit | undefined;
  /** Called after each access check. Without it, no event has an author or a message. */
  readonly maySeeAuthors?: (() => boolean) | undefined;
}

/**
 * Returns the last revision whose expiries may be reported. For example, a demoted store gives
 * sinks only the expiries that the other region has copied. Returns undefined if the limit is not
 * known yet, and all expiries are then withheld. May throw `FailureException`.
 */
export type ExpiryLimit = (state: MirrorState) => Promise<number | undefined>;

/** An access check. Resolves to a failure if the currently known access rules forbid reading the range. */
export type AccessCheck = () => Promise<Failure | undefined>;

/**
 * How long a read waits for a change. Kept short, because a storage that dies silently delays the
 * feed by this much.
 */
const WAIT_MS = 500;
/** The pause after a storage has reported no changes without waiting. */
const PAUSE_MS = 100;
const TIMEOUT_MS = 5_000;
const SNAPSHOT_PAGE = { keys: 1_000, bytes: 384 * 1024 } as const;
/** An expiry limit below every revision. */
const WITHHOLD_ALL_EXPIRIES = 0;
/** The place before the first key of a snapshot. */
const SNAPSHOT_START = '';
const NOTHING = new Uint8Array(0);
/**
 * Sorts after every key, including keys written through the etcd API, which may contain any byte.
 * In a place, this key means that the namespace is finished.
 */
const AFTER_ALL_KEYS = new Uint8Array(Limits.keyBytesMax + 1).fill(0xff);

export class Feed {
  readonly checkAccess: AccessCheck;
  readonly #dependencies: FeedDependencies;
  readonly #range: FeedRange;
  readonly #prefix: Uint8Array;
  readonly #idSuffix: string;

  /**
   * `runId` is a random suffix for the event ids, which makes them differ from ids that were sent
   * before. A sink passes it after it has sent a snapshot, or when it sends earlier changes again.
   */
  constructor(
    dependencies: FeedDependencies,
    range: FeedRange,
    checkAccess: AccessCheck,
    runId?: string,
  ) {
    this.#idSuffix = runId === undefined ? '' : `-${runId}`;
    this.checkAccess = checkAccess;
    this.#dependencies = dependencies;
    this.#range = range;
    this.#prefix = encodeUtf8(range.prefix);
  }

  /** Waits up to half a second for a change of any key. A page may be empty although more follow. */
  async read(from: Cursor, eventsMax = Infinity): Promise<Page | Failure> {
    try {
      const page = await (isInSnapshot(from)
        ? this.#readSnapshotPage(from, eventsMax)
        : this.#readChanges(from, eventsMax));
      const refusal = await this.checkAccess();
      return refusal ?? (this.#dependencies.maySeeAuthors?.() ? page : withoutAuthors(page));
    } catch (error) {
      if (error instanceof FailureException) return error.failure;
      throw error;
    }
  }

  /**
   * Reads the changes after the cursor. The storage either returns changes, reports that it cannot
   * read them, or has none within `WAIT_MS`. In the last case, the page is empty and the cursor
   * stays.
   */
  async #readChanges(from: Cursor, eventsMax: number): Promise<Page> {
    const { client, clock, timers } = this.#dependencies;
    const at = { revision: revisionBeingRead(from), taken: from.taken };
    const askedMs = clock.monotonicMs();
    const reply = await client.nextChanges(at, WAIT_MS);
    if (reply.kind === 'changes') {
      const page = await this.#pageBeforeWithheldExpiry(from, reply.result, eventsMax);
      // More changes are available if the page ends before the revision that the storage has
      // reached.
      return { ...page, hasMore: page.isLast !== true && page.next.revision < reply.revision };
    }
    if (reply.kind === 'unreadable') {
      // Repeat the read as a query, because only its reply gives the reason for the failure.
      // `bytesMax: 0` asks for just one change.
      const allKeys = { namespace: '', from: NOTHING, to: undefined, bytesMax: 0 };
      return this.#pageBeforeWithheldExpiry(
        from,
        await this.#query({ kind: 'changes', ...allKeys, at }),
        eventsMax,
      );
    }
    // Avoid a busy loop: a storage that is not serving replies immediately that it has no changes.
    if (clock.monotonicMs() - askedMs < PAUSE_MS) {
      await new Promise<void>((resolve) => timers.after(PAUSE_MS, resolve));
    }
    return { events: [], next: from };
  }

  /** Builds a page, and cuts it before the first expiry that invariant 3 withholds. */
  async #pageBeforeWithheldExpiry(
    from: Cursor,
    result: ChangesResult,
    eventsMax: number,
  ): Promise<Page> {
    const page = this.#pageOf(from, result, eventsMax);
    if (!page.events.some(({ type }) => type === 'expire')) return page;
    const { expiryLimit, timers } = this.#dependencies;
    const state = await this.#query({ kind: 'mirror' });
    const isDemoted = state.role === 'demoted';
    const givenLimit = expiryLimit === undefined ? Infinity : await expiryLimit(state);
    // `changedRevision` is the revision at which the store took its current role.
    const demotionLimit = isDemoted ? state.changedRevision : Infinity;
    const lastExpiryRevision = Math.min(givenLimit ?? WITHHOLD_ALL_EXPIRIES, demotionLimit);
    const withheld = page.events.find(
      (event) => event.type === 'expire' && revisionOf(event) > lastExpiryRevision,
    );
    if (withheld === undefined) return page;
    const lastReportedRevision = (revisionOf(withheld) - 1) as Revision;
    const events = page.events.filter((event) => revisionOf(event) <= lastReportedRevision);
    // Return at once if the cursor advances. Otherwise pause first, so that the caller does not
    // poll in a busy loop.
    if (from.revision < lastReportedRevision)
      return { events, next: cursorAfter(lastReportedRevision), isLast: isDemoted };
    await new Promise<void>((resolve) => timers.after(WAIT_MS, resolve));
    return { events, next: from, isLast: isDemoted };
  }

  /**
   * Builds a page from the first `eventsMax` changes that are in the range. `taken` counts the
   * changes already read of `revision`, including those outside the range.
   */
  #pageOf(from: Cursor, { changes, next, attributions }: ChangesResult, eventsMax: number): Page {
    const cluster = requireStoreId(this.#dependencies.client);
    const events: FeedEvent[] = [];
    let revision = revisionBeingRead(from);
    let { taken } = from;
    for (const change of changes) {
      const { modRevision } = change.record;
      if (modRevision !== revision) {
        revision = modRevision;
        taken = 0;
      }
      if (this.#isInRange(change)) {
        if (events.length === eventsMax) {
          return { events, next: cursorWithin(revision, taken) };
        }
        const event = this.#eventOf(change, `${cluster}:${revision}:${taken}${this.#idSuffix}`);
        events.push(Object.assign(event, attributions?.of(change.record)));
      }
      taken += 1;
    }
    return { events, next: cursorWithin(next.revision, next.taken) };
  }

  #isInRange({ namespace, key }: Change): boolean {
    const onlyNamespace = this.#range.namespace;
    const prefix = this.#prefix;
    return (
      onlyNamespace === '' ||
      (namespace === onlyNamespace && sharesPrefix(key, prefix, prefix.length))
    );
  }

  /**
   * Reads a page of a snapshot: a `reset` event, which tells the receiver to clear its copy,
   * followed by all keys of the range. The `reset` event gets a page of its own.
   */
  async #readSnapshotPage(from: Cursor, eventsMax: number): Promise<Page> {
    // `snapshotId` makes the event ids of this snapshot unique, so they need no `#idSuffix`. `sent`
    // counts the events read so far, and `encodedPlace` holds the next namespace and key. That
    // place runs from `SNAPSHOT_START` to `SNAPSHOT_END`.
    const {
      run: snapshotId,
      sent,
      next: encodedPlace,
    } = from.snapshot as NonNullable<Cursor['snapshot']>;
    const { namespace: onlyNamespace, prefix } = this.#range;
    const idOf = (n: number) =>
      `${requireStoreId(this.#dependencies.client)}:${from.revision}:${snapshotId}.${n}`;
    const page = (events: readonly FeedEvent[], next: string): Page => ({
      events,
      next: {
        ...cursorAfter(from.revision),
        snapshot: { run: snapshotId, sent: sent + events.length, next },
      },
      hasMore: true,
    });
    if (sent === 0) {
      const range = { namespace: onlyNamespace, key: prefix, mod_revision: from.revision };
      return page([{ id: idOf(0), type: 'reset', ...range }], SNAPSHOT_START);
    }
    // Read without a log time, so that expired keys are included. Their `expire` events follow the
    // snapshot.
    const at = { revision: from.revision, logTime: undefined };
    let { namespace, key } = decodePlace(encodedPlace);
    // Comparing the length is enough, because no real key is that long.
    const hasFinishedNamespace = key.length === AFTER_ALL_KEYS.length;
    const isAtStart = encodedPlace === SNAPSHOT_START;
    const isSingleNamespace = onlyNamespace !== '';
    if (isSingleNamespace) namespace = onlyNamespace;
    else if (isAtStart || hasFinishedNamespace) {
      // A snapshot of all namespaces reads them one after another. Look up the first or next one.
      const resumeAt = isAtStart ? undefined : { namespace, key };
      const found = await this.#query({ kind: 'namespaces', at, resumeAt });
      const nextNamespace = found.namespaces[0]?.name ?? found.resumeAt?.namespace;
      if (nextNamespace === undefined) return page([], SNAPSHOT_END);
      namespace = nextNamespace;
      key = NOTHING;
    }
    const { entries, resumeAt } = await this.#query({
      kind: 'range',
      namespace,
      prefix: this.#prefix,
      from: key,
      to: undefined,
      at,
      give: 'entries',
      reverse: false,
      delimiter: undefined,
      resumeAt: undefined,
      limit: Math.min(eventsMax, SNAPSHOT_PAGE.keys),
      bytesMax: SNAPSHOT_PAGE.bytes,
    });
    const events = entries.map(({ key, record }, n) =>
      this.#eventOf({ namespace, key, record: record as Change['record'] }, idOf(sent + n)),
    );
    const isSnapshotComplete = resumeAt === undefined && isSingleNamespace;
    return page(
      events,
      isSnapshotComplete ? SNAPSHOT_END : encodePlace(namespace, resumeAt ?? AFTER_ALL_KEYS),
    );
  }

  #eventOf(change: Change, id: string): FeedEvent {
    const { key, record } = change;
    const lease = record.kind === 'value' ? record.lease : undefined;
    const feedFields = { id, time: writtenAt(record), lease };
    const event = Object.assign(this.#dependencies.show(change), feedFields) as FeedEvent;
    return isUtf8(key) ? event : { ...event, key_base64: Buffer.from(key).toString('base64') };
  }

  async #query<const Asked extends Query>(query: Asked): Promise<ResultOf<Asked>> {
    const answer = orThrow(await this.#dependencies.client.query(query, LINEARIZABLE, TIMEOUT_MS));
    return answer.result;
  }
}

function withoutAuthors(page: Page): Page {
  const events = page.events.map(({ author: _author, message: _message, ...event }) => event);
  return { ...page, events };
}

function revisionBeingRead(cursor: Cursor): Revision {
  return (cursor.revision + 1) as Revision;
}

/** The cursor after the first `taken` changes of `revision`. */
function cursorWithin(revision: Revision, taken: number): Cursor {
  return { revision: (revision - 1) as Revision, taken };
}

function revisionOf(event: FeedEvent): number {
  return event.mod_revision ?? 0;
}

/**
 * Encodes the position at which a snapshot continues. The key `AFTER_ALL_KEYS` means "at the next
 * namespace".
 */
function encodePlace(namespace: string, key: Uint8Array): string {
  return Buffer.concat([Buffer.from(`${namespace}/`), key]).toString('base64url');
}

function decodePlace(encodedPlace: string): {
  readonly namespace: string;
  readonly key: Uint8Array;
} {
  const bytes = Buffer.from(encodedPlace, 'base64url');
  const namespace = /^[a-z0-9][a-z0-9._-]{0,62}(?=\/)/.exec(bytes.toString('latin1'))?.[0];
  if (namespace !== undefined) return { namespace, key: bytes.subarray(namespace.length + 1) };
  if (encodedPlace === SNAPSHOT_START) return { namespace: '', key: NOTHING };
  throw new FailureException(
    failure('CURSOR_INVALID', 'Pass the previous page’s `next` unchanged.'),
  );
}
