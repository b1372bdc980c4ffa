/**
 * Tells the leader that this storage has readers. The leader then sends it each committed entry
 * promptly. Otherwise the leader sends entries in larger groups, so that a write wakes fewer
 * threads (see the sequencer's `EntryBroadcast`).
 *
 * Watches, session reads and frequent eventual reads count as readers. Rare eventual reads do not,
 * because even a status request makes one. Linearizable reads need no report: the leader sends the
 * entries that they need when it names its index for them.
 *
 * Invariant: a reader is reported immediately, unless there was a report within the last
 * `REPORT_MS`. A new leader immediately gets a report if there were recent readers.
 */
import type { Clock, NodeId } from '@kvstore/std';
import type { AwaitedPosition } from './waiters.ts';

const REPORT_MS = 1_000;
/** Eventual reads count as frequent at this many requests per `REPORT_MS`. */
export const FREQUENT_READS = 20;

export class Readers {
  readonly #clock: Clock;
  readonly #report: (leader: NodeId) => void;
  #leader: NodeId | undefined;
  #reportedAtMs = Number.NEGATIVE_INFINITY;
  #eventualReads = 0;
  #countedSinceMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, report: (leader: NodeId) => void) {
    this.#clock = clock;
    this.#report = report;
  }

  /**
   * Called for each request, with the state that it waits for. A linearizable read waits for a log
   * index. A session read or a watch waits only for a revision. An eventual read waits for nothing,
   * so its index and revision are both 0.
   */
  recordRead(awaited: AwaitedPosition): void {
    const isLinearizable = awaited.index > 0;
    if (isLinearizable) return;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#reportedAtMs < REPORT_MS) return;
    const isEventual = awaited.revision === 0;
    if (isEventual && this.#countEventual(nowMs) < FREQUENT_READS) return;
    this.#reportedAtMs = nowMs;
    if (this.#leader !== undefined) this.#report(this.#leader);
  }

  /** Called for each commit announcement. */
  recordLeader(leader: NodeId): void {
    if (leader === this.#leader) return;
    this.#leader = leader;
    // Active readers cause a report about every `REPORT_MS`, so a report within twice that time
    // means that there are recent readers.
    if (this.#clock.monotonicMs() - this.#reportedAtMs < 2 * REPORT_MS) this.#report(leader);
  }

  /** Returns the number of eventual reads in the current period. */
  #countEventual(nowMs: number): number {
    if (nowMs - this.#countedSinceMs >= REPORT_MS) {
      this.#countedSinceMs = nowMs;
      this.#eventualReads = 0;
    }
    this.#eventualReads += 1;
    return this.#eventualReads;
  }
}
