/**
 * The header that the leader writes into each entry: a timestamp (log time), and the epoch, which
 * numbers the stream that the log is archived to. Neither decreases along the log. A new leader
 * continues from the last entry.
 */
import { decodeEntryHeader, type EntryHeader } from '@kvstore/contract';
import type { Entry } from '@kvstore/raft';
import type { ClusterClock } from '../clock/cluster-clock.ts';

export class EntryHeaders {
  readonly #clock: ClusterClock;
  #lastEpoch = 0;
  #committedEpoch = 0;

  constructor(clock: ClusterClock) {
    this.#clock = clock;
  }

  /** The epoch in force. The entry that began it is committed. */
  get epoch(): number {
    return this.#committedEpoch;
  }

  /** Whether the log has an uncommitted entry that begins a later epoch. */
  get hasPendingEpoch(): boolean {
    return this.#lastEpoch > this.#committedEpoch;
  }

  appended(entry: Entry): void {
    const { stamp, epoch } = decodeEntryHeader(entry.body);
    this.#clock.observeStamp(stamp);
    if (epoch > this.#lastEpoch) this.#lastEpoch = epoch;
  }

  /** Records the header at the base of the log, which is always committed. */
  recordBase({ stamp, epoch }: EntryHeader): void {
    this.#clock.observeStamp(stamp);
    this.#lastEpoch = Math.max(this.#lastEpoch, epoch);
    this.#committedEpoch = Math.max(this.#committedEpoch, epoch);
  }

  onCommitted(entry: Entry): void {
    if (!this.hasPendingEpoch) return;
    const { epoch } = decodeEntryHeader(entry.body);
    if (epoch > this.#committedEpoch) this.#committedEpoch = epoch;
  }

  nextHeader(): EntryHeader {
    return { stamp: this.#clock.stamp(), epoch: this.#lastEpoch };
  }

  headerForNewEpoch(): EntryHeader {
    return { stamp: this.#clock.stamp(), epoch: this.#committedEpoch + 1 };
  }
}
