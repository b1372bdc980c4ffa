/** Measures the latency of entries that this node proposes as leader, for metrics and traces. */
import { type CommitTimes, RecentTimes } from '@kvstore/contract';
import type { Clock, LogIndex } from '@kvstore/std';

/**
 * The timings of one entry. It was proposed at `proposedAtMs`, after queueing for `waitMs`. `syncMs` and
 * `commitMs` are the times from `proposedAtMs` until it was locally durable and until it was committed.
 */
interface EntryTimings {
  readonly waitMs: number;
  readonly proposedAtMs: number;
  syncMs?: number;
  commitMs?: number;
}

export class CommitTimer {
  onCommitted: ((seconds: number) => void) | undefined;
  readonly #clock: Clock;
  /** Entries that are not yet both locally durable and committed, in log order. */
  readonly #pending = new Map<LogIndex, EntryTimings>();
  readonly #recent = new RecentTimes<CommitTimes>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `arrivedMs` is when the entry's first batch was received. */
  recordProposed(index: LogIndex, arrivedMs: number): void {
    const proposedAtMs = this.#clock.monotonicMs();
    this.#pending.set(index, { waitMs: proposedAtMs - arrivedMs, proposedAtMs });
  }

  /** Called when all entries up to `durableIndex` are on the local disk. */
  recordDurable(durableIndex: LogIndex): void {
    for (const [index, entry] of this.#pending) {
      if (index > durableIndex) return;
      entry.syncMs ??= this.#clock.monotonicMs() - entry.proposedAtMs;
      this.#recordTimes(index, entry);
    }
  }

  recordCommitted(index: LogIndex): void {
    const entry = this.#pending.get(index);
    if (entry === undefined) return;
    entry.commitMs = this.#clock.monotonicMs() - entry.proposedAtMs;
    this.onCommitted?.((entry.waitMs + entry.commitMs) / 1_000);
    this.#recordTimes(index, entry);
  }

  /** Called when leadership is lost, because other entries may then be committed at these indexes. */
  discardPending(): void {
    this.#pending.clear();
  }

  timesOf(indexes: readonly number[]): readonly CommitTimes[] {
    return this.#recent.getMany(indexes);
  }

  #recordTimes(index: LogIndex, { waitMs, syncMs, commitMs }: EntryTimings): void {
    if (commitMs === undefined) return;
    // The followers can form a majority before the leader's own sync has finished. The entry then
    // stays pending, and is recorded again when `syncMs` is known.
    if (syncMs === undefined) return this.#recent.put({ index, waitMs, commitMs });
    this.#recent.put({ index, waitMs, commitMs, syncMs });
    this.#pending.delete(index);
  }
}
