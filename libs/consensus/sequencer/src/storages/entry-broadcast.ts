/**
 * Delivers a leader's committed entries to the storages of other nodes (ADRs 27 and 34).
 *
 * A follower normally has each entry from Raft already, so it gets only a commit notice, and feeds
 * its storage from its own log (`storage-feed.ts`). While some follower cannot do that, the entries
 * themselves are published on the `live` subject.
 *
 * Entries are buffered for a pause of a few milliseconds, because every message wakes two threads
 * at a follower, which takes longer than applying one entry. The pause is short while a storage
 * reports that it is being read, and longer otherwise. The pause counts from the last flush. So an
 * entry after a quiet period is not delayed for readers. Without readers, it waits as long as its
 * append to the spare followers does (`quorum-first.ts`), and both share a wake-up.
 *
 * Invariants
 *   1. Buffering never delays an entry that a gateway waits for. An entry with a gateway's writes
 *      goes to its home storage at once. A read index request from another node flushes the buffer.
 *   2. A follower gets a notice only if Raft has sent it the entries, and it has reported that it
 *      feeds its storage.
 */
import type { CommitNotice, LogEntry, OutcomeRoute } from '@kvstore/contract';
import type { RaftNode } from '@kvstore/raft';
import { Alarm, type Clock, type NodeId, type Timers } from '@kvstore/std';

/**
 * The pause while a storage has readers. Shorter than the time after which a storage would pull the
 * missing entry.
 */
const READERS_PAUSE_MS = 4;
const NO_READERS_PAUSE_MS = 25;
/**
 * How long the pause stays short after a storage has reported readers. Several times the interval
 * between such reports.
 */
const READERS_REPORT_TTL_MS = 10_000;
const BUFFERED_BYTES_MAX = 64 * 1024;

export interface EntryBroadcastOptions {
  readonly node: NodeId;
  /** The gateway of this process. */
  readonly gateway: string;
  readonly raft: Pick<RaftNode, 'hasSent'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly members: () => readonly NodeId[];
  /** When the appends that are held for spare followers will be sent. In the past if there are none. */
  readonly appendsHeldUntilMs: () => number;
  readonly notify: (follower: NodeId, notice: Omit<CommitNotice, 'clusterTag'>) => void;
  readonly broadcast: (entry: LogEntry, routes: readonly OutcomeRoute[]) => void;
}

interface BufferedEntry {
  readonly entry: LogEntry;
  readonly routes: readonly OutcomeRoute[];
}

export class EntryBroadcast {
  readonly #options: EntryBroadcastOptions;
  readonly #flushAlarm: Alarm;
  /** The followers that feed their storages. */
  readonly #feedingFollowers = new Set<NodeId>();
  /** Buffered entries. They are consecutive and were committed during one leadership. */
  #buffered: BufferedEntry[] = [];
  #bufferedBytes = 0;
  /** How many of the buffered entries each follower has had a notice for, ahead of the flush. */
  readonly #notifiedCounts = new Map<NodeId, number>();
  #flushedAtMs = Number.NEGATIVE_INFINITY;
  #hasReadersUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: EntryBroadcastOptions) {
    this.#options = options;
    this.#flushAlarm = new Alarm(options.clock, options.timers, () => this.flush());
  }

  /**
   * Buffers a committed entry for delivery, and flushes the buffer if that is due. Each of `routes`
   * says where the outcomes of a batch go.
   */
  publish(entry: LogEntry, routes: readonly OutcomeRoute[]): void {
    const { node, clock } = this.#options;
    this.#buffered.push({ entry, routes });
    this.#bufferedBytes += entry.body.length;
    const nowMs = clock.monotonicMs();
    const dueMs = this.#dueMs(nowMs);
    if (dueMs <= nowMs || this.#bufferedBytes > BUFFERED_BYTES_MAX) return this.flush();
    if (this.#buffered.length === 1) this.#flushAlarm.set(dueMs);
    // Each route names the home storage of a gateway that has writes in this entry. These storages
    // get the entry at once (invariant 1).
    for (const { home } of routes) {
      if (home === node) continue;
      // This home needs the entries themselves, and only a flush publishes them.
      if (!this.#canFeed(home, entry)) return this.flush();
      this.#sendCommitNotice(home);
    }
  }

  /** Records whether `follower` feeds its storage, as reported in each of its responses. */
  setFeedsStorage(follower: NodeId, feedsStorage: boolean): void {
    if (feedsStorage) this.#feedingFollowers.add(follower);
    else this.#feedingFollowers.delete(follower);
  }

  /**
   * Called when a process requests a read index. A read on another node will wait for the buffered
   * entries, so they are sent now.
   */
  onReadIndexRequest(requester: string): void {
    if (requester !== this.#options.gateway) this.flush();
  }

  /** Called when the storage of `node` reports readers. */
  onReadersReported(node: string): void {
    if (node === this.#options.node) return;
    this.#hasReadersUntilMs = this.#options.clock.monotonicMs() + READERS_REPORT_TTL_MS;
    this.flush();
  }

  /** Called when the term or the role changes. */
  reset(): void {
    this.#feedingFollowers.clear();
    this.flush();
  }

  /**
   * Delivers the buffered entries: by commit notices if every follower can feed its storage, and
   * otherwise by publishing them on `live`.
   */
  flush(): void {
    const last = this.#buffered.at(-1);
    if (last === undefined) return;
    const { node, clock, members, broadcast } = this.#options;
    const followers = members().filter((member) => member !== node);
    const canFeedOwnStorage = (each: NodeId): boolean =>
      each === node || this.#canFeed(each, last.entry);
    // Check the homes too: a gateway may still use the storage of a member that was just removed.
    if (
      followers.every(canFeedOwnStorage) &&
      last.routes.every(({ home }) => canFeedOwnStorage(home))
    ) {
      for (const follower of followers) this.#sendCommitNotice(follower);
    } else {
      for (const { entry, routes } of this.#buffered) broadcast(entry, routes);
    }
    this.#flushAlarm.cancel();
    this.#buffered = [];
    this.#bufferedBytes = 0;
    this.#notifiedCounts.clear();
    this.#flushedAtMs = clock.monotonicMs();
  }

  #dueMs(nowMs: number): number {
    if (nowMs < this.#hasReadersUntilMs) return this.#flushedAtMs + READERS_PAUSE_MS;
    const pauseEndsAtMs = this.#flushedAtMs + NO_READERS_PAUSE_MS;
    const isAfterQuietPeriod = this.#buffered.length === 1 && pauseEndsAtMs <= nowMs;
    return isAfterQuietPeriod ? this.#options.appendsHeldUntilMs() : pauseEndsAtMs;
  }

  /** Whether the follower can pass this entry to its storage from its own log (invariant 2). */
  #canFeed(follower: NodeId, { index }: LogEntry): boolean {
    return this.#feedingFollowers.has(follower) && this.#options.raft.hasSent(follower, index);
  }

  #sendCommitNotice(follower: NodeId): void {
    const alreadyNotified = this.#notifiedCounts.get(follower) ?? 0;
    const first = this.#buffered[alreadyNotified];
    const last = this.#buffered.at(-1);
    if (first === undefined || last === undefined) return;
    this.#notifiedCounts.set(follower, this.#buffered.length);
    this.#options.notify(follower, {
      firstIndex: first.entry.index,
      lastIndex: last.entry.index,
      lastTerm: last.entry.term,
      // Only the last entry's routes are needed. The routes of each earlier entry have already gone
      // to their home storages, in `publish`.
      routes: last.routes,
    });
  }
}
