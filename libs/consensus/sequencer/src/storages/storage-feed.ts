/**
 * Handles commit notices on a follower. A notice is the leader's message that a range of entries is
 * committed. The follower then passes these entries from its own log to this process's storage. The
 * entries need not be durable here, because a majority has them on disk.
 *
 * The entries are normally still in the Raft core's memory. But an append or heartbeat can deliver
 * the commit index before the notice arrives, and the core may evict large committed entries in
 * between. Those are read from disk.
 *
 * Invariant: an entry is passed only when the core has committed it. A notice that does not match this log has no effect,
 * like a lost one: the storage pulls what it misses.
 */
import { type CommitNotice, Limits, type LogEntry, type OutcomeRoute } from '@kvstore/contract';
import type { RaftNode } from '@kvstore/raft';
import { crash, logIndex, type Term } from '@kvstore/std';
import type { CommittedLog } from '../log/committed-log.ts';

export interface StorageFeedOptions {
  readonly raft: Pick<RaftNode, 'learnCommitted' | 'entryAt'>;
  readonly log: Pick<CommittedLog, 'read'>;
  readonly deliver: (entry: LogEntry, routes: readonly OutcomeRoute[]) => void;
  readonly onError: (error: unknown) => void;
}

/** Maximum number of concurrent disk reads. Beyond it, the storage has to pull the entries. */
const DISK_READS_MAX = 16;

export class StorageFeed {
  readonly #options: StorageFeedOptions;
  #diskReadCount = 0;

  constructor(options: StorageFeedOptions) {
    this.#options = options;
  }

  /** The notice comes from the leader of `leaderTerm`. */
  onCommitNotice(notice: CommitNotice, leaderTerm: Term): void {
    const { raft } = this.#options;
    // Advance the Raft core's commit index.
    const matchesLog = raft.learnCommitted(leaderTerm, notice.lastIndex, notice.lastTerm);
    if (!matchesLog) return;
    const next = this.#deliverFromMemory(notice, notice.firstIndex);
    if (next <= notice.lastIndex && this.#diskReadCount < DISK_READS_MAX)
      this.#deliverFromDisk(notice, next).catch(crash);
  }

  /**
   * Delivers the notice's entries from `from` on, as long as the Raft core has them in memory.
   * Returns the first index that was not delivered.
   */
  #deliverFromMemory(notice: CommitNotice, from: number): number {
    for (let index = from; index <= notice.lastIndex; index++) {
      const entry = this.#options.raft.entryAt(logIndex(index));
      if (entry === undefined) return index;
      this.#deliver(notice, entry);
    }
    return notice.lastIndex + 1;
  }

  /** Delivers the rest of the notice, reading the entries that are no longer in memory. */
  async #deliverFromDisk(notice: CommitNotice, from: number): Promise<void> {
    const { log, onError } = this.#options;
    this.#diskReadCount += 1;
    try {
      let next = from;
      while (next <= notice.lastIndex) {
        const { entries } = await log.read(logIndex(next), Limits.entryBytesMax);
        if (entries.length === 0) return;
        for (const entry of entries)
          if (entry.index <= notice.lastIndex) this.#deliver(notice, entry);
        next = this.#deliverFromMemory(notice, next + entries.length);
      }
    } catch (error) {
      onError(error);
    } finally {
      this.#diskReadCount -= 1;
    }
  }

  #deliver({ lastIndex, routes }: CommitNotice, entry: LogEntry): void {
    // The routes say to which gateways the storage sends the entry's outcomes. Only the last entry
    // of a notice needs routes, because the leader ends a notice at each entry that has a route to
    // this node.
    this.#options.deliver(entry, entry.index === lastIndex ? routes : []);
  }
}
