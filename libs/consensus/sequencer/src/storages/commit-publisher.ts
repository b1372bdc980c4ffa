/**
 * Tells the storages what is committed. A leader sends each entry to the storage of its own process
 * ('local') and to those of other processes ('remote'). It also publishes announcements: the commit
 * index, up to where logs may be cut, and what the storages have to flush. A follower with a storage
 * in its process may get commit notices instead of entries, and feeds that storage from its own log.
 */
import type { LogEntry, OutcomeRoute } from '@kvstore/contract';
import { type RaftNode, Role, type SoftState } from '@kvstore/raft';
import { type LogIndex, logIndex } from '@kvstore/std';
import type { LogCutter } from '../log/log-cutter.ts';
import type { LogServer } from '../log/log-server.ts';
import type { Members } from '../members/members.ts';
import type { EntryHeaders } from '../proposals/entry-headers.ts';
import type { SequencerOptions } from '../sequencer-options.ts';
import type { Ticker } from '../ticker.ts';
import type { QuorumFirst } from '../wire/quorum-first.ts';
import type { Wire } from '../wire/wire.ts';
import { AnnouncementPace } from './announcement-pace.ts';
import { EntryBroadcast } from './entry-broadcast.ts';
import { StorageFeed } from './storage-feed.ts';

interface CommitPublisherOptions extends Pick<
  SequencerOptions,
  'node' | 'storageLanes' | 'clock' | 'timers'
> {
  readonly raft: RaftNode;
  readonly wire: Pick<Wire, 'publishLive' | 'sendCommitNotice' | 'publishAnnouncement'>;
  readonly outgoing: Pick<QuorumFirst, 'heldUntilMs' | 'flushTo'>;
  readonly logServer: Pick<LogServer, 'committed' | 'handleError'>;
  readonly cutter: Pick<LogCutter, 'archiveFrom' | 'recordAnnouncement'>;
  readonly members: Pick<Members, 'all'>;
  readonly headers: Pick<EntryHeaders, 'epoch'>;
  readonly ticker: Pick<Ticker, 'restMs'>;
  readonly softState: () => SoftState;
  readonly commitIndex: () => LogIndex;
  /** Whether a membership change waits for storages to have everything up to `changePoint` on disk. */
  readonly waitsForStorages: (changePoint: LogIndex) => boolean;
}

export class CommitPublisher {
  /**
   * Gets committed entries to the storages of other processes, and may buffer them. A process
   * without a storage has no `EntryBroadcast`, and publishes each committed entry immediately.
   */
  readonly broadcast: EntryBroadcast | undefined;
  /** On a follower, passes committed entries from the local log to the storage of this process. */
  readonly feed: StorageFeed;
  readonly #options: CommitPublisherOptions;
  readonly #pace = new AnnouncementPace();
  /** Announcements ask the storages to flush their memtables up to this index. */
  #flushIndex: LogIndex = logIndex(0);

  constructor(options: CommitPublisherOptions) {
    const { raft, wire, outgoing, members, logServer, storageLanes } = options;
    this.#options = options;
    this.broadcast =
      storageLanes &&
      new EntryBroadcast({
        ...options,
        gateway: storageLanes.gateway,
        members: () => members.all,
        appendsHeldUntilMs: () => outgoing.heldUntilMs,
        notify: (follower, notice) => {
          outgoing.flushTo(follower, notice.lastIndex);
          wire.sendCommitNotice(follower, notice);
        },
        broadcast: (entry, routes) => wire.publishLive('remote', entry, routes),
      });
    this.feed = new StorageFeed({
      raft,
      log: logServer.committed,
      deliver: (entry, routes) => wire.publishLive('local', entry, routes),
      onError: (error) => logServer.handleError(error),
    });
  }

  /** Sends an entry that this node has committed as leader. */
  publishEntry(entry: LogEntry, routes: readonly OutcomeRoute[]): void {
    const { wire } = this.#options;
    if (this.broadcast === undefined) {
      // This process has no storage.
      wire.publishLive('remote', entry, routes);
    } else {
      wire.publishLive('local', entry, routes);
      this.broadcast.publish(entry, routes);
    }
  }

  onBecameLeader(): void {
    this.#pace.reset();
  }

  afterHeartbeat(): void {
    const isResting = this.#options.ticker.restMs > 0;
    if (this.#pace.isDue(this.#options.commitIndex()) || isResting) this.announce();
  }

  /** Has no effect if `index` is not committed yet. */
  requestFlush(index: LogIndex): void {
    if (index <= this.#flushIndex || index > this.#options.commitIndex()) return;
    this.#flushIndex = index;
    this.announce();
  }

  /**
   * Publishes an announcement, if this node leads. A new leader does so at its first commit. A
   * heartbeat may cause an announcement even earlier, with the commit index that the leader knows
   * so far.
   */
  announce(): void {
    const { raft, wire, cutter, members, headers, ticker, softState, waitsForStorages } =
      this.#options;
    const commitIndex = this.#options.commitIndex();
    if (softState().role !== Role.leader || commitIndex === 0) return;
    const chain = raft.chainAt(commitIndex);
    if (chain === undefined) return;
    this.#pace.recordPublished(commitIndex);
    const { cutPoint, changePoint } = raft.status();
    const { archiveFrom } = cutter;
    cutter.recordAnnouncement(cutPoint, archiveFrom);
    // Without this request, a change could wait for minutes until a memtable is frozen.
    const flushForMemberChange = waitsForStorages(changePoint) ? changePoint : 0;
    // Send the broadcast's buffered entries first, or storages would pull the entries that the
    // announcement announces.
    this.broadcast?.flush();
    wire.publishAnnouncement({
      commitIndex,
      chain,
      cutPoint,
      flushTo: logIndex(Math.max(flushForMemberChange, this.#flushIndex)),
      epoch: headers.epoch,
      archiveFrom,
      restMs: ticker.restMs,
      members: members.all,
    });
  }
}
