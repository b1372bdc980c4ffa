/**
 * A follower as its leader sees it (thesis 3.5, 10.2.1; etcd's `tracker.Progress`). Below, `match`
 * is `matchIndex`, the highest index known to be durable on the follower. `next` is `nextIndex`,
 * the next index to send. There are two modes:
 *
 *   probe      the point where the logs agree is unknown: one append at a time, and answers move `next`
 *   replicate  that point is known: appends are pipelined, and `next` runs ahead of the answers
 *
 * In either mode, no appends are sent while the caller of the Raft core loads older entries from
 * disk for this follower.
 *
 * Invariants
 *   1. match < next. match never goes down within a leadership.
 *   2. In probe, at most one append is in flight until an answer or a heartbeat response arrives.
 *   3. At most `inflightBytesMax` bytes are in flight. Only a single entry larger than `appendBytesMax` may exceed that.
 *
 * This class makes all mode transitions. The leader only queries it and reports events to it.
 */
import { assert, logIndex, type LogIndex, type LogPosition, type NodeId } from '@kvstore/std';
import { entryBytes, positionOf, type Entry } from '../entry.ts';
import { Inflights, type InflightLimits } from './inflights.ts';

export class Progress {
  readonly node: NodeId;
  readonly #inflights: Inflights;
  #mode: 'probe' | 'replicate' = 'probe';
  #matchIndex = logIndex(0);
  #nextIndex: LogIndex;
  /** The position before `next`, if the last append determined it. Otherwise it is looked up in the log. */
  #positionBeforeNext: LogPosition | undefined;
  /** An append is due even without entries: to find the match, or to find out whether appends were lost. */
  #isAppendDue = true;
  /**
   * The first index of the entries that are being loaded from disk for this follower. Undefined if
   * no load is pending.
   */
  #loadingFrom: LogIndex | undefined;
  #contactTick: number;
  /** The last tick in which a heartbeat response made an append due. -1: none yet. */
  #retriedAtTick = -1;
  #confirmedRound = 0;

  constructor(node: NodeId, next: LogIndex, tick: number, limits: InflightLimits) {
    this.node = node;
    this.#nextIndex = next;
    this.#contactTick = tick;
    this.#inflights = new Inflights(limits);
  }

  get matchIndex(): LogIndex {
    return this.#matchIndex;
  }

  get nextIndex(): LogIndex {
    return this.#nextIndex;
  }

  get positionBeforeNext(): LogPosition | undefined {
    return this.#positionBeforeNext;
  }

  /** The newest round of heartbeats that this follower answered. */
  get confirmedRound(): number {
    return this.#confirmedRound;
  }

  /** The leader's tick at which this follower last responded. */
  get contactTick(): number {
    return this.#contactTick;
  }

  recordContact(tick: number): void {
    this.#contactTick = tick;
  }

  /** Whether the entries up to `index` have reached the follower, or are in flight. */
  hasSent(index: LogIndex): boolean {
    return this.#mode === 'replicate' && index < this.#nextIndex;
  }

  /** Whether another append with entries may be sent. */
  get hasRoom(): boolean {
    return this.#inflights.hasRoom;
  }

  /**
   * Whether an append should be sent now, given the leader's last index. A new commit index alone
   * does not trigger one: it travels with the next append or heartbeat.
   */
  wantsAppend(last: LogIndex): boolean {
    if (this.#loadingFrom !== undefined) return false;
    if (this.#isAppendDue) return true;
    if (this.#mode === 'probe') return false;
    return this.#nextIndex <= last && this.hasRoom;
  }

  /** Records that an append was sent. `previous` is the position before its entries. */
  recordAppendSent(previous: LogPosition, entries: readonly Entry[]): void {
    assert(previous.index + 1 === this.#nextIndex, 'an append must begin at the next index');
    this.#isAppendDue = false;
    this.#positionBeforeNext = previous;
    const last = entries[entries.length - 1];
    // Only pipelined entries advance `next` when they are sent. A probe waits for its answer.
    if (this.#mode === 'probe' || last === undefined) return;
    let bytes = 0;
    for (const entry of entries) bytes += entryBytes(entry);
    this.#inflights.add(last.index, bytes);
    this.#positionBeforeNext = positionOf(last);
    this.#nextIndex = logIndex(last.index + 1);
  }

  /**
   * Records that everything up to `match` is durable on the follower. Returns whether that is more
   * than before.
   */
  recordAcknowledgement(match: LogIndex): boolean {
    if (match < this.#matchIndex) return false;
    const hasAdvanced = match > this.#matchIndex;
    this.#matchIndex = match;
    this.#inflights.release(match);
    // Probing ends only when the probed index is acknowledged. A lower match answers an earlier
    // append, or one that is only partly durable.
    const probedIndex = this.#nextIndex - 1;
    if (this.#mode === 'probe' && match >= probedIndex) this.#becomeReplicate();
    // A late acknowledgement can pass `next`, if a rejection has moved `next` back since.
    else if (match >= this.#nextIndex) this.#setNextIndex(logIndex(match + 1));
    return hasAdvanced;
  }

  /**
   * Records that the follower refused the append whose entries follow `rejectedIndex`.
   * `agreedIndex` is the highest index at which the logs may still agree. A refusal of anything but
   * the current attempt is stale and ignored.
   */
  recordRejection(rejectedIndex: LogIndex, agreedIndex: LogIndex): void {
    if (rejectedIndex <= this.#matchIndex || rejectedIndex >= this.#nextIndex) return;
    if (this.#mode === 'probe' && rejectedIndex !== this.#nextIndex - 1) return;
    // Probe again just after `agreedIndex`. Go back by at least one entry, but not into the entries
    // that are known to match.
    const next = Math.min(rejectedIndex, agreedIndex + 1);
    this.#becomeProbe(logIndex(Math.max(next, this.#matchIndex + 1)));
  }

  /**
   * Records a heartbeat response. The follower is reachable, so if it is still behind, an earlier
   * append may have been lost, and another one becomes due. Such retries are limited to one per
   * tick, because linearizable reads cause many extra heartbeats.
   */
  recordHeartbeatResponse(round: number, last: LogIndex, tick: number): void {
    if (round > this.#confirmedRound) this.#confirmedRound = round;
    if (tick === this.#retriedAtTick) return;
    if (this.#mode === 'replicate' && this.#matchIndex >= last) return;
    this.#retriedAtTick = tick;
    this.#isAppendDue = true;
  }

  /**
   * Records that the log's base was sent, in place of entries that are compacted away. The follower
   * answers it like a probe at that index.
   */
  recordBaseSent(base: LogIndex): void {
    this.#becomeProbe(logIndex(base + 1));
    this.#isAppendDue = false;
  }

  /**
   * The log was compacted up to `base`. Entries at or below it will not be loaded any more, so a
   * follower that waits for such a load is probed again.
   */
  cancelLoadIfCompacted(base: LogIndex): void {
    if (this.#loadingFrom === undefined || this.#loadingFrom > base) return;
    this.#becomeProbe(this.#nextIndex);
  }

  startLoading(): LogIndex {
    this.#loadingFrom = this.#nextIndex;
    return this.#nextIndex;
  }

  /**
   * Records that the load of entries from `firstIndex` on has finished. Returns whether this
   * follower was waiting for that load.
   */
  finishLoading(firstIndex: LogIndex): boolean {
    if (this.#loadingFrom !== firstIndex) return false;
    this.#loadingFrom = undefined;
    return true;
  }

  inspect(): readonly unknown[] {
    const positions = [
      this.#matchIndex,
      this.#nextIndex,
      this.#positionBeforeNext,
      this.#loadingFrom,
    ];
    const ticks = [this.#contactTick, this.#retriedAtTick, this.#confirmedRound];
    const inflight = [this.#inflights.count, this.#inflights.bytes];
    return [this.#mode, this.#isAppendDue, ...positions, ...ticks, ...inflight];
  }

  checkInvariants(last: LogIndex): void {
    assert(this.#matchIndex < this.#nextIndex, 'the match index must be below the next index');
    assert(this.#matchIndex <= last, 'a follower matches more than the leader has');
    assert(this.#nextIndex <= last + 1, 'next is beyond the end of the log');
    this.#inflights.check();
  }

  #becomeReplicate(): void {
    this.#mode = 'replicate';
    this.#setNextIndex(logIndex(this.#matchIndex + 1));
    this.#isAppendDue = false;
  }

  #becomeProbe(next: LogIndex): void {
    this.#mode = 'probe';
    this.#setNextIndex(next);
    this.#inflights.clear();
    this.#loadingFrom = undefined;
    this.#isAppendDue = true;
  }

  #setNextIndex(next: LogIndex): void {
    if (next === this.#nextIndex) return;
    this.#nextIndex = next;
    this.#positionBeforeNext = undefined;
    this.#loadingFrom = undefined;
  }
}
