/**
 * The header that the leader writes into each entry: a timestamp (log time), and the epoch, which
 * numbers the stream that the log is archived to. Neither decreases along the log. A new leader
 * continues from the last entry.
 */
import { decodeEntryHeader, type EntryHeader } from '@kvstore/contract';
import type { Entry } from '@kvstore/raft';
import { LOG_START } from '@kvstore/std';
import type { ClusterClock } from '../clock/cluster-clock.ts';
import type { LogStore } from '../log/log-store.ts';
import { decodeBaseNote } from '../wire/log-base-codec.ts';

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

  /**
   * Restores the log time and epoch from the last entry of the log, or from its base if the log has
   * no entries.
   */
  async restore(log: LogStore): Promise<void> {
    const { base, last: lastPosition } = log.recovered;
    if (base !== undefined) this.recordBase(decodeBaseNote(base.note));
    const isLogEmpty = lastPosition.index === (base?.position ?? LOG_START).index;
    if (isLogEmpty) return;
    // A size limit of 1 byte still returns one entry.
    const [last] = await log.read(lastPosition.index, 1);
    if (last !== undefined) this.appended(last);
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
