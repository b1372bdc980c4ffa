/**
 * Wraps a watch in a two-region setup, so that it reports no false expiries to its consumer
 * (`WatchSink`).
 *
 * A demoted region (a former primary) keeps expiring keys, although the new primary may have
 * extended their TTL. A primary may also have been replaced without knowing it yet. So a revision
 * with an expiry is held back until this region is sure of its role. If the key expired after a
 * demotion, the watch ends.
 *
 * `RegionWatch` sits in the middle: it is the `WatchSink` of the underlying watch, and the `Watch`
 * of the consumer.
 *
 * Invariant: a revision that is held back does not count as delivered to the consumer, although the
 * underlying watch has moved past it.
 */
import type { Delivered, Watch, WatchedRevision, WatchSink } from '@kvstore/cluster-client';
import { type Failure, failure } from '@kvstore/contract';
import type { Change } from '@kvstore/state-machine';
import { revision, type Revision } from '@kvstore/std';

/** Returns the last revision whose expiries may be reported, or undefined if that is not known yet. */
export type WatchExpiryLimit = () => number | undefined;

const RETRY_MS = 100;
/**
 * Delays the end of the watch, to prevent a tight loop: a client that knows no other region
 * reconnects immediately, and hits the same expiry again.
 */
const END_AFTER_MS = 1_000;
const DEMOTED = failure(
  'NOT_PRIMARY',
  'This store was demoted, and a key that has expired here may still exist in the other region. Watch the primary.',
);

export class RegionWatch implements Watch, WatchSink {
  readonly #underlyingWatch: Watch;
  readonly #sink: WatchSink;
  readonly #expiryLimit: WatchExpiryLimit;
  #heldBackRevision: WatchedRevision | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(open: (sink: WatchSink) => Watch, sink: WatchSink, limit: WatchExpiryLimit) {
    this.#sink = sink;
    this.#expiryLimit = limit;
    this.#underlyingWatch = open(this);
  }

  get delivered(): Revision | undefined {
    return this.#heldBackRevision === undefined
      ? this.#underlyingWatch.delivered
      : revision(this.#heldBackRevision.revision - 1);
  }

  resume(): void {
    if (this.#heldBackRevision === undefined) this.#underlyingWatch.resume();
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#underlyingWatch.close();
  }

  open(at: Revision): void {
    this.#sink.open(at);
  }

  /**
   * Handles a revision in one of three ways:
   *   - If it has no expiry, or is within the limit, it goes to the sink.
   *   - If the limit is not known yet, the revision is held back and tried again.
   *   - If it is beyond the limit, the watch ends.
   *
   * The first case returns the sink's answer: true (accepted), false (accepted, but now full) or
   * 'declined' (not accepted). The other two return false, which pauses the underlying watch.
   */
  deliver(watched: WatchedRevision): Delivered {
    const limit = watched.changes.some(isExpiry) ? this.#expiryLimit() : Infinity;
    if (limit !== undefined && watched.revision <= limit) {
      this.#heldBackRevision = undefined;
      return this.#sink.deliver(watched);
    }
    if (limit === undefined) this.#retryLater(watched);
    else this.#endBefore(watched);
    return false;
  }

  end(why: Failure, delivered: Revision | undefined): void {
    clearTimeout(this.#timer);
    this.#sink.end(why, this.#heldBackRevision === undefined ? delivered : this.delivered);
  }

  #endBefore(watched: WatchedRevision): void {
    this.#heldBackRevision = watched;
    this.#underlyingWatch.close();
    this.#timer = setTimeout(() => this.#sink.end(DEMOTED, this.delivered), END_AFTER_MS);
  }

  /**
   * Keeps the revision, and offers it again after a pause. The underlying watch counts the revision
   * as delivered, and will not repeat it.
   */
  #retryLater(watched: WatchedRevision): void {
    this.#heldBackRevision = watched;
    this.#timer = setTimeout(() => {
      const outcome = this.deliver(watched);
      // False needs no action: either `deliver` has set a new timer, or the sink is full and will
      // call `resume` itself.
      if (outcome === 'declined') this.#retryLater(watched);
      else if (outcome) this.#underlyingWatch.resume();
    }, RETRY_MS);
  }
}

function isExpiry({ record }: Change): boolean {
  return record.kind === 'tombstone' && record.cause === 'expire';
}
