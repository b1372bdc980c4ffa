/**
 * One watcher. It catches up by reading history, and then receives live changes from the hub, which
 * all watchers share. If it falls behind, it goes back to reading. It keeps no queue: its position
 * is a revision. Here the "sink" is the consumer of the watch, not the feature of that name.
 *
 * History is read in pages, but only whole revisions are delivered. If a page ends within a
 * revision, that revision is read again from its start. One that is larger than a page goes through
 * `LargeRevisions`, where watchers share the read.
 *
 * Invariant: after `sink.open(revision)`, the watcher delivers every later revision of its key
 * range, in order, exactly once and in full.
 */
import { errorRow, type Failure, isFailure } from '@kvstore/contract';
import type { ChangePosition, ChangesQuery } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { QueryAnswer } from '../kv-cluster.ts';
import type { Listener } from './audience.ts';
import type { LargeRevisions } from './large-revisions.ts';
import { Revisions } from './revisions.ts';
import { changesQuery, type WatcherQuery, type WatchRange } from './watch-range.ts';
import { WatchedRevision } from './watched-revision.ts';
import type { Watch, WatchRequest, WatchSink } from './watch.ts';

/** The part of the hub that a watcher uses. */
export interface WatcherHub {
  /** The revision up to which the hub has fed its listeners. */
  readonly delivered: Revision;
  /** False while `delivered` has no meaning, and the next listener would set it. */
  readonly hasPosition: boolean;
  readonly nowMs: number;
  readonly largeRevisions: LargeRevisions;
  /** Reads one page of history. The read is linearizable if `timeoutMs` is set. */
  read(query: WatcherQuery, timeoutMs: number | undefined): Promise<QueryAnswer<ChangesQuery>>;
  /**
   * Adds a listener that has received all changes up to `delivered`. Returns false if it has not
   * caught up with the hub.
   */
  join(range: WatchRange, listener: Listener, delivered: Revision): boolean;
  leave(range: WatchRange, listener: Listener): void;
  /** Schedules a call of `watcher.catchUp`. */
  resume(watcher: Watcher): void;
  removeWatcher(watcher: Watcher): void;
  /** Waits for `ms`, or by default for a random backoff, before a read is retried. */
  pause(ms?: number): Promise<void>;
}

/**
 * The next read of a watcher: the page that begins at `at`, or a revision that is larger than a
 * page. A `ChangePosition` is a revision, and the number of its changes that were already read
 * (`taken`). With an undefined `at`, the read only finds the store's current position.
 */
type CatchUpStep = { readonly at: ChangePosition | undefined } | { readonly large: Revision };

const RETRY_MS = 5;

export class Watcher implements Watch, Listener {
  readonly #hub: WatcherHub;
  readonly #sink: WatchSink;
  readonly #request: WatchRequest;
  /**
   * `reading`: catching up from history. `listening`: fed by the hub. `paused`: waiting until the
   * sink calls `resume`.
   */
  #state: 'reading' | 'listening' | 'paused' | 'ended' = 'reading';
  /**
   * The sink has received all changes up to this revision. Undefined until the watch has opened.
   * While listening, the getter `delivered` may be further ahead.
   */
  #delivered: Revision | undefined;
  #pausedSinceMs = 0;
  /**
   * Whether the next read has to be linearizable. The first read of a watch, and the first after
   * `returnToCatchUp`, check the watcher's position against the current state: the watcher's
   * revision may have been compacted, or may never have existed.
   */
  #needsLinearizableRead = true;

  constructor(hub: WatcherHub, request: WatchRequest, sink: WatchSink) {
    this.#hub = hub;
    this.#request = request;
    this.#sink = sink;
  }

  /**
   * The revision up to which the sink has all changes. A listening watcher advances with the hub,
   * even through revisions without changes in its range.
   */
  get delivered(): Revision | undefined {
    if (this.#state !== 'listening' || this.#delivered === undefined) return this.#delivered;
    return Math.max(this.#delivered, this.#hub.delivered) as Revision;
  }

  resume(): void {
    if (this.#state !== 'paused') return;
    this.#state = 'reading';
    this.#hub.resume(this);
  }

  /** Called when the hub stops feeding this watcher, which then goes back to reading by itself. */
  returnToCatchUp(): void {
    if (this.#state !== 'listening') return;
    // Store the getter's value while it still includes the hub's progress. The client may have seen
    // that value, so it must not decrease.
    this.#delivered = this.delivered;
    this.#needsLinearizableRead = true;
    this.#state = 'reading';
    this.#hub.resume(this);
  }

  close(): void {
    this.#stopDelivering('ended');
    this.#hub.removeWatcher(this);
  }

  end(why: Failure): void {
    if (this.#state === 'ended') return;
    const { delivered } = this;
    this.close();
    this.#sink.end(why, delivered);
  }

  /** Whether the sink has been paused for at least `ms`. */
  isPausedFor(nowMs: number, ms: number): boolean {
    return this.#state === 'paused' && nowMs - this.#pausedSinceMs >= ms;
  }

  onLiveRevision(revision: WatchedRevision): void {
    if (this.#state === 'listening') this.#deliver(revision);
  }

  /** Skips revisions that were already delivered. Returns whether the sink wants more. */
  #deliver(revision: WatchedRevision): boolean {
    if (this.#delivered !== undefined && revision.revision <= this.#delivered) return true;
    this.#delivered = revision.revision;
    // `false` means that the sink has accepted the revision and is now full. 'declined' means that
    // the revision must be delivered again.
    const outcome = this.#sink.deliver(revision);
    if (outcome === true) return true;
    if (outcome === 'declined') this.#delivered = (revision.revision - 1) as Revision;
    this.#pausedSinceMs = this.#hub.nowMs;
    this.#stopDelivering('paused');
    return false;
  }

  #stopDelivering(state: 'paused' | 'ended'): void {
    if (this.#state === 'ended') return;
    if (this.#state === 'listening') this.#hub.leave(this.#request.range, this);
    this.#state = state;
  }

  /**
   * Called by the hub. Reads until the watcher has caught up with the hub, is paused by its sink,
   * or ends.
   */
  async catchUp(): Promise<void> {
    const delivered = this.#delivered ?? this.#request.after;
    let step: CatchUpStep | undefined = {
      at: delivered === undefined ? undefined : positionAfter(delivered),
    };
    // Each step is a separate call, so that no local variable keeps the previous page in memory
    // while the next one is awaited.
    while (step !== undefined && this.#state === 'reading') {
      step = await this.#runStep(step);
    }
  }

  #runStep(step: CatchUpStep): Promise<CatchUpStep | undefined> {
    return 'large' in step ? this.#readLargeRevision(step.large) : this.#readPage(step.at);
  }

  /**
   * Reads one page of history, opens the watch if this is its first page, and delivers the page's
   * complete revisions. Then tries to join the hub, unless the page ends within a revision. Returns
   * the next step, or undefined if the watcher has joined the hub, is paused or has ended.
   */
  async #readPage(at: ChangePosition | undefined): Promise<CatchUpStep | undefined> {
    const { range, after, timeoutMs } = this.#request;
    const answer = await this.#hub.read(
      changesQuery(range, at),
      this.#needsLinearizableRead ? timeoutMs : undefined,
    );
    if (this.#state !== 'reading') return undefined;
    if (isFailure(answer)) return this.#backOffOrEnd(answer, { at });
    this.#needsLinearizableRead = false;
    // `next` is the position at which the next page begins.
    const { next, changes } = answer.result;
    const lastWholeRevision = (next.revision - 1) as Revision;
    if (this.#delivered === undefined) this.#open(after ?? lastWholeRevision);
    // The sink may have closed the watch as it opened.
    if (this.#state !== 'reading') return undefined;
    for (const wholeRevision of new Revisions().assemble(answer.result)) {
      const revision = wholeRevision[0]?.record.modRevision as Revision;
      const wantsMore = this.#deliver(new WatchedRevision(revision, wholeRevision));
      if (!wantsMore || this.#state !== 'reading') return undefined;
    }
    const hasPartialRevision = changes.at(-1)?.record.modRevision === next.revision;
    if (hasPartialRevision) return stepToReread(next.revision, at);
    // The page may also end within a revision whose changes so far were all outside the range.
    // Nothing has to be read again then, but the hub can be joined only between two revisions.
    if (next.taken > 0) return { at: next };
    this.#delivered = Math.max(this.#delivered ?? 0, lastWholeRevision) as Revision;
    // An idle hub would take over this position, and read the rest of the backlog with the values of
    // all keys. Meanwhile the watchers that are up to date would get nothing.
    if (lastWholeRevision < answer.revision && !this.#hub.hasPosition) return { at: next };
    if (this.#hub.join(range, this, this.#delivered)) {
      this.#state = 'listening';
      return undefined;
    }
    // The hub is further ahead. If the storage had no more changes, wait briefly, because an
    // immediate retry would be empty too.
    if (changes.length === 0 && lastWholeRevision >= answer.revision)
      await this.#hub.pause(RETRY_MS);
    return { at: next };
  }

  async #readLargeRevision(revision: Revision): Promise<CatchUpStep | undefined> {
    const isStillReading = (): boolean => this.#state === 'reading';
    const wholeRevision = await this.#hub.largeRevisions.read(
      this.#request.range,
      revision,
      isStillReading,
    );
    if (!isStillReading()) return undefined;
    // Watchers share the read of a large revision. Undefined means that the read was abandoned
    // because no watcher needed it at that moment, so repeat it.
    if (wholeRevision === undefined) return { large: revision };
    if (isFailure(wholeRevision)) return this.#backOffOrEnd(wholeRevision, { large: revision });
    return this.#deliver(wholeRevision) ? { at: positionAfter(revision) } : undefined;
  }

  /**
   * Handles a failed read, and returns the same step to be repeated. If the failure ends the watch,
   * the loop in `catchUp` stops without running that step.
   */
  async #backOffOrEnd(why: Failure, step: CatchUpStep): Promise<CatchUpStep> {
    // A watch that has opened waits out an outage. A watch that has not opened yet waits only with
    // `waitsForStore`.
    const mayWait = this.#request.waitsForStore === true || this.#delivered !== undefined;
    if (mayWait && errorRow(why.code).retryable) await this.#hub.pause();
    else this.end(why);
    return step;
  }

  #open(revision: Revision): void {
    this.#delivered = revision;
    this.#sink.open(revision);
  }
}

/**
 * Returns the step that reads a revision again from its start, after a page has ended within it.
 * The part already read is dropped, because thousands of watchers might each hold a copy.
 */
function stepToReread(revision: Revision, pageStart: ChangePosition | undefined): CatchUpStep {
  const isLargerThanPage = revision === pageStart?.revision;
  return isLargerThanPage ? { large: revision } : { at: { revision, taken: 0 } };
}

/**
 * The position of the first change after a revision. Clamped, because clients may pass the largest
 * possible revision.
 */
export function positionAfter(revision: Revision): ChangePosition {
  return { revision: Math.min(revision + 1, Number.MAX_SAFE_INTEGER) as Revision, taken: 0 };
}
