/**
 * A watch with the option `current`: a snapshot of the range in pages, then the changes after it.
 * If the next changes are no longer in the history, the watch sends a new snapshot instead of
 * ending. A watch that resumes from a revision normally skips the first snapshot. In this file,
 * "sink" means the watch's consumer (`WatchSink`).
 *
 * Each of the two phases opens an ordinary watch of the cluster client, the "underlying watch". For
 * a snapshot, that watch supplies the current revision, and its changes are ignored. After the last
 * page, a second watch replaces it, and delivers the changes since that revision.
 *
 * Invariants
 *   1. All pages of a snapshot show one revision, and the changes that follow begin right after it.
 *   2. Every page but the last is labelled with revision 0 (`INCOMPLETE`), and a watch from 0
 *      begins with a snapshot. So a client that resumes from the last revision it received never
 *      mistakes a partial snapshot for a complete one.
 *   3. A page is read only when the sink has room, and is not buffered here: if the sink declines
 *      the page after all, the page is read again.
 *   4. An underlying watch stays open during a snapshot too. It counts toward the watch limits, and
 *      ends when the caller loses a permission.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Delivered,
  type KvCluster,
  matchOf,
  STALLED_MS_MAX,
  stalledReader,
  type Watch,
  WatchedRevision,
  type WatchRequest,
  type WatchSink,
} from '@kvstore/cluster-client';
import { errorRow, type Failure, isFailure } from '@kvstore/contract';
import type { Revision, Semaphore } from '@kvstore/std';
import { isPositionLost } from './outage.ts';
import { readSnapshotPage } from './snapshot-page.ts';

const INCOMPLETE = 0 as Revision;
const RETRY_MS = 500;

export interface SnapshotParts {
  readonly client: KvCluster;
  /** Opens an underlying watch. One with a limit may be refused, which then precedes the snapshot. */
  readonly openWatch: (request: WatchRequest, sink: WatchSink) => Watch;
  /** A snapshot has at most this many keys. */
  readonly limit: number;
  readonly reverse: boolean;
  /** Limits the pages that all watches read at a time. */
  readonly readLimiter: Semaphore;
  /** Returns a failure if a rate limit is exceeded. The page is then read later. */
  readonly chargePage: () => Failure | undefined;
  /** Receives an unexpected exception from sending a snapshot. */
  readonly onError: (error: unknown) => void;
}

/** Where the next page begins. Undefined means the first key. */
type PageStart = Uint8Array | undefined;

export class CurrentWatch implements Watch {
  readonly #parts: SnapshotParts;
  readonly #request: WatchRequest;
  readonly #sink: WatchSink;
  /**
   * The cluster client's ordinary watch, or undefined after closing. Replacing it abandons any
   * snapshot in progress.
   */
  #underlyingWatch: Watch | undefined;
  /** Changes after this revision come next. `INCOMPLETE` until the last page of a snapshot. */
  #resumeAfter = INCOMPLETE;
  /** True while changes are delivered, and false during a snapshot. */
  #isFollowing = false;
  #hasReportedOpen = false;
  #isFirstPage = true;
  #snapshotKeys = 0;
  /**
   * Ends the watch if the sink stays full for too long. Set only while the sink is full, so it also
   * serves as the flag for that.
   */
  #stallTimer: NodeJS.Timeout | undefined;
  #onRoom: (() => void) | undefined;

  constructor(parts: SnapshotParts, request: WatchRequest, sink: WatchSink) {
    this.#parts = parts;
    this.#request = request;
    this.#sink = sink;
    const { after = INCOMPLETE } = request;
    // For a watch on an index, `readyAt` is the revision at which the index became ready. Replacing
    // an index creates no new revision. So a client that resumes at exactly `readyAt` may have seen
    // the former index, and needs a new snapshot.
    const mayHaveSeenFormerIndex = after === matchOf(request.range)?.index.build.readyAt;
    if (after === INCOMPLETE || mayHaveSeenFormerIndex) this.#beginSnapshot();
    else this.#followChanges(after);
  }

  /** The revision from which a client would resume. Undefined until the watch has opened. */
  get delivered(): Revision | undefined {
    if (!this.#hasReportedOpen) return undefined;
    if (!this.#isFollowing) return this.#resumeAfter;
    return this.#underlyingWatch?.delivered ?? this.#resumeAfter;
  }

  /** Called when the sink has room again. */
  resume(): void {
    clearTimeout(this.#stallTimer);
    this.#stallTimer = undefined;
    this.#onRoom?.();
    this.#underlyingWatch?.resume();
  }

  close(): void {
    clearTimeout(this.#stallTimer);
    this.#underlyingWatch?.close();
    this.#underlyingWatch = undefined;
  }

  /** Opens a new underlying watch at the store's current revision, and sends a snapshot of that revision. */
  #beginSnapshot(): void {
    this.#resumeAfter = INCOMPLETE;
    this.#isFirstPage = true;
    this.#snapshotKeys = 0;
    this.#replaceUnderlyingWatch(undefined, {
      open: (revision) => {
        this.#sendSnapshot(revision).catch(this.#parts.onError);
        this.#reportOpen();
      },
      // Ignore changes during the snapshot. They are read from history after the last page.
      deliver: () => true,
      end: (why) => this.#restartOrEnd(why),
    });
  }

  #followChanges(after: Revision): void {
    this.#resumeAfter = after;
    this.#replaceUnderlyingWatch(after, {
      open: () => this.#reportOpen(),
      deliver: (watched) => this.#deliver(watched),
      end: (why, delivered) => this.#restartOrEnd(why, delivered),
    });
  }

  /**
   * With `after`, the new watch follows the changes after that revision. Without it, the watch
   * opens at the current revision, for a snapshot.
   */
  #replaceUnderlyingWatch(after: Revision | undefined, sink: WatchSink): void {
    // An open watch waits out an outage instead of failing. The replacement must do so too, because
    // to the client it is the same watch.
    const waitsForStore = this.#hasReportedOpen || this.#request.waitsForStore === true;
    this.#isFollowing = after !== undefined;
    const isWithinWatch = this.#underlyingWatch !== undefined;
    const request = { ...this.#request, after, waitsForStore, isWithinWatch };
    this.#underlyingWatch?.close();
    this.#underlyingWatch = this.#parts.openWatch(request, sink);
  }

  #reportOpen(): void {
    if (this.#hasReportedOpen) return;
    this.#hasReportedOpen = true;
    this.#sink.open(this.#resumeAfter);
  }

  /**
   * Sends all pages of the snapshot, and then follows the changes. Stops as soon as the underlying
   * watch has been replaced or closed.
   */
  async #sendSnapshot(revision: Revision): Promise<void> {
    const watchOfSnapshot = this.#underlyingWatch;
    let nextPageStart: PageStart | 'done';
    await this.#waitForRoom();
    while (this.#underlyingWatch === watchOfSnapshot) {
      if (nextPageStart === 'done') return this.#followChanges(revision);
      nextPageStart = await this.#sendPage(revision, nextPageStart);
      if (this.#underlyingWatch === watchOfSnapshot) await this.#waitForRoom();
    }
  }

  /**
   * Reads and delivers one page, and returns where the next page begins. Returns `pageStart` if the
   * read failed or the sink declined the page, so that the same page is tried again.
   */
  async #sendPage(revision: Revision, pageStart: PageStart): Promise<PageStart | 'done'> {
    const { client, readLimiter, chargePage, reverse, limit } = this.#parts;
    const request = { resumeAt: pageStart, reverse, limit: limit - this.#snapshotKeys };
    const watchOfSnapshot = this.#underlyingWatch;
    const page =
      chargePage() ??
      (await readLimiter.run(async () =>
        this.#underlyingWatch === watchOfSnapshot
          ? readSnapshotPage(client, this.#request.range, revision, request)
          : undefined,
      ));
    if (page === undefined || this.#underlyingWatch !== watchOfSnapshot) return pageStart;
    if (isFailure(page)) {
      if (errorRow(page.code).retryable) await sleep(RETRY_MS);
      else this.#restartOrEnd(page);
      return pageStart;
    }
    // Copy the key, because a view would keep the whole page alive.
    const nextPageStart =
      page.resumeAt === undefined || page.changes.length === request.limit
        ? 'done'
        : new Uint8Array(page.resumeAt);
    // Skip empty pages. In a watch on an index, their number would reveal how many index rows
    // belong to keys outside the watched prefix.
    if (page.changes.length === 0 && nextPageStart !== 'done') return nextPageStart;
    const pageFlags = { first: this.#isFirstPage, last: nextPageStart === 'done' };
    const pageRevision = pageFlags.last ? revision : INCOMPLETE;
    const outcome = this.#deliver(new WatchedRevision(pageRevision, page.changes, pageFlags));
    if (outcome === 'declined') return pageStart;
    this.#resumeAfter = pageRevision;
    this.#isFirstPage = false;
    this.#snapshotKeys += page.changes.length;
    return nextPageStart;
  }

  /** Passes the changes of one revision, or one page of a snapshot, to the sink. */
  #deliver(watched: WatchedRevision): Delivered {
    const outcome = this.#sink.deliver(watched);
    // `false` means that the sink has accepted the changes and is now full. `'declined'` means that
    // it has not accepted them. Both pause delivery.
    if (outcome !== true) this.#startStallTimer();
    return outcome;
  }

  #startStallTimer(): void {
    this.#stallTimer ??= setTimeout(() => this.#end(stalledReader()), STALLED_MS_MAX).unref();
  }

  /**
   * Waits for `resume` if the sink is full. Never resolves for a snapshot that is abandoned while
   * it waits.
   */
  async #waitForRoom(): Promise<void> {
    const hasRoom = this.#stallTimer === undefined;
    if (hasRoom) return;
    await new Promise<void>((resolve) => (this.#onRoom = resolve));
  }

  #restartOrEnd(why: Failure, delivered = this.delivered): void {
    // Start a new snapshot if the watch's revision can no longer be read. A snapshot whose
    // underlying watch never opened had no revision to lose, so its failure ends the watch.
    const hadPosition = this.#isFollowing || this.#underlyingWatch?.delivered !== undefined;
    if (isPositionLost(why) && hadPosition) this.#beginSnapshot();
    else this.#end(why, delivered);
  }

  #end(why: Failure, delivered = this.delivered): void {
    if (this.#underlyingWatch === undefined) return;
    this.close();
    this.#sink.end(why, delivered);
  }
}
